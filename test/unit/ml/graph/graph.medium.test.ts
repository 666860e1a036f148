import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import {
  elementsOf,
  type FloatType,
  GraphBuilder,
  gradientsOf,
  loadOnnxRuntime,
  type StoredTensor,
  type Tensor,
  tensorFlowExecutor,
  type Value,
} from '../../../../src/ml/graph/index.ts';
import { wasm } from '../learning/fleet.ts';
import { EXECUTORS, onExact, scratchFolder } from './executors.ts';

const cache = scratchFolder();
const random = seeded(1);
const draw = (...shape: number[]): Tensor => ({
  shape,
  data: Float32Array.from({ length: elementsOf(shape) }, () => 2 * random() - 1),
});

let files = 0;
function store({ shape, data }: Tensor, dtype: FloatType = 'float32', offset = 0): StoredTensor {
  const name = `tensor-${files++}`;
  const values = {
    float32: data,
    float16: Float16Array.from(data),
    bfloat16: Uint16Array.from(new Uint32Array(data.buffer), (bits) => bits >>> 16),
  }[dtype];
  writeFileSync(join(cache, name), Buffer.concat([Buffer.alloc(offset), new Uint8Array(values.buffer)]));
  return { name, dtype, shape, file: join(cache, name), offset };
}

const close = (values: Iterable<number>, digits: number) => [...values].map((value) => expect.closeTo(value, digits));
const fixed = (g: GraphBuilder, ...shape: number[]): Value => g.constant(draw(...shape));

/** Functions of a [4, 6] matrix. */
const FUNCTIONS: Record<string, (g: GraphBuilder, x: Value) => Value> = {
  arithmetic: (g, x) => g.div(g.sub(g.mul(x, x), g.add(x, fixed(g, 6))), 3),
  activations: (g, x) => g.add(g.elementwise('Tanh', x), g.elementwise('Sigmoid', g.elementwise('Relu', x))),
  gelu: (g, x) => g.gelu(x),
  'gelu with tanh': (g, x) => g.gelu(g.mul(x, 2), 'tanh'),
  softmax: (g, x) => g.softmax(x),
  'gemm by a stored matrix': (g, x) => g.gemm(x, g.weight(store(draw(5, 6))), { transB: true, bias: fixed(g, 5) }),
  'gemm by itself': (g, x) => g.gemm(g.gemm(x, x, { transB: true }), g.gemm(x, fixed(g, 6, 4)), { transA: true }),
  'the bias of gemm': (g, x) => g.gemm(fixed(g, 3, 2), fixed(g, 2, 24), { bias: g.reshape(x, [-1]) }),
  matMul: (g, x) => {
    const heads = g.reshape(x, [2, 2, -1, 3]);
    return g.matMul(heads, g.transpose(g.mul(heads, fixed(g, 3)), [1, 0, 3, 2]));
  },
  transpose: (g, x) => g.transpose(g.reshape(x, [g.dim(x, 0), 2, -1]), [2, 0, 1]),
  split: (g, x) => {
    const [a, , c] = g.split(x, 3, 1);
    return g.mul(a!, c!);
  },
  layerNorm: (g, x) => g.layerNorm(x, fixed(g, 6), fixed(g, 6), 1e-5),
  rmsNorm: (g, x) => g.rmsNorm(x, fixed(g, 6), 1e-5),
  normalize: (g, x) => g.normalize(x),
  rotaryEmbedding: (g, x) => g.rotaryEmbedding(g.reshape(x, [2, 1, 3, 4]), fixed(g, 2, 3, 2), fixed(g, 2, 3, 2)),
  crossEntropy: (g, x) => g.crossEntropy(x, g.input('labels', 'int32', [4])),
};

describe.each(EXECUTORS)('a graph on %s', (_name, executorOf) => {
  it.each(Object.entries(FUNCTIONS))('has the gradient of %s that finite differences give', async (_, compute) => {
    const g = new GraphBuilder();
    const x = g.input('x', 'float32', ['rows', 6]);
    const y = compute(g, x);
    // The loss is the sum of exp(y / 2).
    const terms = g.elementwise('Exp', g.mul(y, 0.5));
    const [dx] = gradientsOf(g, y, g.mul(terms, 0.5), [x]);
    const session = await (await executorOf()).load(g.build({ terms, dx: dx! }), { cache });
    const at = draw(4, 6).data.map((value) => value + Math.sign(value) * 0.02);
    const labels = { shape: [4], data: Int32Array.of(0, 5, 2, 2) };
    const run = (data: Float32Array) => session.run({ x: { shape: [4, 6], data }, labels });
    const loss = (i: number, by: number) => run(at.with(i, at[i]! + by)).terms!.data.reduce((a, b) => a + b, 0);
    const gradient = run(at).dx!;
    const largest = Math.max(...gradient.data.map(Math.abs));
    expect(gradient.shape).toEqual([4, 6]);
    expect([...gradient.data].map((slope) => slope / largest / 4)).toEqual(
      close(
        at.map((_, i) => (loss(i, 0.005) - loss(i, -0.005)) / 0.01 / largest / 4),
        2,
      ),
    );
    session.dispose();
  });

  it.each([
    ['float32', 0],
    ['float32', 3],
    ['float16', 2],
    ['bfloat16', 1],
  ] as const)('reads weights of %s at offset %i', async (dtype, offset) => {
    const g = new GraphBuilder();
    const table = g.weight(store({ shape: [3, 2], data: Float32Array.of(1, 2, -3, 0.5, 5, 6) }, dtype, offset));
    const rows = g.gather(table, g.input('ids', 'int32', ['n']));
    const graph = g.build({ products: g.gemm(g.slice(rows, 0, -1), table, { transB: true }), rows });
    const session = await (await executorOf()).load(graph, { cache });
    expect(session.run({ ids: { shape: [2], data: Int32Array.of(2, 1) } })).toEqual({
      rows: { shape: [2, 2], data: Float32Array.of(5, 6, -3, 0.5) },
      products: { shape: [1, 3], data: Float32Array.of(-2, 9.25, -12) },
    });
    session.dispose();
  });

  it.each([
    [1, 5, 77, true],
    [8, 3, 41, false],
    [13, 11_000, 3, true],
  ])('multiplies [%i, %i] by %i columns, with transB %s', async (rows, inner, columns, transB) => {
    // Sums of small integers are exact.
    const whole = ({ shape, data }: Tensor): Tensor => ({ shape, data: data.map((value) => Math.ceil(3 * value + 3)) });
    const [a, bias] = [whole(draw(rows, inner)), whole(draw(columns))];
    const b = whole(transB ? draw(columns, inner) : draw(inner, columns));
    const g = new GraphBuilder();
    const left = g.input('a', 'float32', a.shape);
    const by = (matrix: Value) => g.gemm(left, matrix, { transB, bias: g.constant(bias) });
    const graph = g.build({ stored: by(g.weight(store(b))), given: by(g.input('b', 'float32', b.shape)) });
    const session = await (await executorOf()).load(graph, { cache });
    const data = Float32Array.from({ length: rows * columns }, (_, at) => {
      const [row, column] = [Math.floor(at / columns), at % columns];
      return a.data
        .subarray(row * inner, (row + 1) * inner)
        .reduce(
          (sum, x, k) => sum + x * b.data[transB ? column * inner + k : k * columns + column]!,
          bias.data[column]!,
        );
    });
    const product = { shape: [rows, columns], data };
    expect(session.run({ a, b })).toEqual({ stored: product, given: product });
    session.dispose();
  });

  it('computes erf for any number of values, also for large ones', async () => {
    const g = new GraphBuilder();
    const graph = g.build({ y: g.elementwise('Erf', g.input('x', 'float32', ['n'])) });
    const session = await (await executorOf()).load(graph, { cache });
    const { y } = session.run({ x: { shape: [6], data: Float32Array.of(-1e9, -2, 0, 50, 0.5, 1) } });
    expect([...y!.data]).toEqual(close([-1, -0.9953223, 0, 1, 0.5204999, 0.8427008], 6));
    session.dispose();
  });

  it('joins an empty tensor with another', async () => {
    const g = new GraphBuilder();
    const joined = g.concat([g.input('a', 'float32', [2, 'n']), g.input('b', 'float32', [2, 1])], 1);
    const session = await (await executorOf()).load(g.build({ joined, max: g.reduce('ReduceMax', joined, 0) }), {
      cache,
    });
    const b = { shape: [2, 1], data: Float32Array.of(1, 2) };
    expect(session.run({ a: draw(2, 0), b })).toEqual({ joined: b, max: { shape: [1, 1], data: Float32Array.of(2) } });
    session.dispose();
  });
});

it('refuses a gradient that it does not have', () => {
  const g = new GraphBuilder();
  const x = g.input('x', 'float32', [3]);
  expect(() => gradientsOf(g, g.add(fixed(g, 2, 3), x), fixed(g, 2, 3), [x])).toThrow('Add has no gradient by input 1');
});

function product(matrix: StoredTensor, transB = true) {
  const g = new GraphBuilder();
  const x = g.input('x', 'float32', ['rows', 64]);
  return g.build({ y: g.gemm(x, g.weight(matrix), { transB, bias: g.weight(store(draw(64))) }) });
}

describe('onnxruntime', () => {
  it.each([true, false])('multiplies by 8-bit weights, with transB %s', async (transB) => {
    const executor = loadOnnxRuntime(1);
    const graph = product(store(draw(64, 64), 'bfloat16'), transB);
    const x = draw(2, 64);
    const [exact, rounded] = [
      await executor.load(graph, { cache }),
      await executor.load(graph, { cache, quantize: 'int8' }),
    ];
    const errors = exact.run({ x }).y!.data.map((y, i) => Math.abs(y - rounded.run({ x }).y!.data[i]!));
    expect(Math.max(...errors)).toBeLessThan(0.06);
    expect(Math.max(...errors)).toBeGreaterThan(1e-3);
    expect(executor.weightBytes(graph, { quantize: 'int8' })).toBeLessThan(0.3 * executor.weightBytes(graph, {}));
  });

  it.each([true, false])('quantizes each row of a decoder by itself, with transB %s', async (transB) => {
    const executor = loadOnnxRuntime(1);
    const graph = product(store(draw(64, 64), 'bfloat16'), transB);
    const x = draw(3, 64);
    // The second row is zero, and the third has an outlier.
    x.data.fill(0, 64, 128)[128] = 1000;
    const run = async (more = {}) => (await executor.load(graph, { cache, ...more })).run({ x }).y!.data;
    const [exact, rounded] = [await run(), await run({ quantize: 'int8', isGenerating: true })];
    const errors = exact.map((y, at) => Math.abs(y - rounded[at]!));
    expect(Math.max(...errors.subarray(0, 64))).toSatisfy((error: number) => error > 1e-3 && error < 0.1);
    expect(Math.max(...errors.subarray(64, 128))).toBe(0);
    expect(Math.max(...errors.subarray(128))).toBeLessThan(20);
  });

  it('replaces the 8-bit copy that an earlier release made for a decoder', async () => {
    const graph = product(store(draw(64, 64)));
    const options = { cache: join(cache, 'upgrade'), quantize: 'int8' } as const;
    for (const isGenerating of [false, true]) await loadOnnxRuntime(1).load(graph, { ...options, isGenerating });
    expect(readdirSync(options.cache).filter((name) => name.includes('int8'))).toEqual([
      expect.stringContaining('hadamard'),
    ]);
  });

  it('converts a weight once for all sessions', async () => {
    const graph = product(store(draw(64, 64), 'float16'));
    const options = { cache: join(cache, 'once') };
    await Promise.all([1, 2].map(() => loadOnnxRuntime(1).load(graph, options)));
    expect(readdirSync(options.cache)).toHaveLength(1);
  });

  it('lets a worker be terminated while it computes', () => {
    const work = `
      const { GraphBuilder, loadOnnxRuntime } = await import('${pathToFileURL('src/ml/graph/index.ts')}');
      const g = new GraphBuilder();
      const x = g.input('x', 'float32', [1000, 1000]);
      const session = await loadOnnxRuntime(1).load(g.build({ y: g.gemm(x, x) }), {});
      const feeds = { x: { shape: [1000, 1000], data: new Float32Array(1000 * 1000) } };
      const { parentPort } = await import('node:worker_threads');
      for (;;) parentPort.postMessage(session.run(feeds).y.shape);`;
    const script = `
      import { startWorker } from './src/lib/threads/index.ts';
      const entry = new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(work)}`)});
      const worker = startWorker(entry, { name: 'test', heapMb: 256 });
      worker.once('message', () => setTimeout(() => worker.terminate().then(() => console.log('terminated')), 50));`;
    expect(execFileSync(process.execPath, ['--input-type=module', '-e', script]).toString()).toBe('terminated\n');
  });

  it('has its telemetry switched off before its library is loaded', () => {
    const script = `
      process.dlopen = () => (console.log(process.env.ORT_DISABLE_TELEMETRY), process.exit());
      (await import('./src/ml/graph/index.ts')).loadOnnxRuntime();`;
    const env = { ...process.env, ORT_DISABLE_TELEMETRY: '0' };
    expect(execFileSync(process.execPath, ['--input-type=module', '-e', script], { env }).toString()).toBe('1\n');
  });
});

describe('TensorFlow.js on wasm', () => {
  it('keeps one copy of a weight for all sessions, and frees everything', async () => {
    const { core } = await wasm();
    const executor = tensorFlowExecutor(core, 'wasm');
    const graph = product(store(draw(64, 64)));
    const before = core.memory().numBytes;
    const sessions = [await executor.load(graph, { cache }), await executor.load(graph, { cache })];
    for (const session of sessions) session.run({ x: draw(2, 64) });
    expect(core.memory().numBytes - before).toBe(4 * 65 * 64);
    for (const session of sessions) session.dispose();
    expect(core.memory().numBytes).toBe(before);
  });

  it('refuses weights and inputs that would fill its memory', async () => {
    const { core } = await wasm();
    const executor = tensorFlowExecutor(core, 'wasm', core.memory().numBytes + 30_000);
    const session = await executor.load(product(store(draw(64, 64))), { cache });
    await expect(executor.load(product(store(draw(64, 64))), { cache })).rejects.toThrow('4 GiB');
    expect(() => session.run({ x: draw(100, 64) })).toThrow('4 GiB');
    expect(session.run({ x: draw(1, 64) }).y!.shape).toEqual([1, 64]);
    session.dispose();
  });

  it('lets no operator hide an overflow if it is exact', async () => {
    const g = new GraphBuilder();
    const x = g.input('x', 'float32', [2]);
    const session = await (await onExact()).load(g.build({ y: g.elementwise('Sigmoid', g.mul(x, x)) }), { cache });
    const run = (first: number) => [...session.run({ x: { shape: [2], data: Float32Array.of(first, 0) } }).y!.data];
    expect([run(1e30), run(0)]).toEqual([
      [Number.NaN, Number.NaN],
      [0.5, 0.5],
    ]);
    session.dispose();
  });

  it('refuses 8-bit weights by name', async () => {
    const loading = tensorFlowExecutor((await wasm()).core, 'wasm').load(product(store(draw(64, 64))), {
      cache,
      quantize: 'int8',
    });
    await expect(loading).rejects.toThrow('quantize: int8 needs onnxruntime');
  });

  it('does not advise the default image to a GPU that has no Vulkan', async () => {
    const executor = tensorFlowExecutor((await wasm()).core, 'tensorflow-gpu');
    const loading = executor.load(product(store(draw(64, 64))), { cache, quantize: 'int8' });
    await expect(loading).rejects.toThrow('as with MIG. Use a whole GPU or vLLM');
  });
});
