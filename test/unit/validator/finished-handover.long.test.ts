/** The validators of a finished Model leave as soon as its chunks are copied, which can be before their successors have read the data. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { votingSetOf } from '../../../src/network/trust/index.ts';
import type { World } from '../../../src/validator/world.ts';
import { patient } from '../../time-limits.ts';
import { digits, eventually, Flock } from './flock.ts';

type Egg = Awaited<ReturnType<Flock['hatch']>>;

const withPatience = (patience: number) =>
  digits({
    serving: { version: 'best' },
    versions: { everyAge: 100, minimumVoters: 1 },
    learning: { waitMilliseconds: 200, earlyStopping: { patience, minDelta: '0.2' } },
  });

const READS_FOR_EVER: Partial<World> = {
  createLearner() {
    const { promise, reject } = Promise.withResolvers<void>();
    return { ready: () => promise, close: async () => reject(new Error('closed')) } as never;
  },
};

let flock: Flock;
let old: Egg;
let heir: Egg;
let model = withPatience(200);
let last: { readonly cid: string; readonly age: number };

const setOf = ({ member }: Egg): string => votingSetOf([member])!.digest;

function charter(...birds: readonly Egg[]): Promise<void> {
  const members = birds.map(({ member }) => member);
  const holders = members.map(({ peerId }) => peerId);
  return flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);
}

const until = (
  { name }: Egg,
  what: string,
  holds: (status: Awaited<ReturnType<Flock['status']>>) => unknown,
  seconds = 60,
) =>
  eventually(`${name} ${what}`, seconds, async () => {
    const status = await flock.status(name);
    return status.models.length > 0 && holds(status) ? status.models[0] : undefined;
  });

describe('the successor of all validators', { timeout: patient(200_000) }, () => {
  beforeAll(async () => {
    flock = await Flock.make();
    [old, heir] = [await flock.hatch('old-0'), await flock.hatch('new-0')];
    model = { ...model, voting: [{ from: 0, set: setOf(old) }] };
    await charter(old);
    await flock.start(old);
    await until(old, 'to rest', ({ models }) => models[0].isAtRest);
    await flock.stop(old.name);
    // With a clock that stands still, it never repeats its certificate by gossip.
    await flock.start(old, { ...READS_FOR_EVER, monotonic: () => 0 });
    last = (await until(old, 'to start', ({ models }) => models[0].certified)).certified;
    const voting = [...model.voting!, { from: last.age + 200, set: setOf(heir) }];
    model = { ...model, voting, certified: { version: last.cid, age: last.age } };
    await charter(old, heir);
    await flock.start(heir, READS_FOR_EVER);
    await until(heir, 'to hold the chunks', ({ held, models: [{ best }] }) =>
      [last, best].every((version) =>
        held.some((one: Record<string, unknown>) => one.cid === version?.cid && one.have === one.chunks),
      ),
    );
  }, patient(200_000));
  afterAll(() => flock[Symbol.asyncDispose]());

  test('gets the certificate while it reads the data', async () => {
    const { certified } = await until(heir, 'to have a certificate', ({ models }) => models[0].certified, 15);
    expect(certified.cid).toBe(last.cid);
  });

  test('rests with the weights of the last version, even if nobody has its certificate', async () => {
    for (const { name } of [old, heir]) await flock.stop(name);
    await rm(join(heir.folder, 'state', 'certificates'), { recursive: true, force: true });
    await charter(heir);
    await flock.start(heir);
    const seen = await until(heir, 'to rest', ({ models: [{ isAtRest, accuracy }] }) => isAtRest && accuracy);
    expect([seen.age, seen.startedFrom, seen.certified]).toEqual([last.age, 'certified', undefined]);
    expect(seen.accuracy).toBeGreaterThan(0.8);
  });

  test('trains on from them, and certifies later versions', async () => {
    model = { ...model, generation: 2, spec: withPatience(5000).spec };
    await charter(heir);
    const seen = await until(heir, 'to certify a version', ({ models }) => models[0].certified);
    expect(seen.certified.age).toBeGreaterThan(last.age);
  });

  test('with an empty volume waits for a holder that is down, and starts anew once that is deleted', async () => {
    await flock.stop(heir.name);
    const empty = await flock.hatch('new-1');
    await charter(heir, empty);
    await flock.start(empty, { monotonic: () => 10 * performance.now() });
    const { age, problem } = await until(empty, 'to say why it waits', ({ models }) => models[0].problem);
    expect([age, problem.reason]).toEqual([0, 'VersionNotFound']);
    await charter(empty);
    const seen = await until(empty, 'to train', ({ models }) => models[0].age > 0);
    expect([seen.startedFrom, seen.problem]).toEqual(['scratch', undefined]);
  });
});
