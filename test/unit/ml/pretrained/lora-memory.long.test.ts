import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { configOf, SHAPES, tensorsOf } from '../../../../bench/large/shapes.ts';
import { elementsOf, loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import {
  type AdapterNetwork,
  DECODER_FAMILIES,
  decoderNetwork,
  encoderNetwork,
  encodeSafetensors,
  type LoadModelOptions,
  loadAdapterSession,
  openCheckpoint,
  openDecoder,
  openEncoder,
  pipelineSession,
} from '../../../../src/ml/pretrained/index.ts';
import { planActivations, trainingMemory } from '../../../../src/ml/pretrained/lora/memory.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';
import { Staged } from '../pipeline/holders.ts';
import { editedCheckpoint } from './edited-checkpoint.ts';

const GIB = 2 ** 30;
const LORA = { rank: 2, targetModules: ['all-linear'] };
const HEAD = { units: 3, loss: 'crossEntropy' } as const;
const TOKENS = [40, 9, 7, 2].map((length) => Int32Array.from({ length }, (_, at) => 5 + ((7 * at + length) % 90)));
const TEXTS = TOKENS.map((tokens) => ({
  tokens,
  predicted: Int32Array.from(tokens.keys()).filter((at) => at % 3 > 0),
}));
const LABELLED = TOKENS.map((input, row) => ({ input, target: row % 3, weight: 1 }));
const open = (name: string) => openCheckpoint(fileURLToPath(new URL(`models/${name}`, import.meta.url)));
const cache = scratchFolder();

const parametersOf = ({ parameters }: Pick<AdapterNetwork<unknown>, 'parameters'>) =>
  parameters.map((one) => ({
    ...one,
    data: new Float32Array(elementsOf(one.shape)).map((_, at) => 0.1 * Math.sin(at * at + one.name.length)),
  }));

async function resultsOf<Example>(
  network: AdapterNetwork<Example>,
  examples: Example[],
  options: Partial<LoadModelOptions> = {},
) {
  const session = await loadAdapterSession(network, 40, {
    executor: loadOnnxRuntime(1),
    cache,
    memoryLimit: 4 * GIB,
    ...options,
  });
  const parameters = parametersOf(network);
  const { flat, loss, weight } = session.gradients(examples, parameters);
  const outputs = Float32Array.from(session.outputs(examples, parameters).flatMap((row) => [...row]));
  session.dispose();
  return [flat, outputs, Float32Array.of(loss / weight)];
}

/** The largest relative error of the results. */
const errorOf = (actual: Float32Array[], expected: Float32Array[]): number =>
  Math.max(
    ...expected.map((one, part) => Math.hypot(...one.map((x, at) => x - actual[part]![at]!)) / Math.hypot(...one)),
  );

describe.each(EXECUTORS)('recomputed activations on %s', (_name, load) => {
  it.each(DECODER_FAMILIES)('give the same losses and gradients for %s', async (name) => {
    const [model, options] = [await openDecoder(await open(name)), { executor: await load() }];
    const kept = await resultsOf(decoderNetwork(model, LORA), TEXTS, options);
    expect(errorOf(await resultsOf(decoderNetwork(model, LORA, 3), TEXTS, options), kept)).toBeLessThan(1e-4);
  });

  // Release 0.3.0 keeps the activations of long rows of an encoder, and its auditors must get the same bits.
  it.each(['bert', 'modernbert'])('give the same results for %s', async (name) => {
    const [network, executor] = [encoderNetwork(await openEncoder(await open(name)), LORA, HEAD), await load()];
    const kept = await resultsOf(network, LABELLED, { executor });
    const error = errorOf(await resultsOf(network.recomputing(40), LABELLED, { executor }), kept);
    expect(error).toBeLessThanOrEqual(executor.name === 'wasm' ? 0 : 1e-4);
  });
});

describe('a session with long and short rows', () => {
  it('recomputes only the long ones', async () => {
    const model = await openDecoder(await open('llama'));
    const [network, recomputing] = [decoderNetwork(model, LORA), decoderNetwork(model, LORA, 2)];
    const seen: number[] = [];
    const feeds: typeof network.feeds = (batch) => {
      seen.push(...batch.map(network.tokensOf));
      return recomputing.feeds(batch);
    };
    const costs = { ...network.costs, activationBytes: (rows: number, tokens: number) => (rows * tokens * GIB) / 64 };
    const options = { executor: loadOnnxRuntime(1), cache, memoryLimit: 16 * GIB };
    const session = await loadAdapterSession(
      { ...network, costs, recomputing: () => ({ ...recomputing, feeds }) },
      300,
      options,
    );
    const zeros = network.parameters.map((one) => ({ ...one, data: new Float32Array(elementsOf(one.shape)) }));
    session.gradients([...TEXTS, { tokens: new Int32Array(301), predicted: Int32Array.of(300) }], zeros);
    session.dispose();
    expect(seen).toEqual([300]);
  });
});

describe('the memory of a step', () => {
  it('is less than its scores or its logits, each of which has 192 MiB', async () => {
    const shape = { hidden: 64, inner: 64, layers: 6, heads: 8, vocabulary: 49_152, isTied: true };
    const tensors = tensorsOf(shape).map((one) => ({ ...one, data: new Float32Array(elementsOf(one.shape)) }));
    const edits = {
      'config.json': { ...configOf(shape), head_dim: 8 },
      'model.safetensors': encodeSafetensors(tensors),
    };
    const script = fileURLToPath(new URL('lora-peak-worker.ts', import.meta.url));
    const { stdout } = await promisify(execFile)(process.execPath, [
      script,
      await editedCheckpoint(cache, 'llama', edits),
      cache,
    ]);
    expect(Number.parseFloat(stdout)).toBeLessThan(192);
  });
});

describe('a pipeline', () => {
  it('trains on a quantized base with a long row, as one validator does', async () => {
    const folder = await editedCheckpoint(cache, 'llama', { 'config.json': { max_position_embeddings: 4096 } });
    const lora = { ...LORA, maxLength: 4096, quantizedBase: true };
    const model = await openDecoder(await openCheckpoint(folder));
    const network = decoderNetwork(model, lora);
    const tokens = Int32Array.from({ length: 4096 }, (_, at) => 5 + ((at * at) % 90));
    const predicted = Int32Array.of(5, 2000, tokens.length - 1);
    const use = { base: { cid: folder, folder, cache }, output: 'text', lora, quantize: 'int8' } as const;
    const staged = await Staged.load({ use, cuts: [0, 1, 2], executor: async () => loadOnnxRuntime(1) });
    const labels = { picked: predicted.map((at) => at - 1), targets: predicted.map((at) => tokens[at]!) };
    const batches = [{ sequences: 1, tokens: tokens.slice(0, -1), ...labels }];
    const pass = { batches, adapter: parametersOf(network), hiddenSize: model.hiddenSize, isTraining: true };
    const { gradient } = await staged.driver().train(pass, new AbortController().signal);
    const [expected] = await resultsOf(network.recomputing(4096), [{ tokens, predicted }], { quantize: 'int8' });
    expect(errorOf([gradient], [expected!])).toBeLessThan(1e-3);
  });

  it('refuses rows that exceed a message', async () => {
    const network = decoderNetwork(await openDecoder(await open('llama')), LORA);
    expect(() => pipelineSession(network, 8192, () => expect.unreachable(), 4096)).not.toThrow();
    expect(() => pipelineSession(network, 4096, () => expect.unreachable(), 16_384)).toThrow(
      /maxLength to 12026 or less/,
    );
  });
});

describe('a quantized base', () => {
  const quantized = { ...LORA, quantizedBase: true };

  it.each(['llama', 'gpt2', 'qwen2'])('gives nearly the gradients of float32 for %s', async (name) => {
    const model = await openDecoder(await open(name));
    const options = { quantize: 'int8', cache: join(cache, name) } as const;
    const exact = await resultsOf(decoderNetwork(model, LORA), TEXTS);
    // The random weights of qwen2 amplify rounding most.
    const limit = name === 'qwen2' ? 0.25 : 0.1;
    expect(errorOf(await resultsOf(decoderNetwork(model, quantized, 2), TEXTS, options), exact)).toBeLessThan(limit);
    expect(readdirSync(options.cache).join()).toContain('int8-hadamard');
  });

  it('gives nearly the gradients of float32 for an encoder', async () => {
    const model = await openEncoder(await open('bert'));
    const exact = await resultsOf(encoderNetwork(model, LORA, HEAD), LABELLED);
    const error = errorOf(
      await resultsOf(encoderNetwork(model, quantized, HEAD), LABELLED, { quantize: 'int8' }),
      exact,
    );
    expect(error).toBeGreaterThan(0);
    expect(error).toBeLessThan(0.1);
  });

  it('is not trained on without quantizedBase', async () => {
    const network = decoderNetwork(await openDecoder(await open('llama')), LORA);
    expect(await resultsOf(network, TEXTS, { quantize: 'int4' })).toEqual(await resultsOf(network, TEXTS));
  });
});

describe('the plan for activations', () => {
  const costs = {
    work: 0,
    activationBytes: (_: number, tokens: number) => (tokens * GIB) / 256,
    recomputedBytes: () => GIB / 4,
  };
  const keptWith = (isExact: boolean): number[] =>
    [8, 2, 1].map(
      (free) => planActivations(costs, 512, { freeBytes: free * GIB, executor: { name: '', isExact } }).keptTokens,
    );

  it('keeps fewer with less memory', () => expect(keptWith(false)).toEqual([512, 128, 0]));

  it('does not depend on the memory of an auditor', () => expect(keptWith(true)).toEqual([512, 512, 512]));

  it('needs less than 2 GiB for 1B with 2048 tokens', () => {
    expect(trainingMemory(tensorsOf(SHAPES['1b']), { rank: 8, maxLength: 2048 }, { freeBytes: 0 })).toBeLessThan(
      2 * GIB,
    );
  });
});
