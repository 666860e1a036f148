/** Each way to end a run, against each way for validators to come back. Epochs need a base, and are in resume-pretrained.long.test.ts. */
import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { TrainingModel } from '../../../src/network/membership/index.ts';
import { patient } from '../../time-limits.ts';
import { LOAN_DATA, loans } from '../ml/data/own/loans.ts';
import { hasHistory, previousValidator } from '../releases/sources.ts';
import { digits, eventually, Flock } from './flock.ts';
import { copyLive } from './live-copy.ts';

type Egg = Awaited<ReturnType<Flock['hatch']>>;

const atTarget = (value: string) => ({ target: { value }, stopAtTarget: true });
const EARLY = { earlyStopping: { patience: 200, minDelta: '0.2' } };
const SPECS: Record<string, { learning: object; serving?: object; data?: object }> = {
  target: { learning: atTarget('0.6') },
  latest: { learning: atTarget('0.6'), serving: { version: 'latest' } },
  early: { learning: EARLY },
  'own-target': { learning: atTarget('0.6'), data: LOAN_DATA },
  'own-early': { learning: EARLY, data: LOAN_DATA },
};

const modelsOf = (specs: typeof SPECS, generation = 1): readonly TrainingModel[] =>
  Object.entries(specs).map(([name, spec], at) => ({
    ...digits({
      ...{ serving: { version: 'best' }, versions: { everyAge: 100, minimumVoters: 2 }, ...spec },
      learning: { waitMilliseconds: 200, checkpointSeconds: 3600, ...spec.learning },
    }),
    ...{ name, generation, uid: `b8a7c0de-0000-4000-8000-00000000000${at}` },
  }));

interface Seen {
  readonly name: string;
  readonly age: number;
  readonly accuracy?: number;
  readonly startedFrom?: string;
  readonly problem?: { readonly reason: string };
  readonly isAtRest?: true;
  readonly isResuming?: true;
  readonly certified?: { readonly cid: string; readonly age: number };
  readonly best?: { readonly cid: string };
}

let flock: Flock;
let a: Egg;
let b: Egg;
let ended: readonly Seen[];
let models: readonly TrainingModel[];

const seenOn = async ({ name }: Egg): Promise<readonly Seen[]> => (await flock.status(name)).models;
const withSharedData = () => models.filter(({ spec }) => spec.data.partition !== 'own');
const stateOf = ({ folder }: Egg): string => join(folder, 'state');

async function until(bird: Egg, what: string, holds: (seen: Seen) => unknown): Promise<readonly Seen[]> {
  let seen: readonly Seen[] = [];
  return eventually(`${bird.name} ${what}`, 120, async () => {
    seen = await seenOn(bird);
    return seen.length === models.length && seen.every(holds) ? seen : undefined;
  }).catch((cause: unknown) => {
    throw new Error(JSON.stringify(seen.filter((one) => !holds(one))), { cause });
  });
}

/** Like the operator, it names the newest versions in the charter. */
function charter(birds: readonly Egg[], next = models): Promise<void> {
  models = next.map((model) => {
    const newest = ended.find(({ name }) => name === model.name)?.certified;
    return { ...model, ...(newest && { certified: { version: newest.cid, age: newest.age } }) };
  });
  const holders = [a, b].map(({ member }) => member.peerId);
  const placements = models.map(({ uid }) => ({ model: uid, index: 0, of: 1, holders }));
  const members = birds.map(({ member }) => member);
  return flock.charter(members, models, placements);
}

async function hatch(): Promise<void> {
  flock = await Flock.make();
  [a, b, ended] = [await flock.hatch('flock-0'), await flock.hatch('flock-1'), []];
  for (const [at, { folder }] of [a, b].entries()) await writeFile(join(folder, 'own.csv'), loans(at + 1, 600));
  await charter([a, b], modelsOf(SPECS));
}

/** A vote can outlast the training, so this waits until nothing changes. */
async function untilEnded(): Promise<void> {
  await until(a, 'to have versions', ({ certified }) => certified);
  let last = { text: '', at: 0 };
  await eventually('all runs to end', 180, async () => {
    const seen = [...(await seenOn(a)), ...(await seenOn(b))];
    const text = JSON.stringify(seen.map(({ age, certified, best }) => [age, certified, best]));
    if (text !== last.text) last = { text, at: Date.now() };
    return Date.now() - last.at > patient(10_000) || undefined;
  });
  ended = await seenOn(a);
  await charter([a, b]);
}

async function expectUnchanged(...birds: readonly Egg[]): Promise<void> {
  const versionsIn = ({ name, certified, best }: Seen) => ({ name, newest: certified?.cid, best: best?.cid });
  for (const bird of birds) {
    const seen = await until(bird, 'to rest', ({ isAtRest, accuracy = 0 }) => isAtRest && accuracy > 0.5);
    expect(seen.map(versionsIn)).toEqual(ended.slice(0, models.length).map(versionsIn));
    expect(seen.filter(({ isResuming }) => !isResuming)).toEqual([]);
  }
}

describe('runs that have ended', { timeout: patient(400_000) }, () => {
  beforeAll(async () => {
    await hatch();
    for (const bird of [a, b]) await flock.start(bird);
    await untilEnded();
  }, patient(400_000));
  afterAll(() => flock[Symbol.asyncDispose]());

  test('take no step after a crash while the other validator is away', async () => {
    const copy = join(a.folder, 'crashed');
    copyLive(stateOf(a), copy);
    for (const { name } of [a, b]) await flock.stop(name);
    await rm(stateOf(a), { recursive: true });
    await cp(copy, stateOf(a), { recursive: true });
    await flock.start(a);
    await expectUnchanged(a);
    // A validator that has stopped just below the last version loads that one.
    const agesIn = (seen: readonly Seen[]) => seen.map(({ age, certified }) => Math.max(age, certified!.age));
    expect(agesIn(await seenOn(a))).toEqual(agesIn(ended));
  });

  test('take no step when all start at once', async () => {
    await flock.stop(a.name);
    await Promise.all([a, b].map((bird) => flock.start(bird)));
    await expectUnchanged(a, b);
  });

  test('take no step after the loss of a volume', async () => {
    // Own data count as new without the volume, and give early stopping another patience.
    await charter([a, b], models.slice(0, -1));
    await flock.stop(b.name);
    await rm(stateOf(b), { recursive: true });
    await flock.start(b);
    await expectUnchanged(b, a);
  });

  test('are taken over by a newcomer that has started while all others were away', async () => {
    for (const { name } of [a, b]) await flock.stop(name);
    const newcomer = await flock.hatch('flock-2');
    await charter([a, b, newcomer], withSharedData());
    await flock.start(newcomer);
    const waiting = await until(
      newcomer,
      'to say why it waits',
      ({ problem }) => problem?.reason === 'VersionNotFound',
    );
    expect(waiting.map(({ age }) => age)).toEqual(models.map(() => 0));
    for (const bird of [a, b]) await flock.start(bird);
    await expectUnchanged(newcomer, a, b);
  });

  test('go on with a higher target or other data', async () => {
    const data = { source: { builtin: 'digits' }, classes: 10, scale: '15' };
    const changed = {
      target: { learning: atTarget('0.999') },
      latest: { ...SPECS.latest!, data },
      rounds: { ...SPECS.rounds!, data },
      early: { learning: EARLY, data },
    };
    await flock.stop('flock-2');
    await charter([a, b], modelsOf(changed, 2));
    await until(a, 'to train', ({ name, age }) => age > ended.find((one) => one.name === name)!.age);
  });
});

describe.runIf(hasHistory())('runs that the last release has ended', { timeout: patient(400_000) }, () => {
  test('stay ended through an upgrade', async () => {
    await hatch();
    await using _flock = flock;
    const old = await previousValidator(join(a.folder, 'release'));
    for (const bird of [a, b]) await flock.start(bird, {}, old);
    await untilEnded();
    await flock.stop(a.name);
    await flock.start(a);
    await expectUnchanged(a);
    for (const { name } of [a, b]) await flock.stop(name);
    await flock.start(b);
    await expectUnchanged(b);
  });
});
