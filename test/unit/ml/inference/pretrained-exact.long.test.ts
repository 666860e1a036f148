import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Executor } from '../../../../src/ml/graph/index.ts';
import { inferenceExecutors } from '../../../../src/ml/inference/pretrained/executors.ts';
import { PretrainedJobs } from '../../../../src/ml/inference/pretrained/jobs.ts';
import type { Notice } from '../../../../src/ml/inference/pretrained/protocol.ts';
import { GenerationQueue } from '../../../../src/ml/inference/runners/generation-queue.ts';
import type { BaseUse, Encoded, Work } from '../../../../src/ml/inference/types.ts';
import {
  claimSource,
  loadDecoder,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../graph/executors.ts';
import { wasm } from '../learning/fleet.ts';
import { editedCheckpoint } from '../pretrained/edited-checkpoint.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

const MIB = 2 ** 20;
const scratch = scratchFolder();
const executors = inferenceExecutors(undefined, () => undefined);
const useOf = (cid: string, output: BaseUse['output'] = 'embeddings'): BaseUse => ({
  base: { cid, folder: tinyFolder(cid), cache: join(scratch, cid) },
  output,
});
const TEXTS = Array.from({ length: 20 }, (_, row) => `${row % 2 ? 'dog' : 'red'} ${'cat '.repeat(row >> 1)}`);
type Job = Work & { isExact: boolean };
const encode = (inputs: string[], isExact = true): Job => ({ kind: 'encode', inputs, isExact });

/** An engine on this thread, whose models are said to have 100 MiB. */
function engineOf(memoryLimit = 2048 * MIB, executorOf = executors) {
  const ends: ((notice: Notice) => void)[] = [];
  const engine = new PretrainedJobs({
    executor: async (isExact): Promise<Executor> => ({ ...(await executorOf(isExact)), weightBytes: () => 100 * MIB }),
    memoryLimit,
    usedBytes: () => 0,
    now: () => performance.now(),
    send: (notice) => {
      if (notice.kind === 'failed' || (notice.kind === 'result' && notice.isLast)) ends[notice.job]!(notice);
    },
  });
  onTestFinished(() => engine.close());
  const run = (use: BaseUse, { isExact, ...work }: Job) =>
    new Promise<unknown>((resolve, reject) => {
      const job = ends.length;
      ends.push((end) => (end.kind === 'result' ? resolve(end.result) : reject(end.kind === 'failed' && end.error)));
      engine.handle({ kind: 'hold', weights: job, use: { ...use, isExact } });
      engine.handle({ kind: 'start', job, weights: job, work });
    });
  return { engine, run, values: async (use: BaseUse, work: Job) => [...((await run(use, work)) as Encoded).values] };
}

describe('exact answers of pretrained models', () => {
  it.each([useOf('bert'), useOf('distilbert', 'logits')])(
    'are the same alone and in a batch, and close to the ordinary ones: $output',
    async (use) => {
      const { values } = engineOf();
      const [together, ordinary] = await Promise.all([values(use, encode(TEXTS)), values(use, encode(TEXTS, false))]);
      const alone: number[] = [];
      for (const text of TEXTS) alone.push(...(await values(use, encode([text]))));
      expect(together).toEqual(alone);
      expect(ordinary).not.toEqual(together);
      expect(Math.max(...ordinary.map((value, at) => Math.abs(value - together[at]!)))).toBeLessThan(1e-5);
    },
  );

  it('are not spoilt by another input that overflows', async () => {
    const folder = editedCheckpoint(scratch, 'bert', {});
    const checkpoint = await openCheckpoint(folder);
    const [, dog = 0] = await (await openEncoder(checkpoint)).prepare('dog');
    const { file, offset, shape } = [...checkpoint.tensors.values()].find(({ name }) => name.includes('word_embed'))!;
    await using weights = await open(file, 'r+');
    await weights.write(Float32Array.of(Number.POSITIVE_INFINITY), 0, 4, offset + 4 * dog * shape[1]!);
    const { values } = engineOf();
    const use: BaseUse = { base: { cid: 'overflowing', folder, cache: scratch }, output: 'embeddings' };
    const cat = await values(useOf('bert'), encode(['cat']));
    expect(await values(use, encode(['dog', 'cat']))).toEqual([...cat.map(() => Number.NaN), ...cat]);
  });

  it('stay the same between ordinary answers of another backend of TensorFlow.js', async () => {
    const use = useOf('bert');
    const expected = await engineOf().values(use, encode(['cat']));
    const { values } = engineOf(
      undefined,
      inferenceExecutors('cpu', () => undefined),
    );
    for (let turn = 0; turn < 2; turn++) {
      expect(await values(use, encode(['cat'], false))).not.toEqual(expected);
      expect(await values(use, encode(['cat']))).toEqual(expected);
    }
  });

  it('are sampled from the seed alone, whatever else is generated', async () => {
    const { run } = engineOf();
    const generate = (seed: number) => {
      const request = { prompt: { text: 'The capital' }, sampling: { temperature: 1, seed, maxTokens: 12 } };
      return run(useOf('llama', 'text'), { kind: 'generate', request, isExact: true });
    };
    const alone = await generate(1);
    const [other, same] = await Promise.all([generate(2), generate(1)]);
    expect(same).toEqual(alone);
    expect(other).not.toEqual(alone);
  });

  it('are refused, and not cut short, if the cache does not fit', async () => {
    const model = await openDecoder(await openCheckpoint(tinyFolder('llama')), { isExact: true });
    const session = await loadDecoder(model, {
      executor: await executors(true),
      cache: scratch,
      memoryLimit: 512 * MIB,
    });
    onTestFinished(() => session.dispose());
    const adding = new GenerationQueue({
      cacheBytes: () => ({ most: 30 * session.cacheBytesPerToken, now: 0 }),
      now: () => 0,
      wake: () => undefined,
      onState: () => undefined,
    }).add(
      { kind: 'decoder', model, session },
      {
        adapter: undefined,
        request: { prompt: { text: 'The' }, sampling: { temperature: 0, seed: 0 } },
        signal: new AbortController().signal,
        onPiece: () => undefined,
      },
    );
    await expect(adding).rejects.toThrow('this validator has memory for 30');
  });

  it('do not depend on the date', async () => {
    const chat = async (template: string, isExact: boolean) => {
      const folder = editedCheckpoint(scratch, 'llama', { 'chat_template.jinja': template });
      const model = await openDecoder(await openCheckpoint(folder), { isExact });
      return model.tokenizer.decode(model.chat([], { addGenerationPrompt: false }));
    };
    const optional = "{% if strftime_now is defined %}{{ strftime_now('%Y') }}{% else %}once{% endif %}";
    expect(await chat(optional, false)).toMatch(/\d{4}/);
    expect(await chat(optional, true)).toContain('once');
    await expect(chat("{{ strftime_now('%Y') }}", true)).rejects.toThrow('cannot read the date');
  });

  it('never take the memory of ordinary answers', async () => {
    const { run } = engineOf(400 * MIB);
    await run(useOf('bert'), encode(['cat'], false));
    await expect(run(useOf('bert'), encode(['cat']))).rejects.toMatchObject({
      reason: 'InsufficientMemory',
      message: expect.stringMatching(/2 copies.*at least 640Mi/),
    });
    await run(useOf('bert'), encode(['cat'], false));
  });

  it('come from copies that share no weights, and that must fit together', async () => {
    const { core } = await wasm();
    const { run } = engineOf(550 * MIB);
    const sizes = [core.memory().numBytes];
    for (const copy of [0, 1]) {
      await run({ ...useOf('bert'), copy }, encode(['cat']));
      sizes.push(core.memory().numBytes);
    }
    expect(sizes[2]! - sizes[1]!).toBe(sizes[1]! - sizes[0]!);
    await expect(engineOf(400 * MIB).run({ ...useOf('bert'), copy: 1 }, encode(['cat']))).rejects.toMatchObject({
      message: expect.stringContaining('at least 512Mi'),
    });
  });

  it('come from a new copy once theirs was dropped, also while ordinary answers use the base', async () => {
    const loads: boolean[] = [];
    const { engine, run } = engineOf(undefined, (isExact) => {
      loads.push(isExact);
      return executors(isExact);
    });
    await run(useOf('bert'), encode(['cat']));
    await run(useOf('bert'), encode(['cat'], false));
    await engine.handle({ kind: 'drop', weights: 0 });
    await run(useOf('bert'), encode(['cat']));
    expect(loads).toEqual([true, false, true]);
  });

  it('keep their memory after they are unloaded, as WebAssembly does', async () => {
    const { run } = engineOf(400 * MIB);
    await run(useOf('bert'), encode(['cat']));
    await expect(run(useOf('bert'), encode(['cat'], false))).rejects.toMatchObject({ reason: 'InsufficientMemory' });
  });

  it('are refused if a file is damaged, before or after the weights are loaded', async () => {
    const folder = editedCheckpoint(scratch, 'bert', {});
    const signal = new AbortController().signal;
    const { files } = await claimSource(folder, { claimName: 'models' }).pin({ signal });
    const use: BaseUse = { base: { cid: 'bert', folder, cache: scratch, files }, output: 'embeddings' };
    const { run } = engineOf();
    await run(use, encode(['cat']));
    const { tensors } = await openCheckpoint(folder);
    const { file, offset } = [...tensors.values()].find(({ name }) => name.includes('position_embeddings'))!;
    await using damaged = await open(file, 'r+');
    await damaged.write('damage', offset);
    await expect(run(use, encode(['cat']))).rejects.toMatchObject({ message: expect.stringContaining('has changed') });
    await expect(engineOf().run(use, encode(['cat']))).rejects.toMatchObject({ reason: 'PretrainedDigestMismatch' });
  });

  it('are refused for 8-bit weights', async () => {
    await expect(engineOf().run({ ...useOf('bert'), quantize: 'int8' }, encode(['cat']))).rejects.toMatchObject({
      message: expect.stringContaining('has no exact arithmetic'),
    });
  });
});
