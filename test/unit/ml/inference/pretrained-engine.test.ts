import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Executor, loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import { PretrainedJobs } from '../../../../src/ml/inference/pretrained/jobs.ts';
import type { Notice } from '../../../../src/ml/inference/pretrained/protocol.ts';
import { LoadedBases } from '../../../../src/ml/inference/runners/loaded-bases.ts';
import type { BaseUse, CompletionPiece, Work } from '../../../../src/ml/inference/types.ts';
import { scratchFolder } from '../graph/executors.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

const MIB = 2 ** 20;
const scratch = scratchFolder();
const useOf = (cid: string, output: BaseUse['output']): BaseUse => ({
  base: { cid, folder: tinyFolder(cid), cache: join(scratch, cid) },
  output,
});
const [BERT, SAME_BERT, LLAMA] = [0, 1, 2];
const encode = (...inputs: string[]): Work => ({ kind: 'encode', inputs });
/** Its prompt has 17 tokens. */
const requestOf = (maxTokens: number) => ({
  prompt: { text: 'The capital of France is' },
  sampling: { temperature: 0, seed: 0, maxTokens },
});
const generate = (maxTokens: number, cacheSalt?: string): Work => ({
  kind: 'generate',
  request: { ...requestOf(maxTokens), cacheSalt },
});

/** An engine on this thread, whose models are said to have 100 MiB, and whose steps take equally long. */
function engineOf(memoryLimit = 1024 * MIB, usedBytes = () => 0) {
  const real = loadOnnxRuntime(1);
  const notices: Notice[] = [];
  const ends = new Map<number, (notice: Notice) => void>();
  const counts = { loads: 0, time: 0 };
  const executor: Executor = {
    ...real,
    weightBytes: () => 100 * MIB,
    load: (...given) => {
      counts.loads += 1;
      return real.load(...given);
    },
  };
  const engine = new PretrainedJobs({
    executor: async () => executor,
    memoryLimit,
    usedBytes,
    now: () => counts.time++,
    send: (notice) => {
      notices.push(notice);
      if (notice.kind === 'failed' || (notice.kind === 'result' && notice.isLast)) ends.get(notice.job)?.(notice);
    },
  });
  onTestFinished(() => engine.close());
  for (const [weights, use] of [
    useOf('bert', 'embeddings'),
    useOf('bert', 'embeddings'),
    useOf('llama', 'text'),
  ].entries())
    engine.handle({ kind: 'hold', weights, use });
  const run = (weights: number, work: Work = { kind: 'load' }) =>
    new Promise<Notice>((resolve) =>
      engine.handle({ kind: 'start', job: ends.set(ends.size, resolve).size - 1, weights, work }),
    );
  /** The jobs in the order in which they gave results. */
  const order = () => notices.flatMap((notice) => (notice.kind === 'result' ? [notice.job] : []));
  return { engine, run, notices, counts, order };
}

describe('the engine for pretrained models', () => {
  it('loads a base once for two Models, and computes their requests together, except a wrong one', async () => {
    const { run, notices, counts } = engineOf();
    const wrong: Work = { kind: 'encode', inputs: ['a', new Uint8Array(4)] };
    const ends = await Promise.all([run(BERT, encode('a', 'b')), run(BERT, wrong), run(SAME_BERT, encode('c'))]);
    expect(ends.map(({ kind }) => kind)).toEqual(['result', 'failed', 'result']);
    expect(notices.filter(({ kind }) => kind === 'batch')).toEqual([{ kind: 'batch', inputs: 3 }]);
    expect(counts.loads).toBe(1);
  });

  it('answers a small request before a large one that came first', async () => {
    const { run, order } = engineOf();
    await Promise.all([run(BERT, encode(...Array<string>(200).fill('a'))), run(BERT, encode('b'))]);
    expect(order()).toEqual([1, 0]);
  });

  it('computes generations together, and embeds between their tokens', async () => {
    const { run, order } = engineOf();
    await Promise.all([run(LLAMA), run(BERT)]);
    await Promise.all([run(LLAMA, generate(3)), run(LLAMA, generate(3, 'other')), run(BERT, encode('a'))]);
    expect(order().filter((job) => job === 2 || job === 3)).toEqual([2, 3, 2, 3, 2, 3, 2, 3]);
    expect(order().indexOf(4)).toBeLessThan(order().lastIndexOf(2));
  });

  it('computes nothing more for a job that is cancelled', async () => {
    const { engine, run, order } = engineOf();
    const ended = run(LLAMA, generate(200));
    await run(LLAMA, generate(2, 'other'));
    engine.handle({ kind: 'cancel', job: 0 });
    expect((await ended).kind).toBe('failed');
    expect(order()).toEqual([0, 1, 0, 1, 0, 1]);
  });

  it('unloads an idle base for another, which reuses its memory', async () => {
    let loads = 0;
    const { run, counts } = engineOf(400 * MIB, () => (loads++ === 0 ? 250 : 350) * MIB);
    for (const weights of [BERT, LLAMA, BERT]) expect((await run(weights)).kind).toBe('result');
    expect(counts.loads).toBe(3);
  });

  it.each([
    ['the same version', {}, LLAMA, undefined, 16],
    ['another salt', {}, LLAMA, 'salt', 0],
    ['another version', {}, 3, undefined, 0],
    ['a Model without the prefix cache', { hasPrefixCache: false }, LLAMA, undefined, undefined],
  ])('counts the cached tokens of a prompt that is repeated with %s', async (_, more, second, cacheSalt, cached) => {
    const { engine, run } = engineOf();
    for (const weights of [LLAMA, 3])
      engine.handle({ kind: 'hold', weights, use: { ...useOf('llama', 'text'), ...more } });
    await run(LLAMA, generate(2));
    const end = await run(second, generate(2, cacheSalt));
    expect((end as { result: CompletionPiece }).result.cachedTokens).toBe(cached);
  });

  it('gives the caches most of the memory that the process and the machine have left', () => {
    const cacheGiB = (used: number, free: number, allocated: number) => {
      const memory = { memoryLimit: 64 * 2 ** 30, usedBytes: () => used * 2 ** 30, freeBytes: () => free * 2 ** 30 };
      const bases = new LoadedBases({ ...memory, executor: async () => loadOnnxRuntime(1) }, () => undefined);
      return Math.round(bases.cacheBytes(allocated * 2 ** 30).now / 2 ** 30);
    };
    expect([cacheGiB(0, 99, 0), cacheGiB(32, 99, 0), cacheGiB(32, 99, 32), cacheGiB(0, 4, 0)]).toEqual([48, 24, 48, 3]);
  });

  it('names the limit that is needed if training has taken the memory', async () => {
    const { run } = engineOf(1024 * MIB, () => 1000 * MIB);
    expect(await run(BERT)).toMatchObject({
      error: { reason: 'InsufficientMemory', message: expect.stringContaining('at least 1152Mi') },
    });
  });
});
