import { describe, expect, it } from 'vitest';
import type { NamedTensor } from '../../src/lib/codec/index.ts';
import {
  type Executor,
  elementsOf,
  isOnDevice,
  type LoadOptions,
  loadOnnxRuntime,
  type Tensor,
  tensorFlowExecutor,
} from '../../src/ml/graph/index.ts';
import { loadBackend } from '../../src/ml/learning/compute.ts';
import {
  decoderNetwork,
  loadAdapterSession,
  loadDecoder,
  openCheckpoint,
  openDecoder,
  type SequenceCache,
} from '../../src/ml/pretrained/index.ts';
import { onWebGpu, scratchFolder } from '../unit/ml/graph/executors.ts';
import { tinyFolder } from '../unit/ml/pretrained/recorded-encoders.ts';
import { cpuOperatorsIn } from './profile.ts';

type Quantize = LoadOptions['quantize'];

const options = { cache: scratchFolder(), memoryLimit: 2 ** 32 };
const lora = { rank: 4 };
const cpu = loadOnnxRuntime(1);
const model = await openDecoder(await openCheckpoint(tinyFolder('llama')));
const adapter = decoderNetwork(model, lora).parameters.map(({ name, shape }): NamedTensor => {
  return {
    name,
    shape,
    data: new Float32Array(elementsOf(shape)).map((_, at) => 0.2 * Math.sin(at * at + name.length)),
  };
});
const tokensOf = (length: number): Int32Array => Int32Array.from({ length }, (_, at) => 5 + ((7 * at + length) % 90));

function relativeError(actual: readonly number[], expected: readonly number[]): number {
  expect(actual).toHaveLength(expected.length);
  return Math.hypot(...actual.map((x, at) => x - expected[at]!)) / Math.hypot(...expected);
}

/** The logits of a sequence that is continued, forked and cut. */
async function logitsOn(executor: Executor, quantize?: Quantize): Promise<number[]> {
  const decoder = await loadDecoder(model, { ...options, executor, lora, quantize });
  const step = (cache: SequenceCache, tokens: number) =>
    decoder.step([{ cache, tokens: tokensOf(tokens), adapter, logits: 1 }])[0]!;
  const first = decoder.newCache();
  const logits = [...step(first, 8), ...step(first, 1)];
  const second = first.fork(9);
  first.truncate(4);
  logits.push(...step(first, 1));
  first.free();
  logits.push(...step(second, 1));
  second.free();
  decoder.dispose();
  return logits;
}

// The backend in JavaScript takes the same path as native TensorFlow.
const { core } = await loadBackend('cpu', () => {});

describe.each([
  ['webgpu', await onWebGpu()],
  ['tensorflow', tensorFlowExecutor(core, 'cpu')],
])('a decoder on %s', (_, executor) => {
  it('has the logits of the CPU, and leaves nothing behind', async () => {
    const usage = () => executor.device!.memory?.freeBytes() ?? core.memory().numTensors;
    const before = usage();
    expect(relativeError(await logitsOn(executor), await logitsOn(cpu))).toBeLessThan(1e-4);
    expect(usage()).toBe(before);
  });

  it('copies neither its cache nor its adapter for a token', async () => {
    let copied: string[] = [];
    const adapters = new Set<unknown>();
    const load: Executor['load'] = async (...given) => {
      const session = await executor.load(...given);
      const run: typeof session.run = (feeds) => {
        const outputs = session.run(feeds);
        copied = [feeds, outputs].flatMap((all) => Object.keys(all).filter((name) => !isOnDevice(all[name] as Tensor)));
        adapters.add(feeds[adapter[0]!.name]);
        return outputs;
      };
      return { ...session, run };
    };
    await logitsOn({ ...executor, load });
    expect(copied.sort()).toEqual(['cos', 'logits', 'mask', 'positions', 'sin', 'tokens', 'wanted']);
    expect(adapters.size).toBe(1);
  });
});

it.each(['int8', 'int4'] as const)('has about the logits of the CPU with %s on webgpu', async (quantize) => {
  const logits = await logitsOn(await onWebGpu(), quantize);
  // The CPU rounds the activations too.
  expect(relativeError(logits, await logitsOn(cpu, quantize))).toBeLessThan(0.05);
  expect(relativeError(logits, await logitsOn(cpu))).toBeGreaterThan(1e-3);
});

async function gradientsOn(executor: Executor, quantize: Quantize) {
  // With pieces of the loss, activations are recomputed.
  const network = quantize ? decoderNetwork(model, { ...lora, quantizedBase: true }, 2) : decoderNetwork(model, lora);
  // The CPU then reads the same quantized matrices.
  const loading = { ...network.loading, isGenerating: false };
  const session = await loadAdapterSession({ ...network, loading }, 9, { ...options, executor, quantize });
  const gradients = session.gradients([{ tokens: tokensOf(9), predicted: Int32Array.of(2, 3, 5, 8) }], adapter);
  session.dispose();
  return gradients;
}

describe.each([undefined, 'int8', 'int4'] as const)('webgpu with quantize: %s', (quantize) => {
  it('has the loss and the gradients of the CPU', async () => {
    const [actual, expected] = [await gradientsOn(await onWebGpu(), quantize), await gradientsOn(cpu, quantize)];
    expect(relativeError([actual.loss], [expected.loss])).toBeLessThan(1e-4);
    expect(relativeError([...actual.flat], [...expected.flat])).toBeLessThan(1e-4);
  });

  it.each([
    ['serving', logitsOn],
    ['training', gradientsOn],
  ])('leaves only the cast of embeddings to the CPU in %s', async (_, work) => {
    const executor = await onWebGpu();
    expect(await cpuOperatorsIn(options.cache, () => work(executor, quantize))).toEqual(['Cast']);
  });
});
