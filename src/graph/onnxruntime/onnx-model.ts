import { realpathSync } from 'node:fs';
import { relative } from 'node:path';
import { numberOf } from '../attributes.ts';
import type { Graph, LoadOptions } from '../graph.ts';
import { type ExternalTensor, ONNX_TYPES, type OnnxModel, type OnnxNode } from '../onnx-protobuf.ts';
import { elementsOf, FLOAT_BYTES, type StoredTensor } from '../stored-tensor.ts';
import { asFloat32, asHadamardInt8, asInt8, asStored, blockSizeOf } from './converted-weights.ts';
import { MICROSOFT } from './fragment.ts';
import { int8Products } from './hadamard-int8.ts';
import { pagedAttention } from './paged-attention.ts';

/** Files of weights are named relative to this folder. onnxruntime maps them into memory. */
export const ROOT = '/';

/** How a node reads a weight: only some rows, all of it in float32, or in blocks of 8-bit numbers. */
type Form = 'rows' | 'float32' | { readonly blockSize: number };

function formOf(node: OnnxNode, index: number, { shape }: StoredTensor, quantize: LoadOptions['quantize']): Form {
  if (node.op === 'Gather' && index === 0) return 'rows';
  const isProduct = node.op === 'Gemm' && index === 1 && numberOf(node, 'transA') === 0;
  const blockSize = blockSizeOf(shape[numberOf(node, 'transB') ?? 0] ?? 1);
  return quantize !== undefined && isProduct && blockSize !== undefined ? { blockSize } : 'float32';
}

/** See Executor.weightBytes. Embedding tables count in full, although only the rows in use are read. */
export function weightBytes(graph: Graph, { quantize }: Pick<LoadOptions, 'quantize'>): number {
  const sizes = new Map<string, number>();
  for (const node of graph.nodes) {
    node.inputs.forEach((name, index) => {
      const tensor = graph.weights.get(name);
      if (tensor === undefined) return;
      const form = formOf(node, index, tensor, quantize);
      // onnxruntime keeps a scale and a sum for each block.
      const perElement =
        typeof form === 'object' ? 1 + 8 / form.blockSize : FLOAT_BYTES[form === 'rows' ? tensor.dtype : form];
      const bytes = elementsOf(tensor.shape) * perElement;
      sizes.set(name, Math.max(bytes, sizes.get(name) ?? 0));
    });
  }
  return [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
}

/** Translates a graph for onnxruntime. Its weights stay in files, and are converted where that is needed. @throws VolumeFullError */
export async function onnxModelOf(graph: Graph, { cache, quantize, isGenerating }: LoadOptions): Promise<OnnxModel> {
  const externals = new Map<string, ExternalTensor>();
  const declare = (tensor: Omit<ExternalTensor, 'location'>, file: string): string => {
    externals.set(tensor.name, { ...tensor, location: relative(ROOT, realpathSync(file)) });
    return tensor.name;
  };
  const stored = (name: string, { dtype: type, shape, file, offset }: StoredTensor): string =>
    declare({ name, type, shape, offset, length: elementsOf(shape) * FLOAT_BYTES[type] }, file);

  const constants = new Map(graph.constants.map((constant) => [constant.name, constant]));
  const product = int8Products(constants);
  const quantized = async (node: OnnxNode, tensor: StoredTensor, blockSize: number): Promise<OnnxNode[]> => {
    const [x = '', name = '', bias] = node.inputs;
    const isTransposed = numberOf(node, 'transB') === 0;
    const [N = 0, K = 0] = isTransposed ? tensor.shape.toReversed() : tensor.shape;
    if (isGenerating) {
      const file = await asHadamardInt8(tensor, cache, isTransposed, blockSize);
      return product(node, {
        bytes: declare({ name: `${name}:int8`, type: 'uint8', shape: [K, N], offset: 0, length: N * K }, file),
        scales: declare({ name: `${name}:scales`, type: 'float32', shape: [N], offset: N * K, length: 4 * N }, file),
        inputs: K,
        blockSize,
      });
    }
    const file = await asInt8(tensor, cache, isTransposed, blockSize);
    const shape = [N, K / blockSize];
    const scaleBytes = 4 * elementsOf(shape);
    const inputs = [
      x,
      declare({ name: `${name}:int8`, type: 'uint8', shape: [...shape, blockSize], offset: 0, length: N * K }, file),
      declare({ name: `${name}:scales`, type: 'float32', shape, offset: N * K, length: scaleBytes }, file),
      ...(bias === undefined ? [] : ['', '', bias]),
    ];
    // Accuracy level 4 quantizes the activations too, so that integers are multiplied.
    const attributes = { K, N, bits: 8, block_size: blockSize, accuracy_level: 4 };
    // MatMulNBits is an operator of onnxruntime, since ONNX has none for weights in blocks.
    return [{ op: 'MatMulNBits', domain: MICROSOFT, inputs, outputs: node.outputs, attributes }];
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
    let written: readonly OnnxNode[] = node.op === 'PagedAttention' ? pagedAttention(node, constants) : [node];
    for (const [index, name] of node.inputs.entries()) {
      const tensor = graph.weights.get(name);
      if (tensor === undefined) continue;
      const form = formOf(node, index, tensor, quantize);
      if (typeof form === 'object') written = await quantized(node, tensor, form.blockSize);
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
