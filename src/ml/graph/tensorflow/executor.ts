import type * as Core from '@tensorflow/tfjs-core';
import { numberOf } from '../attributes.ts';
import { checkedTable, type TableReader } from '../checked-table.ts';
import { type Executor, ExecutorLimitError, type Graph, type Session } from '../graph.ts';
import type { OnnxNode } from '../onnx-protobuf.ts';
import { elementsOf, readRows, type StoredTensor } from '../stored-tensor.ts';
import { KeptTensor } from './kept-tensor.ts';
import { type Operand, type Operators, operatorsOf } from './operators.ts';
import { OverflowWatch } from './overflow.ts';
import { onOwnBackend } from './own-backend.ts';
import { SharedWeights, type WeightForm } from './shared-weights.ts';
import { WasmKernels } from './wasm-kernels.ts';
import { wasmOperatorsOf } from './wasm-operators.ts';

const WITHOUT_VULKAN = 'Its GPU offers no Vulkan, as with MIG. Use a whole GPU or vLLM, or remove quantize.';

/** When the 4 GiB of wasm are full, it overwrites tensors without an error. The rest is left for single operators and fragmentation. */
const MAX_WASM_BYTES = 3 * 2 ** 30;

/** A graph as TensorFlow.js runs it. */
interface Plan {
  readonly nodes: readonly OnnxNode[];
  /** Weights that are kept in memory, by the name of their value. */
  readonly resident: ReadonlyMap<string, WeightForm>;
  /** Embedding tables, by the name of the value that is gathered. Their rows are read from the file when they are needed. */
  readonly tables: ReadonlyMap<string, StoredTensor>;
}

interface LoadedPlan extends Plan {
  readonly readers: ReadonlyMap<string, TableReader>;
  /** See LoadOptions.keptOutputs. */
  readonly kept: ReadonlySet<string>;
}

/**
 * Interprets graphs with TensorFlow.js.
 * @param backend name of the backend that is in use
 */
export function tensorFlowExecutor(tf: typeof Core, backend: string, maxWasmBytes = MAX_WASM_BYTES): Executor {
  const kernels = backend === 'wasm' ? WasmKernels.load(tf, false) : undefined;
  return onOwnBackend(tf, executorOf(tf, { backend, kernels, maxWasmBytes, isExact: false }));
}

/**
 * Interprets graphs with the same bits on every processor. The kernels of tfjs-backend-wasm have no relaxed instructions, and Node runs
 * them on one thread. Ours multiply and add separately here. The backend in use must be wasm.
 * @returns undefined if the processor lacks WebAssembly SIMD, since other kernels would add in another order
 */
export function exactExecutor(tf: typeof Core, maxWasmBytes = MAX_WASM_BYTES): Executor | undefined {
  const kernels = WasmKernels.load(tf, true);
  return kernels && onOwnBackend(tf, executorOf(tf, { backend: 'wasm', kernels, maxWasmBytes, isExact: true }));
}

interface Settings {
  readonly backend: string;
  readonly kernels: WasmKernels | undefined;
  readonly maxWasmBytes: number;
  readonly isExact: boolean;
}

function executorOf(tf: typeof Core, { backend, kernels, maxWasmBytes, isExact }: Settings): Executor {
  const isWasm = backend === 'wasm';
  const isPacking = kernels !== undefined;
  const plain = { ...operatorsOf(tf), ...(kernels && wasmOperatorsOf(tf, kernels)) };
  const watch = isExact && kernels !== undefined ? new OverflowWatch(kernels) : undefined;
  const operators = watch?.watching(plain) ?? plain;
  const common = new SharedWeights(tf, kernels);
  const checkMemory = (more: number): void => {
    if (!isWasm || tf.memory().numBytes + more <= maxWasmBytes) return;
    throw new ExecutorLimitError(
      'memory',
      'The model and its input need more than the 4 GiB that WebAssembly can address. ' +
        (isExact
          ? 'Exact arithmetic runs only there. Use a smaller model, or do without audits and receipts.'
          : 'Use an image with onnxruntime or native TensorFlow.'),
    );
  };
  return {
    name: backend,
    isExact,
    ...(!isWasm && {
      device: { name: backend, upload: ({ data, shape }) => new KeptTensor(tf, tf.tensor(data, [...shape])) },
    }),
    weightBytes: (graph) => bytesOf([...planOf(graph, isPacking).resident.values()]),
    async load(graph, { quantize, isUnshared, keptOutputs }) {
      if (quantize !== undefined) {
        throw new ExecutorLimitError(
          'quantize',
          isExact
            ? `quantize: ${quantize} needs onnxruntime, which has no exact arithmetic. Remove quantize, or do without audits and receipts.`
            : `quantize: ${quantize} needs onnxruntime, but this validator computes with TensorFlow.js (${backend}). ${backend === 'tensorflow-gpu' ? WITHOUT_VULKAN : 'Use the default image, or remove quantize.'}`,
        );
      }
      const shared = isUnshared === true ? new SharedWeights(tf, kernels) : common;
      const plan = planOf(graph, isPacking);
      const forms = [...plan.resident.values()];
      checkMemory(bytesOf(forms.filter((form) => !shared.has(form))));
      const readers = new Map(
        [...plan.tables].map(([name, table]): [string, TableReader] => [
          name,
          isExact ? checkedTable(table) : (rows) => readRows(table, rows),
        ]),
      );
      const fixed = new Map<string, Operand>();
      const constants: Core.Tensor[] = [];
      const dispose = (): void => {
        for (const [name, form] of plan.resident) if (fixed.delete(name)) shared.release(form);
        tf.dispose(constants);
      };
      try {
        for (const [name, form] of plan.resident) fixed.set(name, shared.acquire(form));
      } catch (error) {
        dispose();
        throw error;
      }
      for (const { name, shape, data } of graph.constants) {
        const value = data instanceof Float32Array ? tf.tensor(data, [...shape]) : Array.from(data, Number);
        if (!Array.isArray(value)) constants.push(value);
        fixed.set(name, value);
      }
      const run = interpreter(tf, operators, graph, { ...plan, readers, kept: new Set(keptOutputs) }, fixed, () =>
        checkMemory(0),
      );
      return { run: watch === undefined ? run : (feeds) => watch.guarded(() => run(feeds)), dispose };
    },
  };
}

const bytesOf = (forms: readonly WeightForm[]): number =>
  forms.reduce((sum, { tensor }) => sum + 4 * elementsOf(tensor.shape), 0);

/** @param isPacking packs the weights of Gemm once, when they are loaded. Such a node gets the attribute `packedColumns`. */
function planOf(graph: Graph, isPacking: boolean): Plan {
  const resident = new Map<string, WeightForm>();
  const tables = new Map<string, StoredTensor>();
  const nodes = graph.nodes.map((node) => {
    let { attributes } = node;
    const inputs = node.inputs.map((name, index) => {
      const tensor = graph.weights.get(name);
      if (tensor === undefined) return name;
      if (node.op === 'Gather') {
        tables.set(node.outputs[0] ?? '', tensor);
        return name;
      }
      if (!isPacking || node.op !== 'Gemm' || index !== 1) {
        resident.set(name, { tensor });
        return name;
      }
      const isTransposed = numberOf(node, 'transB') === 1;
      attributes = { ...attributes, packedColumns: tensor.shape[isTransposed ? 0 : 1] ?? 0 };
      const form = `${name}:${isTransposed ? 'transposed' : 'packed'}`;
      resident.set(form, { tensor, packed: { isTransposed } });
      return form;
    });
    return { ...node, inputs, attributes };
  });
  return { nodes, resident, tables };
}

function interpreter(
  tf: typeof Core,
  operators: Operators,
  graph: Graph,
  { nodes, tables, readers, kept }: LoadedPlan,
  fixed: ReadonlyMap<string, Operand>,
  checkMemory: () => void,
): Session['run'] {
  const lastUse = new Map(nodes.flatMap((node) => [...node.outputs, ...node.inputs].map((name) => [name, node])));
  for (const name of graph.outputs.values()) lastUse.delete(name);

  const compute = (node: OnnxNode, all: readonly Operand[]): readonly Operand[] => {
    const tensor = (index: number) => all[index] as Core.Tensor;
    const [output = ''] = node.outputs;
    const [table, read] = [tables.get(output), readers.get(output)];
    if (table !== undefined && read !== undefined) {
      const rows = read(tensor(1).dataSync() as Int32Array);
      return [tf.tensor(rows, [...tensor(1).shape, ...table.shape.slice(1)])];
    }
    const result = operators[node.op]?.({ all, tensor, ints: (index) => all[index] as number[] }, node);
    if (result === undefined) throw new TypeError(`the operator ${node.op} is not implemented`);
    checkMemory();
    return 'outputs' in result ? result.outputs : [result];
  };

  return (feeds) => {
    const values = new Map<string, Operand>();
    const operandOf = (name: string): Operand => values.get(name) ?? fixed.get(name) ?? [];
    const free = (name: string): void => {
      const value = values.get(name);
      if (value !== undefined && !Array.isArray(value)) value.dispose();
      values.delete(name);
    };
    try {
      for (const { name } of graph.inputs) {
        const feed = feeds[name];
        if (feed === undefined) throw new TypeError(`the input ${name} is missing`);
        // A clone shares the memory.
        values.set(name, feed instanceof KeptTensor ? tf.clone(feed.value) : tf.tensor(feed.data, [...feed.shape]));
      }
      for (const node of nodes) {
        const results = tf.tidy(() => [...compute(node, node.inputs.map(operandOf))]);
        for (const [index, name] of node.outputs.entries()) values.set(name, results[index] ?? []);
        for (const name of [...node.inputs, ...node.outputs]) if (lastUse.get(name) === node) free(name);
      }
      return Object.fromEntries(
        [...graph.outputs].map(([output, name]) => {
          const value = operandOf(name) as Core.Tensor;
          if (kept.has(output)) return [output, new KeptTensor(tf, tf.clone(value))];
          return [output, { shape: value.shape, data: new Float32Array(value.dataSync()) }];
        }),
      );
    } finally {
      for (const name of [...values.keys()]) free(name);
    }
  };
}
