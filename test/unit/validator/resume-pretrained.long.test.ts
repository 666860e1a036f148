/** `learning.resumeFrom` and restarts for Models on a pretrained base. */
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { TrainingSpec } from '../../../src/api/index.ts';
import { specSha256Of } from '../../../src/ml/learning/index.ts';
import { decodeManifest } from '../../../src/network/chunks/index.ts';
import { ticketsCsv, tinyModel } from '../ml/learning/head/tickets.ts';
import { jsonLines, loraSpec, modelFolder, TEXTS } from '../ml/learning/lora/engines.ts';
import { digits, eventually, Flock } from './flock.ts';
import { baseOf, pinOf } from './pretrained/stage.ts';

const NAMES = ['flock-0', 'flock-1'];
/** Hardly moves the weights, so that their loss shows where a run has begun. */
const IDLE_RATE = '0.000000001';

type Status = Awaited<ReturnType<Flock['status']>>;

/**
 * Starts two validators with a base and data files, and pins the base as the operator would.
 * @returns a function that changes the spec
 */
async function startFleet(flock: Flock, baseFolder: string, files: Record<string, Buffer>, spec: TrainingSpec) {
  const birds = await Promise.all(NAMES.map((name) => flock.hatch(name)));
  for (const { folder } of birds) {
    await cp(baseFolder, path.join(folder, 'mounts/claim/models'), { recursive: true });
    await mkdir(path.join(folder, 'mounts/claim/data'));
    for (const [name, rows] of Object.entries(files))
      await writeFile(path.join(folder, 'mounts/claim/data', name), rows);
  }
  const members = birds.map(({ member }) => member);
  const model = { ...digits(), spec };
  const placements = [{ model: model.uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }];
  await flock.charter(members, [model], placements);
  await Promise.all(birds.map((bird) => flock.start(bird)));
  const pin = await pinOf(flock, 'flock-0');
  await flock.charter(members, [{ ...model, pin }], placements);
  const base = await baseOf(flock, 'flock-0');
  await flock.charter(members, [{ ...model, pin, base }], placements);
  let { generation } = model;
  return (changed: TrainingSpec) =>
    flock.charter(members, [{ ...model, pin, base, spec: changed, generation: ++generation }], placements);
}

type Check = (status: Status) => boolean;

/** Waits until the status of the Model is as wanted on all validators, and returns that of each. */
const everywhere = (flock: Flock, what: string, holds: (status: Status) => boolean | Promise<boolean>) =>
  eventually(what, 90, async (): Promise<Status[] | undefined> => {
    const all = await Promise.all(NAMES.map(async (name) => (await flock.status(name)).models[0]));
    const results = await Promise.all(all.map((status) => status !== undefined && holds(status)));
    return results.every(Boolean) ? all : undefined;
  });

/** Whether a version was trained with this spec. Its age does not tell, since the run before goes on for a moment. */
async function isOfSpec(flock: Flock, cid: string, spec: TrainingSpec): Promise<boolean> {
  const response = await fetch(`${flock.birds.get('flock-0')?.running.blocksUrl}/ipfs/${cid}?format=raw`);
  const bytes = await response.bytes();
  const manifest = response.ok ? decodeManifest(bytes) : undefined;
  return manifest?.v === 2 && manifest.sha256.spec === specSha256Of(spec);
}

/** Waits until the best version is of this spec, and both it and the weights in training are measured. */
const measured = (flock: Flock, what: string, spec: TrainingSpec, holds: Check = () => true) =>
  everywhere(flock, what, (status) => {
    const isMeasured = status.best?.metrics !== undefined && status.metrics !== undefined;
    return isMeasured && holds(status) && isOfSpec(flock, status.best.cid, spec);
  });

test('a head goes on from an earlier version, also if the data now have another class', async () => {
  const specOf = (file: string, learning: object = {}, version = 'best'): TrainingSpec =>
    digits({
      architecture: { pretrained: { claim: { claimName: 'models' } } },
      data: { source: { claim: { claimName: 'data', path: file } }, text: ['text'] },
      learning: { waitMilliseconds: 50, ...learning },
      // The best version must not be deleted before the charter that pins it has arrived.
      versions: { everyAge: 100, minimumVoters: 2, keep: 100 },
      serving: { version },
    }).spec;
  const rows = String(ticketsCsv(300));
  const swapped = rows.replaceAll(/,(animal|bank)$/gm, (_, topic) => (topic === 'bank' ? ',animal' : ',bank'));
  // The new class comes first in the alphabet, so all others move.
  const airlines = Array.from({ length: 15 }, (_, row) => `\nthe plane ${row},airline`).join('');
  const files = {
    'good.csv': Buffer.from(rows),
    'swapped.csv': Buffer.from(swapped),
    'more.csv': Buffer.from(rows + airlines),
  };
  await using flock = await Flock.make();
  const apply = await startFleet(flock, tinyModel('bert'), files, specOf('good.csv'));
  const isAccurate: Check = ({ best }) => best.metrics.accuracy > 0.9;
  const [first] = await measured(flock, 'a good version', specOf('good.csv'), isAccurate);
  const good = first.best.cid;
  // Each run has its own batch size, so that the digest of the spec tells them apart.
  const spoiling = specOf('swapped.csv', { batchSize: 9 }, good);
  await apply(spoiling);
  await measured(flock, 'a version that has learned the swapped classes', spoiling, isAccurate);

  for (const [file, batchSize] of Object.entries({ 'good.csv': 10, 'more.csv': 11 })) {
    const optimizer = { name: 'sgd', learningRate: IDLE_RATE };
    const resuming = specOf(file, { batchSize, optimizer, resumeFrom: good }, good);
    await apply(resuming);
    for (const { metrics, best } of await measured(flock, `a version of ${file}`, resuming)) {
      expect(metrics.accuracy).toBeGreaterThan(0.8);
      expect(best.metrics.accuracy).toBeGreaterThan(0.8);
    }
  }
});

test('an adapter goes on from an earlier version with all its epochs, unless that has another rank', async () => {
  const specOf = (learningRate: string, learning: object, version = 'best'): TrainingSpec => ({
    ...loraSpec({
      data: { split: { testRows: 8, validationRows: 8 } },
      learning: { waitMilliseconds: 20, batchSize: 2, optimizer: { learningRate, schedule: 'linear' }, ...learning },
      versions: { everyAge: 50, minimumVoters: 2 },
    }),
    serving: { version },
  });
  await using flock = await Flock.make();
  const files = { 'rows.jsonl': jsonLines(TEXTS) };
  const first = specOf('0.01', { epochs: 2 });
  const apply = await startFleet(flock, modelFolder('llama'), files, first);
  const hasEnded: Check = (status) => status.hasEnded === true;
  const [{ best: good, certified, age: steps }] = await measured(flock, 'the first run', first, hasEnded);

  await apply(specOf('1', { epochs: 4 }, good.cid));
  const [spoiled] = await everywhere(
    flock,
    'other weights',
    (status) =>
      hasEnded(status) &&
      status.certified.age > certified.age &&
      Math.abs(status.metrics?.loss - good.metrics.loss) > 0.005,
  );

  const resuming = specOf(IDLE_RATE, { epochs: 2, resumeFrom: good.cid }, good.cid);
  await apply(resuming);
  for (const { age, metrics, best } of await measured(flock, 'the run from the good version', resuming, hasEnded)) {
    expect(age).toBeGreaterThanOrEqual(spoiled.certified.age + steps);
    expect(metrics.loss).toBeCloseTo(good.metrics.loss, 3);
    expect(best.metrics.loss).toBeCloseTo(good.metrics.loss, 3);
  }

  const pretrained = {
    ...resuming.architecture.pretrained!,
    lora: { ...resuming.architecture.pretrained!.lora!, rank: 2 },
  };
  await apply({ ...resuming, architecture: { pretrained } });
  const [{ problem }] = await everywhere(flock, 'the problem', (status) => status.problem?.reason !== undefined);
  expect(problem).toMatchObject({
    reason: 'ArchitectureInvalid',
    message: expect.stringContaining('the version of learning.resumeFrom does not fit'),
  });
});

test('epochs stay ended after a restart while the other validator is away, and after the loss of a volume', async () => {
  const spec = loraSpec({
    data: { split: { testRows: 8, validationRows: 8 } },
    learning: { waitMilliseconds: 20, batchSize: 2, epochs: 2 },
    versions: { everyAge: 50, minimumVoters: 2 },
  });
  await using flock = await Flock.make();
  await startFleet(flock, modelFolder('llama'), { 'rows.jsonl': jsonLines(TEXTS) }, spec);
  const ends = async () =>
    (await everywhere(flock, 'the end', ({ hasEnded }) => hasEnded)).map(({ age, certified }) => [age, certified.cid]);
  const before = await ends();
  const [first, second] = NAMES.map((name) => flock.birds.get(name)!);
  for (const name of NAMES) await flock.stop(name);
  await flock.start(first!);
  await eventually('the end on the first', 90, async () => (await flock.status(first!.name)).models[0]?.hasEnded);
  await rm(path.join(second!.folder, 'state'), { recursive: true });
  await flock.start(second!);
  expect(await ends()).toEqual(before);
});
