import { describe, expect, it } from 'vitest';
import { NoMemoryError } from '../../../../src/ml/inference/index.ts';
import { LearnerStoppedError } from '../../../../src/ml/learning/index.ts';
import type { Call } from '../../../../src/ml/serving/types.ts';
import { ManualClock, settled } from '../../network/chunks/manual-clock.ts';
import { cidOf, learnerOf, Stand } from './fixtures.ts';

const never = () => new Promise<never>(() => undefined);
const lost = () => Promise.reject(new Error('no neighbour has chunk 3'));
const ofNeighbour = { status: 200, body: '{"from": "neighbour"}', served: 'training' };
const from = (age: number) => ({
  status: 200,
  predictions: [[age]],
  classes: [`finch of ${age}`, 'raven'],
  model_version: String(age),
  version: { cid: cidOf(age), age, updates: age - 50 },
});

function setUp(...policy: Parameters<Stand['serve']>) {
  const clock = new ManualClock();
  const stand = new Stand(clock).serve(...policy);
  const refresh = async () => {
    stand.server.refresh();
    await settled();
  };
  const stopLearner = (problem?: string) => {
    stand.training = { ...stand.training, learner: undefined, problem };
  };
  return { clock, stand, refresh, stopLearner };
}

describe('the version that answers', () => {
  it('is the selected one, with its own classes, also while the data are broken', async () => {
    const { stand, stopLearner } = setUp('best', [400, 200], 200);
    stopLearner('The data are broken.');
    expect(await stand.ask()).toEqual(from(200));
  });

  it.each([
    ['best', []],
    ['latest', [200]],
  ])('is the one in training with %s and the versions %o', async (policy, stored) => {
    expect((await setUp(policy, stored).stand.ask()).version).toEqual({ training: true, age: 1200 });
  });

  it('is exactly the one in the path if it is stored, and else the selected one with a warning', async () => {
    const { stand } = setUp('best', [400, 200], 200);
    expect(await stand.ask({ version: '400' })).toEqual(from(400));
    expect(await stand.ask({ version: '300' })).toEqual({ ...from(200), warning: expect.stringContaining('@300') });
    expect((await stand.ask({ version: '1201' })).status).toBe(404);
  });

  it('is the old one until the next is loaded', async () => {
    const { stand, refresh } = setUp('best', [200], 200);
    await stand.ask();
    const fetched = Promise.withResolvers<void>();
    stand.serve('best', [400, 200], 400).fetch = () => fetched.promise;
    await refresh();
    expect([await stand.ask(), stand.server.serves(stand.model.uid)]).toEqual([from(200), cidOf(200)]);
    fetched.resolve();
    await settled();
    expect([await stand.ask(), [...stand.loaded]]).toEqual([from(400), [400]]);
  });

  it('refuses the columns of new data, and says where its own are listed', async () => {
    const { stand } = setUp('best', [200], 200);
    stand.training = { ...stand.training, learner: learnerOf({ columns: 2 }) };
    stand.columns = 1;
    const { status, error } = await stand.ask({ body: '{"instances": [[1, 2]]}' });
    expect([status, error]).toEqual([400, expect.stringContaining('Version 200 answers, and takes other columns')]);
    expect((await stand.http().get(/GET (\S+)/.exec(error)![1]!)).json()).toMatchObject({ columns: 1 });
    expect(await stand.ask()).toEqual(from(200));
  });

  it('is no other than the pinned one', async () => {
    const { stand, clock } = setUp('best', [400, 200], 400);
    await stand.ask();
    stand.serve(cidOf(100), [400, 200]);
    const refused = stand.ask();
    await clock.pass(10_200);
    expect(await refused).toEqual({ status: 503, error: expect.stringContaining(cidOf(100)) });
    expect(stand.server.serves(stand.model.uid)).toBeUndefined();

    const forwarded: Call[] = [];
    stand.neighbour = (call) => void forwarded.push(call);
    stand.serve(cidOf(200), [400, 200], 200).fetch = lost;
    const answer = stand.ask();
    await clock.pass(9_000);
    expect(await answer).toEqual({ status: 503, error: expect.stringContaining('no neighbour has chunk 3') });
    expect(new Set(forwarded.map(({ cid }) => cid))).toEqual(new Set([cidOf(200)]));
  });

  it('is none if no validator can load the best, until one can', async () => {
    const { stand, clock, refresh } = setUp('best', [200], 200);
    stand.fetch = lost;
    const refused = stand.ask();
    await clock.pass(9_000);
    expect(await refused).toEqual({
      status: 503,
      error: expect.stringMatching(/chunk 3.*kubectl describe mdl digits/),
    });
    expect(stand.server.serves(stand.model.uid)).toBeUndefined();
    stand.fetch = async () => undefined;
    await clock.pass(20_000);
    await refresh();
    expect(await stand.ask()).toEqual(from(200));
  });

  it('is none after all versions were lost', async () => {
    const { stand, clock } = setUp('best', []);
    stand.hasLostVersions = true;
    const first = stand.ask();
    await clock.pass(10_200);
    const refusal = { status: 503, error: expect.stringContaining('or is lost') };
    expect([await first, await stand.ask()]).toEqual([refusal, refusal]);
    expect([stand.server.serves(stand.model.uid), stand.server.isPending(stand.model.uid)]).toEqual([undefined, false]);
  });

  it('is not chosen before a validator with an empty volume has heard the others', async () => {
    const { stand, clock } = setUp('best', []);
    stand.isListening = true;
    const answer = stand.ask();
    await clock.pass(9_000);
    stand.serve('best', [200], 200).isListening = false;
    await clock.pass(200);
    expect(await answer).toEqual(from(200));
  });

  it('is the best one also if its first load takes a minute', async () => {
    const { stand, clock } = setUp('best', [200], 200);
    stand.fetch = () => new Promise((resolve) => clock.after(60_000, resolve));
    const answer = stand.ask();
    await clock.pass(60_400);
    expect(await answer).toEqual(from(200));
  });

  it("has the learner's description if its manifest has format 1", async () => {
    const { stand } = setUp('best', [200], 200);
    stand.format = 1;
    stand.training = { ...stand.training, learner: learnerOf({ schema: { columns: [], classes: ['a', 'b'] } }) };
    expect(await stand.ask()).toMatchObject({ predictions: [[200]], classes: ['a', 'b'], version: { updates: 200 } });
  });
});

describe('loaded weights', () => {
  it('are announced only once they are loaded, which needs no request', async () => {
    const { stand, refresh } = setUp('best', [200], 200);
    const fetched = Promise.withResolvers<void>();
    stand.fetch = () => fetched.promise;
    const reported = async () => [
      stand.server.serves(stand.model.uid),
      stand.server.isPending(stand.model.uid),
      (await stand.ask({ verb: 'status' })).model_version_status[0].state,
    ];
    await refresh();
    expect(await reported()).toEqual([undefined, true, 'LOADING']);
    fetched.resolve();
    await settled();
    expect([await reported(), [...stand.loaded]]).toEqual([[cidOf(200), false, 'AVAILABLE'], [200]]);
  });

  it('answer although better versions follow faster than they are loaded', async () => {
    const { stand, clock, refresh } = setUp('best', [100, 200, 300, 400], 100);
    stand.fetch = () => new Promise((resolve) => clock.after(2_500, resolve));
    for (stand.selected of stand.stored) {
      await refresh();
      await clock.pass(1_000);
    }
    expect(await stand.ask()).toEqual(from(100));
  });

  it('are not loaded again without a request after an eviction, and stay announced', async () => {
    const { stand, refresh } = setUp('best', [200], 200);
    await refresh();
    stand.loaded.clear();
    await refresh();
    await refresh();
    expect([stand.server.serves(stand.model.uid), stand.loaded.size]).toEqual([cidOf(200), 0]);
  });

  it('are reported as a problem if they do not fit into the memory', async () => {
    const { stand, refresh } = setUp('best', [200], 200);
    stand.fetch = () => Promise.reject(new NoMemoryError('Raise the limit.'));
    await refresh();
    expect(stand.server.problem(stand.model.uid)).toMatchObject({ reason: 'InsufficientMemory' });
  });

  it('are unloaded five minutes after the last request', async () => {
    const { stand, clock, refresh } = setUp('best', [200], 200);
    await refresh();
    await stand.ask();
    await clock.pass(299_000);
    await refresh();
    expect(stand.loaded.size).toBe(1);
    await clock.pass(2_000);
    await refresh();
    expect([stand.loaded.size, stand.server.isIdle]).toEqual([0, true]);
    await refresh();
    expect([stand.server.serves(stand.model.uid), stand.loaded.size]).toEqual([cidOf(200), 0]);
    expect(await stand.ask()).toEqual(from(200));
  });

  it('are loaded again after they were evicted', async () => {
    const { stand } = setUp('best', [200], 200);
    await stand.ask();
    stand.loaded.clear();
    expect(await stand.ask()).toEqual(from(200));
  });

  it('include a copy of those in training, which answers during a long step', async () => {
    const { stand, refresh } = setUp('latest', []);
    const learner = learnerOf({}, { maxMessageBytes: 100 });
    stand.training = { ...stand.training, learner };
    await stand.ask();
    await refresh();
    Object.assign(learner, { predict: never, snapshot: never });
    await refresh();
    expect(await stand.ask()).toMatchObject({ predictions: [[1100]], version: { training: true, age: 1100 } });
  });
});

describe('a validator that cannot answer', () => {
  it('asks a neighbour at once while it reads its data', async () => {
    const { stand, stopLearner } = setUp('latest', []);
    stopLearner();
    stand.training = { ...stand.training, age: 0 };
    stand.neighbour = () => ofNeighbour;
    for (const call of [{}, { version: '900' }, { verb: 'status' }, { verb: 'metadata' }] as const) {
      expect(await stand.ask(call)).toMatchObject({ status: 200, from: 'neighbour' });
    }
  });

  it('asks a neighbour if a version takes long to load', async () => {
    const { stand, clock } = setUp('best', [200], 200);
    stand.fetch = never;
    stand.neighbour = () => ofNeighbour;
    const answer = stand.ask();
    await clock.pass(3_000);
    expect((await answer).from).toBe('neighbour');
  });

  it('stops waiting for a neighbour when the version is loaded', async () => {
    const { stand, clock } = setUp('best', [200], 200);
    stand.fetch = () => new Promise((resolve) => clock.after(4_000, resolve));
    stand.neighbour = (_call, signal) =>
      new Promise((resolve) => signal.addEventListener('abort', () => resolve(undefined)));
    const answer = stand.ask();
    await clock.pass(4_200);
    expect(await answer).toEqual(from(200));
  });

  it('asks a neighbour if its training worker has stopped', async () => {
    const { stand } = setUp('latest', []);
    const predict = () => Promise.reject(new LearnerStoppedError('ended'));
    stand.training = { ...stand.training, learner: learnerOf({}, { predict }) };
    stand.neighbour = () => ofNeighbour;
    expect((await stand.ask()).from).toBe('neighbour');
  });

  it('holds a request until its first neighbour is connected', async () => {
    const { stand, clock, stopLearner } = setUp('latest', []);
    stopLearner();
    const answer = stand.ask();
    await clock.pass(2_000);
    stand.neighbour = () => ofNeighbour;
    await clock.pass(200);
    expect((await answer).from).toBe('neighbour');
  });

  it('holds a request for as long as a neighbour loads the version', async () => {
    const { stand, clock, stopLearner } = setUp('latest', []);
    stopLearner('The data are broken.');
    stand.isPendingElsewhere = true;
    const answer = stand.ask();
    await clock.pass(30_000);
    stand.neighbour = () => ofNeighbour;
    await clock.pass(200);
    expect((await answer).from).toBe('neighbour');
  });

  it('refuses at once when no validator has answered for long', async () => {
    const { stand, clock, stopLearner } = setUp('latest', []);
    stopLearner();
    stand.training = { ...stand.training, progress: '40 % of train.csv' };
    const first = stand.ask();
    await clock.pass(20_000);
    const refusal = { status: 503, error: 'The model is being loaded: 40 % of train.csv. Try again later.' };
    expect([await first, await stand.ask()]).toEqual([refusal, refusal]);
  });

  it('does not forward what was forwarded', async () => {
    const { stand, stopLearner } = setUp('latest', []);
    stopLearner();
    stand.neighbour = () => ofNeighbour;
    expect(await stand.server.answerForwarded(stand.model.uid, { verb: 'status', body: '' })).toBeUndefined();
  });

  const bytes = Buffer.alloc(4 * 1024 * 1024, ' ');
  it.each([
    ['JSON', 8, { body: bytes.toString() }],
    [
      'binary tensors',
      32,
      { body: '', tensors: [{ name: 'x', datatype: 'UINT8', shape: [1, bytes.length] as number[], bytes }] },
    ],
  ] as const)('holds a limited number of bytes of %s', async (_, count, call) => {
    const { stand, stopLearner } = setUp('latest', []);
    stopLearner();
    const held = Array.from({ length: count }, () => stand.ask(call));
    const next = stand.ask();
    expect(await Promise.race([...held, next.then(() => 'the next')])).toBe('the next');
    expect(await next).toEqual({ status: 503, error: expect.stringContaining('too many requests') });
  });
});
