/**
 * All that owner a receives from b and c, which have tell-tale updates, rows and metrics. Only a has an address, so it collects and relays
 * everything. The marker in c's update is the opposite of b's, so the sum has none of it, and any trace is more than the sum reveals.
 */
import { CID } from 'multiformats/cid';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { patients } from '../../../ml/learning/wards.ts';
import { eventually } from '../../flock.ts';
import { Consortium, type Owner, quickClock } from '../../joint/consortium.ts';
import { agreedModel, type Bird, type Shown, shownBy, sleep, until, untilFinal, WARDS } from '../members.ts';
import { askForAll, askForItems, inLargeSum } from './curious.ts';
import { MarkedLearner, type Marks } from './marked-learner.ts';
import { hasDigest, hasMarker, hasNumber } from './marker.ts';
import { HARMLESS_BELOW, HARMLESS_PROTOCOLS } from './routes.ts';
import { Wiretap } from './wiretap.ts';

/** b1 has no seat, and follows b0. */
const MARKS: Readonly<Record<string, Marks>> = {
  'flock-a0': { markers: 0, rows: 1_000_003, accuracy: 0.25, alone: 0.125 },
  'flock-b0': { markers: 1, rows: 1_234_577, accuracy: 0.731_592, alone: 0.652_713 },
  'flock-b1': { markers: 1, rows: 2_345_681, accuracy: 0.819_347, alone: 0.583_169 },
  'flock-c0': { markers: -2, rows: 3_456_799, accuracy: 0.926_481, alone: 0.741_853 },
};
const CHUNK_BYTES = 4096;
const LAYERS = [
  { class_name: 'Dense', config: { units: 200, activation: 'relu' } },
  { class_name: 'Dense', config: { units: 2, activation: 'softmax' } },
];
const MASKED = { commonRounds: {}, secureSum: true };
/** Nothing is limited or shortened, so the markers cancel here too. */
const PLAIN = { commonRounds: { maxShare: '1' }, clip: 'none' };

function modelOf(learning: object, generation: number) {
  const steady = { waitMilliseconds: 200, localSteps: 40, pace: 'fixed', ...learning };
  const spec = { ...WARDS, architecture: { layers: LAYERS }, learning: steady, shards: { chunkBytes: CHUNK_BYTES } };
  return agreedModel(spec, { learning: { baseline: true } }, generation);
}

/** Each test continues from the one before. */
describe.each([
  ['with masks', MASKED],
  ['without masks', PLAIN],
])('three owners %s', (_, learning) => {
  const isMasked = learning === MASKED;
  const model = modelOf(learning, 1);
  const consortium = new Consortium(model);
  const learners = new Map(Object.entries(MARKS).map(([name, marks]) => [name, new MarkedLearner(marks)]));
  const victims = [...learners.values()].slice(1);
  const asked = new Set<string>();
  let [a, b, c] = [] as unknown as [Owner, Owner, Owner];
  let tap: Wiretap;
  let refusals: unknown[];

  const start = ({ flock }: Owner, bird: Bird) =>
    flock.start(bird, { sleep, monotonic: quickClock(), createLearner: learners.get(bird.name)!.create });

  async function goOn(rounds: number): Promise<void> {
    const age = Math.max(0, ...(await shownBy([a, b, c])).map((one) => one?.age ?? 0)) + 40 * rounds;
    await until(`age ${age}`, [a, b, c], (one: Shown) => one.age >= age && one.certified);
  }

  const connectionTo = ({ birds: [{ name, member }] }: Owner) =>
    eventually(`a connection to ${name}`, 30, async () =>
      tap.node.getConnections().find(({ remotePeer }) => remotePeer.equals(member.peerId)),
    );

  async function askOthers(): Promise<void> {
    const seen = [...tap.received().values()].flatMap((bytes) => bytes.toString('latin1').match(/[0-9a-f]{64}/g) ?? []);
    const recent = victims.flatMap(({ digests }) => digests.slice(-3));
    const fresh = [...new Set([...seen, ...victims.flatMap(({ digests }) => digests)])].filter(
      (one) => !asked.has(one),
    );
    for (const digest of fresh) asked.add(digest);
    const versions = [...new Set(consortium.certificates.map(({ version }) => version))].map((one) => CID.parse(one));
    const weights = victims.flatMap(({ trained }) => trained.slice(-3));
    const known = { model: model.uid, digests: [...recent, ...fresh], versions, weights, chunkBytes: CHUNK_BYTES };
    refusals = await Promise.all([b, c].map(async (owner) => askForAll(await connectionTo(owner), known)));
  }

  /** Keeps a round open, in which b and c have trained, and a does not hand over its weights. */
  async function inOpenRound(act: () => Promise<unknown>): Promise<void> {
    const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const own = learners.get('flock-a0')!;
    own.beforeWeights = () => {
      reached.resolve();
      return released.promise;
    };
    await reached.promise;
    await eventually('b and c to train', 90, async () => victims.every(({ age }) => age >= own.age) || undefined);
    await act().finally(() => {
      own.beforeWeights = undefined;
      released.resolve();
    });
  }

  /** Restarts a validator as soon as weights of c reach a, masked or not. */
  async function restartInSum(owner: Owner, bird: Bird): Promise<void> {
    await new Promise<void>((resolve) => {
      tap.onReceived = (route, from, bytes) => {
        if (!route.startsWith('round-') || from !== c.birds[0].member.peerId || bytes < CHUNK_BYTES) return;
        tap.onReceived = undefined;
        resolve(owner.flock.stop(bird.name));
      };
    });
    await start(owner, bird);
  }

  beforeAll(async () => {
    a = await consortium.owner('a', 'exposed', [patients(1, 300)]);
    b = await consortium.owner('b', 'dials', [patients(2, 400), patients(3, 500)]);
    c = await consortium.owner('c', 'dials', [patients(4, 600)]);
    tap = new Wiretap(a.birds[0].member.peerId);
    await consortium.agree([a, b, c]);
    for (const owner of [a, b, c]) await Promise.all(owner.birds.map((bird) => start(owner, bird)));
  });

  afterAll(async () => {
    await consortium[Symbol.asyncDispose]();
    tap[Symbol.dispose]();
  });

  test('train, while a asks for all that it can name', async () => {
    await goOn(3);
    await inOpenRound(askOthers);
    const refusal = isMasked ? 'not-allowed' : expect.anything();
    expect(refusals).toEqual([b, c].map(() => [refusal, undefined]));
  });

  test.runIf(isMasked)('give a nothing but their masked parts in the middle of a sum', () =>
    inLargeSum(async (wanted) => {
      const part = victims[0]!.trained[0]!.length;
      for (const owner of [b, c]) {
        const sizes = await askForItems(await connectionTo(owner), wanted);
        const ofVote = { harm: 0, seal: 32, seals: 0, ballot: 384, ballots: 0 };
        expect(sizes).toEqual({ slice: 0, sum: 0, coin: 0, sketch: 0, part, total: 0, ...ofVote });
      }
      await askOthers();
    }),
  );

  test('go on after a seat, a follower and the collector have restarted in the middle of a sum', async () => {
    for (const [owner, at] of [
      [c, 0],
      [b, 1],
      [a, 0],
    ] as const) {
      await restartInSum(owner, owner.birds[at]!);
      await askOthers();
      await goOn(2);
    }
  });

  test('go on after the training of c has failed in a round that b has trained', async () => {
    const failing = learners.get('flock-c0')!;
    await new Promise<void>((resolve) => {
      failing.beforeWeights = async () => {
        failing.beforeWeights = undefined;
        resolve();
        throw new Error('The test lets this round fail.');
      };
    });
    await askOthers();
    await goOn(2);
  });

  test('end after a change of the spec in an open round, which reaches one owner after the other', async () => {
    const earlyStopping = { patience: 200, minDelta: '0.5' };
    const changed = modelOf({ ...learning, earlyStopping, optimizer: { learningRate: '0.02' } }, 2);
    const change = (owner: Owner) => {
      consortium.models.set(owner.name, changed);
      return consortium.charter(owner);
    };
    await inOpenRound(async () => {
      await change(b);
      await expect.poll(() => b.operator.reports.get('flock-b0')?.models[0]?.generation).toBe(2);
      await askOthers();
    });
    await Promise.all([a, c].map(change));
    await untilFinal([a, b, c]);
    await until('the models that were trained alone', [a, b, c], ({ alone }) => alone);
    await askOthers();
  });

  test(isMasked ? 'a has received nothing of one other owner' : 'a has received all of it', () => {
    const received = [...tap.received()];
    const routes = received.filter(([, bytes]) => bytes.length > 0).map(([route]) => route);
    expect(routes.filter((route) => !(route in { ...HARMLESS_PROTOCOLS, ...HARMLESS_BELOW }))).toEqual([]);
    expect(routes).toEqual(expect.arrayContaining(['block', 'chunks', 'meshsub', 'round-notes', 'round-weights']));

    const where = (has: (bytes: Buffer) => boolean) => received.flatMap(([route, bytes]) => (has(bytes) ? route : []));
    const marks = victims.map((one) => one.marks);
    const rows = [...marks.map((one) => one.rows), marks[0]!.rows + marks[1]!.rows];
    const found = {
      marker: where(hasMarker),
      digests: where((bytes) => victims.some(({ digests }) => hasDigest(bytes, digests))),
      rows: where((bytes) => hasNumber(bytes, rows)),
      losses: where((bytes) => victims.some(({ losses }) => hasNumber(bytes, [...losses]))),
      accuracy: where((bytes) => marks.some(({ accuracy }) => hasNumber(bytes, [accuracy]))),
      alone: where((bytes) => marks.some(({ alone }) => hasNumber(bytes, [alone]))),
    };
    const on = (...some: string[]) => (isMasked ? [] : expect.arrayContaining(some));
    expect(found).toEqual({
      marker: on('round-notes', 'round-weights'),
      digests: on('round-notes'),
      rows: on('round-notes'),
      losses: on('round-notes'),
      accuracy: on('meshsub'),
      alone: on('meshsub'),
    });
  });
});
