import { expect, it } from 'vitest';
import { StageCalls } from '../../../../src/ml/inference/stages/stage-calls.ts';
import type { StageCall } from '../../../../src/ml/pipeline/index.ts';
import {
  openCheckpoint,
  openDecoder,
  type SequenceCache,
  type StepPiece,
} from '../../../../src/ml/pretrained/index.ts';
import { stageSequences } from '../../../../src/ml/pretrained/stages/sequences.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';

const { network } = await openDecoder(await openCheckpoint(tinyFolder('llama')));

/** The first half of a model, with a stepper that records its steps. A token takes one byte. */
function setUp(maxBytes = 10_000) {
  const steps: (readonly StepPiece[])[] = [];
  const live = new Set<SequenceCache>();
  const newCache = (length = 0): SequenceCache => {
    const cache: SequenceCache = {
      length,
      bytes: 0,
      truncate: () => undefined,
      fork: newCache,
      free: () => live.delete(cache),
    };
    live.add(cache);
    return cache;
  };
  const step = (pieces: readonly StepPiece[]) => {
    steps.push(pieces);
    for (const { cache, tokens } of pieces) Object.assign(cache, { length: cache.length + tokens.length });
    return pieces.map(({ tokens }) => Float32Array.from(tokens));
  };
  const dispose = () => undefined;
  const part = { network, layers: { from: 0, to: 1 }, adapter: [{ name: 'a', shape: [1, 1] }] };
  const sequences = stageSequences(part as never, { newCache, cacheBytes: (tokens) => tokens, step, dispose });
  const calls = new StageCalls(
    { sequences, open: () => expect.unreachable(), dispose },
    { now: () => 0, soon: setImmediate },
  );
  calls.sessions.maxBytes = maxBytes;
  const call = async (session: number, one: StageCall, driver = 'one') =>
    (await calls.answer({ driver, session }, one)).result;
  const start = (session: number, tokens: number, adapter?: Float32Array) =>
    call(session, { kind: 'start', input: new Int32Array(tokens).fill(session), maxTokens: 100, adapter });
  const fork = (session: number, driver?: string) =>
    call(99, { kind: 'continue', input: Int32Array.of(7), position: 5, fork: { session, maxTokens: 10 } }, driver);
  return { calls, steps, live, call, start, fork };
}

it('computes its share of the sessions together, with one piece of a prompt, and gives each its own result', async () => {
  const { start, steps } = setUp();
  const results = await Promise.all([64, 64, 1, 1, 1, 1].map((tokens, session) => start(session, tokens)));
  expect(steps.map((pieces) => pieces.map(({ tokens }) => tokens[0]).join())).toEqual(['0,2,3', '1,4,5']);
  expect(results.map(([values]) => values?.[0])).toEqual([0, 1, 2, 3, 4, 5]);
});

it('gives sequences with equal adapters the same tensors', async () => {
  const { start, steps } = setUp();
  await Promise.all([1, 2, 1].map((value, session) => start(session, 1, Float32Array.of(value))));
  const adapters = steps.flat().map(({ adapter }) => adapter);
  expect(adapters.map((one) => adapters.indexOf(one))).toEqual([0, 1, 0]);
});

it('does not compute a call whose session has ended meanwhile', async () => {
  const { start, call, steps } = setUp();
  const outcomes = await Promise.allSettled([start(0, 1), call(0, { kind: 'end' }), start(1, 1)]);
  expect(outcomes[0]).toMatchObject({ reason: { code: 'no-session' } });
  expect(steps.flat()).toHaveLength(1);
});

it('lets only its driver fork a kept session, until an open one needs the memory', async () => {
  const { calls, start, call, fork, live } = setUp(120);
  await start(0, 30);
  await call(0, { kind: 'end', isKept: true });
  await expect(fork(0, 'other')).rejects.toMatchObject({ code: 'no-session' });
  expect(await fork(0)).toEqual([Float32Array.of(7)]);
  await start(1, 1);
  await expect(fork(0)).rejects.toMatchObject({ code: 'no-session' });
  await expect(start(2, 1)).rejects.toMatchObject({ code: 'busy' });
  calls.dispose();
  expect(live.size).toBe(0);
});
