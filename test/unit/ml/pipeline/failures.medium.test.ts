import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { MalformedError } from '../../../../src/lib/codec/index.ts';
import { loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import { Sessions } from '../../../../src/ml/inference/stages/sessions.ts';
import { type Driver, decodeStageRequest, type StageCall, StageError } from '../../../../src/ml/pipeline/index.ts';
import { decoderNetwork, openCheckpoint, openDecoder } from '../../../../src/ml/pretrained/index.ts';
import { ManualClock, settled } from '../../network/chunks/manual-clock.ts';
import { scratchFolder } from '../graph/executors.ts';
import { deepLlama } from './deep-model.ts';
import { type Fault, Staged } from './holders.ts';

const { signal } = new AbortController();
const scratch = scratchFolder();
const lora = { rank: 2 };
const widths = { hidden: 32, output: 288 };
const PROMPT = Int32Array.from({ length: 60 }, (_, at) => 5 + ((7 * at) % 90));
let staged: Staged;
let expected: readonly number[];
let adapter: Parameters<Driver['train']>[0]['adapter'];

const killed: Fault = () => Promise.reject(new Error('the connection was closed'));
const frozen: Fault = () => new Promise(() => undefined);
const lying: Fault = async (answer) => (await answer()).map((values) => values.map((value) => 1.02 * value));

/** 16 greedy tokens. @param afterTenth called when ten of them are there */
async function greedy(driver: Driver, afterTenth = (): unknown => undefined): Promise<readonly number[]> {
  const sequence = driver.sequence({ maxTokens: 80, widths, adapter }, signal);
  const tokens: number[] = [];
  while (tokens.length < 16) {
    const logits = await sequence.read(tokens.length === 0 ? PROMPT : Int32Array.from(tokens.slice(-1)));
    if (tokens.push(logits.indexOf(Math.max(...logits))) === 10) afterTenth();
  }
  sequence.end();
  return tokens;
}

function train(driver: Driver) {
  const batch = (length: number) => {
    const tokens = PROMPT.slice(0, length);
    return { sequences: 1, tokens, picked: tokens.map((_, at) => at), targets: tokens.toReversed() };
  };
  return driver.train({ batches: [9, 8, 7, 6].map(batch), adapter, hiddenSize: 32, isTraining: true }, signal);
}

beforeAll(async () => {
  const folder = await deepLlama(scratch);
  const { parameters } = decoderNetwork(await openDecoder(await openCheckpoint(folder)), lora);
  adapter = parameters.map(({ name, shape }) => ({
    name,
    shape,
    data: Float32Array.from({ length: shape[0]! * shape[1]! }, (_, at) => Math.sin(at * at) / 2),
  }));
  const use = { base: { cid: 'deep', folder, cache: scratch }, output: 'text', lora } as const;
  staged = await Staged.load({ use, cuts: [0, 2, 4, 6], executor: async () => loadOnnxRuntime(1) });
  expected = await greedy(staged.driver(new ManualClock()));
  expect(new Set(expected).size).toBeGreaterThan(3);
});

describe('an answer has the same tokens', () => {
  it.each(['a0', 'a1', 'a2'])('if the holder %s is killed after the tenth', async (peer) => {
    expect(await greedy(staged.driver(new ManualClock()), () => staged.faults.set(peer, killed))).toEqual(expected);
    expect(staged.failovers).toBe(1);
  });

  it('if the stages compute it together with others', async () => {
    const driver = staged.driver(new ManualClock());
    expect(await Promise.all(Array.from({ length: 4 }, () => greedy(driver)))).toEqual(Array(4).fill(expected));
  });

  it('if a holder leaves its stage', async () => {
    expect(await greedy(staged.driver(new ManualClock()), () => staged.gone.add('a1'))).toEqual(expected);
    expect(staged.calls.findLast(({ peer }) => peer === 'a1')?.request.call.kind).toBe('end');
  });

  it('two seconds later if a holder stops answering', async () => {
    const clock = new ManualClock();
    const answer = greedy(staged.driver(clock), () => staged.faults.set('a1', frozen));
    await clock.pass(1999);
    expect(staged.failovers).toBe(0);
    await clock.pass(1);
    expect(await answer).toEqual(expected);
  });

  it.each<[string, Fault]>([
    ['a number that is not finite', async (answer) => (await answer()).map((values) => values.fill(Number.NaN, 3, 4))],
    ['too few numbers', async (answer) => (await answer()).map((values) => values.slice(1))],
  ])('if a holder sends %s', async (_, fault) => {
    expect(await greedy(staged.driver(new ManualClock()), () => staged.faults.set('a1', fault))).toEqual(expected);
  });

  it('if the only holder of a stage has lost the session', async () => {
    const clock = new ManualClock();
    const answer = greedy(staged.driver(clock), () => {
      for (const peer of ['b1', 'c1']) staged.gone.add(peer);
      const { request } = staged.calls.findLast(({ peer }) => peer === 'a1')!;
      void staged.answer('a1', { ...request, call: { kind: 'end' } });
    });
    await clock.pass(1000);
    expect(await answer).toEqual(expected);
  });
});

describe('a sequence that begins with a kept one', () => {
  /** Reads the prompt after one that shared 50 tokens with it. @returns how many tokens the middle stage was sent in each call */
  async function resumed(between: () => unknown, driver = staged.driver(new ManualClock())) {
    const options = { maxTokens: 80, widths, adapter };
    const whole = driver.sequence(options, signal);
    const logits = await whole.read(PROMPT).finally(() => whole.end());
    const earlier = driver.sequence(options, signal);
    await earlier.read(PROMPT.slice().fill(9, 50));
    const kept = earlier.keep();
    await between();
    staged.calls.length = 0;
    const sequence = driver.sequence({ ...options, prefix: { of: kept, length: 50 } }, signal);
    expect([...(await sequence.read(PROMPT.slice(sequence.length)))]).toEqual(
      Array.from(logits, (x) => expect.closeTo(x, 3)),
    );
    sequence.end();
    kept.free();
    return staged.calls.flatMap(({ peer, request: { call } }) =>
      peer.endsWith('1') && 'input' in call ? [`${peer}: ${call.input.length / widths.hidden}`] : [],
    );
  }

  it('sends only the new tokens', async () => {
    expect(await resumed(() => undefined)).toEqual(['a1: 10']);
  });

  it('is replayed if the holder has left', async () => {
    expect(await resumed(() => staged.gone.add('a1'))).toEqual(['b1: 50', 'b1: 10']);
  });

  it('is replayed without a failover if the holder has needed the memory', async () => {
    const evict = () =>
      Promise.all([0, 2 ** 30].map((sessionBytes) => staged.engine.handle({ kind: 'limit', sessionBytes })));
    expect(await resumed(evict)).toEqual(['a1: 10', 'a1: 50', 'a1: 10']);
    expect(staged.failovers).toBe(0);
  });

  it('starts from nothing after a spot check has failed', async () => {
    let random = 0.5;
    const driver = staged.driver(new ManualClock(), () => random);
    const catchLiar = async () => {
      staged.faults.set('a0', lying);
      random = 0;
      await greedy(driver);
      random = 0.5;
      await settled();
    };
    expect(await resumed(catchLiar, driver)).toEqual(['a1: 60']);
  });
});

it('names a stage that has no holder', async () => {
  const driver = staged.driver(new ManualClock());
  for (const peer of ['a1', 'b1', 'c1']) staged.gone.add(peer);
  await expect(greedy(driver)).rejects.toThrow('Stage 1 (layers 2-3) has no holder that answers.');
});

describe('training', () => {
  it('has several micro-batches under way, and adds each gradient once when a holder is lost between the passes', async () => {
    const whole = await train(staged.driver(new ManualClock()));
    expect(staged.calls.slice(0, 4).map(({ request }) => request.call.kind)).toEqual(Array(4).fill('forward'));
    const driver = staged.driver(new ManualClock());
    const losing: Fault = async (answer, { call }) => {
      const result = await answer();
      return call.kind === 'backward' ? killed(answer, staged.calls[0]!.request) : result;
    };
    for (const peer of ['a0', 'a1']) staged.faults.set(peer, losing);
    expect(await train(driver)).toEqual(whole);
    expect(staged.failovers).toBeGreaterThan(1);
  });

  it('waits while a stage has no holder', async () => {
    const whole = await train(staged.driver(new ManualClock()));
    const clock = new ManualClock();
    const driver = staged.driver(clock);
    for (const peer of ['a2', 'b2', 'c2']) staged.gone.add(peer);
    const result = train(driver);
    await clock.pass(3000);
    staged.gone.clear();
    await clock.pass(1000);
    expect(await result).toEqual(whole);
  });
});

describe('a spot check', () => {
  const checked = async (prepare: () => unknown) => {
    const driver = staged.driver(new ManualClock(), () => 0);
    prepare();
    await driver.sequence({ maxTokens: 80, widths, adapter }, signal).read(PROMPT);
    await settled();
    return { driver, verdict: staged.verdicts[0] };
  };

  it('finds that honest holders agree', async () => {
    expect((await checked(() => undefined)).verdict).toEqual({ outcome: 'equal', right: ['a0', 'b0'], wrong: [] });
  });

  it.each(['a0', 'b0'])('lets a third holder find that %s is wrong, which then gets no more sessions', async (peer) => {
    const { driver, verdict } = await checked(() => staged.faults.set(peer, lying));
    expect(verdict).toMatchObject({ outcome: 'decided', wrong: [peer] });
    staged.calls.length = 0;
    await driver.sequence({ maxTokens: 80, widths, adapter }, signal).read(PROMPT);
    expect(staged.calls[0]?.peer).toBe(peer === 'a0' ? 'b0' : 'a0');
  });

  it('blames nobody without a third holder', async () => {
    const { verdict } = await checked(() => [staged.faults.set('b0', lying), staged.gone.add('c0')]);
    expect(verdict).toEqual({ outcome: 'undecided', right: [], wrong: [] });
  });
});

describe('a holder', () => {
  it('refuses malformed calls, and never fails in another way', async () => {
    const integers = fc.int32Array({ min: -2, max: 300, maxLength: 6 });
    const floats = fc.constantFrom(0, 31, 32, 64, 96, 32 * 65).map((length) => new Float32Array(length));
    const input = fc.oneof(integers, floats);
    const small = fc.constantFrom(0, 1, 2, 3, 300, 2 ** 40);
    const size = adapter.reduce((sum, { data }) => sum + data.length, 0) / 3;
    const given = fc.constantFrom(size, size, size, 1).map((length) => new Float32Array(length));
    const kind = fc.constantFrom('start', 'continue', 'encode', 'forward', 'loss', 'backward', 'end');
    const fields = { kind, input, maxTokens: small, position: small, sequences: small, adapter: given };
    const call = fc.record({
      ...fields,
      isTraining: fc.boolean(),
      isKept: fc.boolean(),
      fork: fc.option(fc.record({ session: small, maxTokens: small }), { nil: undefined }),
      lengths: integers,
      picked: integers,
      targets: integers,
    });
    const outcomes = new Set<string>();
    await fc.assert(
      fc.asyncProperty(fc.constantFrom(...staged.stages), call, async ({ layers }, one) => {
        const answer = staged.answer('stranger', { model: 'model', layers, session: 1, call: one as StageCall });
        const outcome = await answer.then(
          () => 'answered',
          (error: unknown) => (error instanceof StageError ? error.code : error),
        );
        expect(['answered', 'malformed', 'no-session']).toContain(outcome);
        outcomes.add(String(outcome));
      }),
      { numRuns: 400 },
    );
    expect(outcomes).toContain('malformed');
  });

  it('refuses bytes that are no call', () => {
    fc.assert(
      fc.property(fc.uint8Array(), (bytes) => void expect(() => decodeStageRequest(bytes)).toThrow(MalformedError)),
    );
  });

  it('limits the memory, the number and the idle time of sessions', () => {
    let now = 0;
    const sessions = new Sessions(
      () => now,
      () => undefined,
    );
    sessions.maxBytes = 100;
    const key = (session: number, driver = 'one') => ({ driver, session });
    const codeOf = (act: () => unknown) =>
      new Promise((resolve) => resolve(act())).then(
        () => 'taken',
        (error: StageError) => error.code,
      );
    const outcomes = [101, 60, 41].map((bytes, at) => codeOf(() => sessions.add(key(at), { bytes })));
    outcomes.push(codeOf(() => sessions.use(key(1, 'other'))));
    now = 61_000;
    for (let at = 10; at < 74; at++) sessions.add(key(at), { bytes: 1 });
    outcomes.push(...['one', 'other'].map((driver) => codeOf(() => sessions.add(key(99, driver), { bytes: 1 }))));
    return expect(Promise.all(outcomes)).resolves.toEqual([
      'too-large',
      'taken',
      'busy',
      'no-session',
      'busy',
      'taken',
    ]);
  });
});

describe('a slow micro-batch', () => {
  it.each(['busy', 'no-session'] as const)('does not start again after minutes of %s', async (code) => {
    let now = 0;
    const driver = staged.driver({
      ...systemClock,
      monotonic: () => now,
      after: (ms, run) => systemClock.after(ms / 1000, run),
    });
    for (const { shard } of staged.stages) for (const letter of 'bc') staged.gone.add(`${letter}${shard}`);
    staged.faults.set('a1', async () => {
      staged.faults.clear();
      now += 300_000;
      throw new StageError(code, 'Not now.');
    });
    await train(driver);
    expect(staged.calls.filter(({ peer, request }) => peer === 'a0' && request.call.kind === 'forward')).toHaveLength(
      4,
    );
  });

  it('keeps its session while the later stages compute', () => {
    let now = 0;
    const sessions = new Sessions(
      () => now,
      () => undefined,
    );
    const key = { driver: 'driver', session: 1 };
    sessions.add(key, { bytes: 0 });
    now = 120_000;
    sessions.awaitBackward(key);
    const sizeAt = (minutes: number): number => {
      now = minutes * 60_000;
      sessions.expire();
      return sessions.size;
    };
    expect([30, 60].map(sizeAt)).toEqual([1, 0]);
  });
});
