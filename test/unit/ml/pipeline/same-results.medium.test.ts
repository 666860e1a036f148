import { describe, expect, it } from 'vitest';
import { elementsOf } from '../../../../src/ml/graph/index.ts';
import { encodeThrough } from '../../../../src/ml/inference/runners/pipeline-runner.ts';
import type { EncoderBatch, TrainingPass, TrainingResult } from '../../../../src/ml/pipeline/index.ts';
import {
  decoderNetwork,
  loadAdapterSession,
  loadEncoder,
  openCheckpoint,
  openDecoder,
  openEncoder,
  pipelineSession,
} from '../../../../src/ml/pretrained/index.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';
import { sequenceReader } from '../pretrained/generate.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';
import { deepLlama } from './deep-model.ts';
import { Staged } from './holders.ts';

const { signal } = new AbortController();
const lora = { rank: 2, alpha: 6 };
const tokensOf = (length: number) => Int32Array.from({ length }, (_, at) => 5 + ((7 * at + length) % 90));
/** A PNG file with one grey pixel. */
const PIXEL = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNoAAAAggCBd81ytgAAAABJRU5ErkJggg==',
  'base64',
);

/** The largest difference, relative to the largest value. */
function distance(found: ArrayLike<number>, expected: Float32Array): number {
  expect(found.length).toBe(expected.length);
  const largest = expected.reduce((most, value) => Math.max(most, Math.abs(value)), 0);
  return expected.reduce((most, value, at) => Math.max(most, Math.abs(value - found[at]!)), 0) / largest;
}

describe.each(EXECUTORS)('a pipeline on %s', (_name, executor) => {
  const scratch = scratchFolder();
  const baseOf = (folder: string) => ({ cid: folder, folder, cache: scratch });
  const whole = async () => ({ executor: await executor(), cache: scratch, memoryLimit: 2 ** 32 });

  it.each([
    ['llama', [0, 1, 4, 6]],
    ['gpt2', [0, 1, 2]],
    // Gemma has the norms of Qwen3 and the window of Mistral.
    ['gemma3_text', [0, 1, 2]],
    ['phi3', [0, 1, 2]],
  ])('has the logits, losses and gradients of the whole %s', async (name, cuts) => {
    const folder = name === 'llama' ? await deepLlama(scratch) : tinyFolder(name);
    const model = await openDecoder(await openCheckpoint(folder));
    const network = decoderNetwork(model, lora);
    const adapter = network.parameters.map(({ name, shape }) => {
      const data = Float32Array.from(
        { length: elementsOf(shape) },
        (_, at) => 0.2 * Math.sin(at * at * 0.37 + name.length),
      );
      return { name, shape, data };
    });
    const driver = (
      await Staged.load({ use: { base: baseOf(folder), output: 'text', lora }, cuts, executor })
    ).driver();

    const cached = await (await executor()).load(model.network.cachedGraph(lora), { cache: scratch });
    const read = sequenceReader(model.network, cached, Object.fromEntries(adapter.map((one) => [one.name, one])));
    const widths = { hidden: model.hiddenSize, output: model.vocabulary };
    const sequence = driver.sequence({ maxTokens: 30, widths, adapter }, signal);
    for (const tokens of [tokensOf(20), tokensOf(1), tokensOf(1)])
      expect(distance(await sequence.read(tokens), read([...tokens]))).toBeLessThan(1e-5);

    const examples = [60, 60, 55, 9, 7].map((length) => ({
      tokens: tokensOf(length),
      predicted: Int32Array.from({ length: length - 3 }, (_, at) => at + 3),
    }));
    const one = await loadAdapterSession(network, 60, await whole());
    /** A session is synchronous, so the pass is recorded first, and then answered. */
    const through = async <T>(use: (session: typeof one) => T): Promise<T> => {
      const passes: TrainingPass[] = [];
      const answered = (result: TrainingResult) =>
        pipelineSession(network, model.hiddenSize, (pass) => {
          passes.push(pass);
          return result;
        });
      use(answered({ losses: [], gradient: new Float32Array() }));
      expect(passes[0]!.batches.length).toBeGreaterThan(1);
      return use(answered(await driver.train(passes[0]!, signal)));
    };
    const [found, expected] = [
      await through((session) => session.gradients(examples, adapter)),
      one.gradients(examples, adapter),
    ];
    expect(distance(found.flat, expected.flat)).toBeLessThan(1e-5);
    expect([found.loss / expected.loss, found.weight]).toEqual([expect.closeTo(1, 5), expected.weight]);
    const lossesOf = (session: typeof one) => Float32Array.from(session.outputs(examples, adapter), ([loss]) => loss!);
    expect(distance(await through(lossesOf), lossesOf(one))).toBeLessThan(1e-5);
  });

  it.each(['bert', 'distilbert', 'roberta', 'mpnet', 'modernbert', 'vit', 'dinov2'])(
    'has the embeddings of the whole %s',
    async (name) => {
      const folder = tinyFolder(name);
      const model = await openEncoder(await openCheckpoint(folder));
      const inputs =
        model.modality === 'text'
          ? ['a bird', 'the crow and the owl', ['the owl and', 'the crow'] as const]
          : [PIXEL, PIXEL];
      const staged = await Staged.load({
        use: { base: baseOf(folder), output: 'embeddings' },
        cuts: [0, 1, 2],
        executor,
      });
      const driver = staged.driver();
      const { values } = await encodeThrough(model, inputs, model.dimensions, (pass) =>
        driver.encode(pass as EncoderBatch, signal),
      );
      const expected = (await loadEncoder(model, await whole())).run(await Promise.all(inputs.map(model.prepare)));
      expect(distance(values, expected)).toBeLessThan(1e-5);
    },
  );
});
