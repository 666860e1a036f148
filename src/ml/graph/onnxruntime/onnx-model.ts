import { realpathSync } from 'node:fs';
import { relative } from 'node:path';
import { numberOf } from '../attributes.ts';
import type { Graph, LoadOptions } from '../graph.ts';
import { type ExternalTensor, ONNX_TYPES, type OnnxModel, type OnnxNode } from '../onnx-protobuf.ts';
import { elementsOf, FLOAT_BYTES, type StoredTensor } from '../stored-tensor.ts';
import { after } from './after.ts';
import { asFloat32, asHadamardInt8, asInt4, asInt8, asStored } from './converted-weights.ts';
import { crossEntropy } from './cross-entropy.ts';
import { Fragment, MICROSOFT } from './fragment.ts';
import { int8Products } from './hadamard-int8.ts';
import {
  formatOf,
  hadamardParts,
  int4Parts,
  int8Parts,
  type MatrixFormat,
  type MatrixPart,
  memoryBytesOf,
} from './matrix-format.ts';
import { pagedAttention } from './paged-attention.ts';
import { blockGradient, blockProduct, hadamardGradient } from './training-products.ts';
import { WeightCache } from './weight-cache.ts';

/** Files of weights are named relative to this folder. onnxruntime maps them into memory. */
export const ROOT = '/';

/** How a node reads a weight: only some rows, all of it in float32, or quantized. */
type Form = 'rows' | 'float32' | MatrixFormat;

const isBackward = ({ backwardProducts }: Graph, { outputs: [y = ''] }: OnnxNode): boolean =>
  backwardProducts?.has(y) === true;

/** Whether the matrix of a Gemm has one row for each input of the forward pass. */
const isTransposed = (graph: Graph, node: OnnxNode): boolean =>
  (numberOf(node, 'transB') === 0) !== isBackward(graph, node);

/** The operators of GraphBuilder that are made of others here. */
const OWN_OPERATORS: Readonly<Record<string, typeof after>> = {
  PagedAttention: pagedAttention,
  After: after,
  SoftmaxCrossEntropyLoss: crossEntropy,
};

function formOf(
  graph: Graph,
  node: OnnxNode,
  index: number,
  tensor: StoredTensor,
  quantize: LoadOptions['quantize'],
): Form {
  if (node.op === 'Gather' && index === 0) return 'rows';
  const isProduct = node.op === 'Gemm' && index === 1 && numberOf(node, 'transA') === 0;
  return (isProduct && formatOf(tensor, isTransposed(graph, node), quantize)) || 'float32';
}

/** See Executor.weightBytes. Embedding tables count only without `quantize`: just the rows in use are read, and need not stay in memory. */
export function weightBytes(
  graph: Graph,
  { quantize, isGenerating }: Pick<LoadOptions, 'quantize' | 'isGenerating'>,
): number {
  const sizes = new Map<string, number>();
  for (const node of graph.nodes) {
    node.inputs.forEach((name, index) => {
      const tensor = graph.weights.get(name);
      if (tensor === undefined) return;
      const form = formOf(graph, node, index, tensor, quantize);
      if (form === 'rows' && quantize !== undefined) return;
      const bytes =
        typeof form === 'object'
          ? memoryBytesOf(form, isGenerating)
          : elementsOf(tensor.shape) * FLOAT_BYTES[form === 'rows' ? tensor.dtype : form];
      sizes.set(name, Math.max(bytes, sizes.get(name) ?? 0));
    });
  }
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

/** Translates a graph for onnxruntime. Its weights stay in files, and are converted where that is needed. @throws VolumeFullError */
export async function onnxModelOf(graph: Graph, options: LoadOptions): Promise<OnnxModel> {
  const { quantize, isGenerating, isTraining } = options;
  const cache = new WeightCache(options);
  const externals = new Map<string, ExternalTensor>();
  const declare = (tensor: Omit<ExternalTensor, 'location'>, file: string): string => {
    externals.set(tensor.name, { ...tensor, location: relative(ROOT, realpathSync(file)) });
    return tensor.name;
  };
  const stored = (name: string, { dtype: type, shape, file, offset }: StoredTensor): string =>
    declare({ name, type, shape, offset, length: elementsOf(shape) * FLOAT_BYTES[type] }, file);

  const constants = new Map(graph.constants.map((constant) => [constant.name, constant]));
  const product = int8Products(constants);
  const quantized = async (node: OnnxNode, tensor: StoredTensor, format: MatrixFormat): Promise<OnnxNode[]> => {
    const [x = '', name = '', bias] = node.inputs;
    const { bits, blockSize, outputs: N, inputs: K } = format;
    const declared = async <Part extends string>(convert: typeof asInt8, parts: Readonly<Record<Part, MatrixPart>>) => {
      const file = await convert(tensor, cache, isTransposed(graph, node), blockSize);
      return (part: Part): string => declare({ name: `${name}:${part}`, ...parts[part] }, file);
    };
    if (bits === 8 && isGenerating) {
      const part = await declared(asHadamardInt8, hadamardParts(N, K));
      return product(node, { bytes: part('bytes'), scales: part('scales'), inputs: K, blockSize });
    }
    const f = new Fragment(`${node.outputs[0]}`, constants);
    const multiply = (operands: readonly string[], zeros = ''): OnnxNode[] => {
      // Accuracy level 4 quantizes the activations too, so that integers are multiplied.
      const attributes = { K, N, bits, block_size: blockSize, accuracy_level: 4 };
      const optional = bias === undefined ? [zeros].filter(Boolean) : [zeros, '', bias];
      // MatMulNBits is an operator of onnxruntime, since ONNX has none for weights in blocks.
      f.op('MatMulNBits', [...operands, ...optional], { domain: MICROSOFT, outputs: node.outputs, attributes });
      return f.nodes;
    };
    if (bits === 8) {
      const part = await declared(asInt8, int8Parts(N, K, blockSize));
      return multiply([x, part('bytes'), part('scales')]);
    }
    const part = await declared(asInt4, int4Parts(N, K, blockSize));
    return multiply([f.op('Mul', [x, part('columns')]), part('bytes'), part('scales')], part('zeros'));
  };

  const trained: typeof quantized = async (node, tensor, format) => {
    const isHadamard = format.bits === 8 && isGenerating;
    if (isHadamard && !isBackward(graph, node)) return quantized(node, tensor, format);
    const [x = '', name, bias] = node.inputs;
    const inBlocks = format.bits === 8 ? asInt8 : asInt4;
    const file = await (isHadamard ? asHadamardInt8 : inBlocks)(
      tensor,
      cache,
      isTransposed(graph, node),
      format.blockSize,
    );
    const matrix = {
      ...format,
      declare: (part: MatrixPart) => declare({ name: `${name}@${part.offset}`, ...part }, file),
    };
    const f = new Fragment(`${node.outputs[0]}`, constants);
    const gradient = isHadamard ? hadamardGradient : blockGradient;
    const y = (isBackward(graph, node) ? gradient : blockProduct)(f, x, matrix);
    if (bias === undefined) f.op('Identity', [y], { outputs: node.outputs });
    else f.op('Add', [y, bias], { outputs: node.outputs });
    return f.nodes;
  };

  /** Converts only the rows that are gathered. */
  const gathered = (node: OnnxNode, tensor: StoredTensor): readonly OnnxNode[] => {
    const [name = '', indexes = ''] = node.inputs;
    const rows = [`${node.outputs[0]}:rows`];
    return [
      { ...node, inputs: [stored(`${name}:stored`, tensor), indexes], outputs: rows },
      { op: 'Cast', inputs: rows, outputs: node.outputs, attributes: { to: ONNX_TYPES.float32 } },
    ];
  };

  const nodes: OnnxNode[] = [];
  for (const node of graph.nodes) {
    let written: readonly OnnxNode[] = OWN_OPERATORS[node.op]?.(node, constants) ?? [node];
    for (const [index, name] of node.inputs.entries()) {
      const tensor = graph.weights.get(name);
      if (tensor === undefined) continue;
      const form = formOf(graph, node, index, tensor, quantize);
      if (typeof form === 'object') written = await (isTraining ? trained : quantized)(node, tensor, form);
      else if (form === 'rows' && tensor.dtype !== 'float32') written = gathered(node, await asStored(tensor, cache));
      else stored(name, await asFloat32(tensor, cache));
    }
    nodes.push(...written);
  }
  // onnxruntime sorts the nodes itself, but packs weights in the given order, and has each twice meanwhile. The largest should not be last.
  const bytesOf = ({ inputs: [, matrix = ''] }: OnnxNode): number => externals.get(matrix)?.length ?? 0;
  const largest = nodes.reduce((a, b) => (bytesOf(b) > bytesOf(a) ? b : a));
  return {
    irVersion: 10,
    opset: 23,
    domains: { [MICROSOFT]: 1 },
    producer: { name: 'murmuration', version: '' },
    metadata: {},
    graph: {
      name: 'graph',
      nodes: [largest, ...nodes.filter((node) => node !== largest)],
      initializers: [...constants.values(), ...externals.values()],
      inputs: graph.inputs,
      outputs: [...new Set(graph.outputs.values())].map((name) => ({ name, type: 'float32' })),
    },
  };
}
