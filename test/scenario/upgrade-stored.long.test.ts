/** One cluster of the last release, with a Model of each kind and a sleeping fleet, is upgraded once. Each test then looks at a part of it. */
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { patient } from '../time-limits.ts';
import { hasHistory } from '../unit/releases/sources.ts';
import { condition, eventually, type Home } from './cluster.ts';
import { loansCsv, lossSteps, object } from './losses.ts';
import { type PreviousHome, previousHome } from './upgrade/previous-home.ts';
import * as stored from './upgrade/stored-models.ts';

const { SUSPENDED, VALIDATORS, patchModel } = stored;
const TABLES = [...SUSPENDED, 'orders'];
const SLEEPER = 'owl-0';
const PRINT_COUNT = 'import sys, safetensors.numpy; print(safetensors.numpy.load_file(sys.argv[1])["count"][0])';

let homes: PreviousHome;
let python: string;
const { modelWhere, hasReason, atRest } = lossSteps(() => homes.previous);

function rowsFor(name: string): string {
  if (stored.WITH_OWN_DATA.includes(name)) return resolve(stored.WARD);
  return join(homes.current.folder, name === 'orders' ? 'orders.csv' : 'loans.csv');
}

/** The folder of a version, and its `murmuration.json`. */
async function pull(home: Home, name: string, ...flags: readonly string[]) {
  const folder = join(await mkdtemp(join(home.folder, 'pulled-')), name);
  await home.done('pull', name, '--out', folder, ...flags);
  const { cid, sha256 } = JSON.parse(await readFile(join(folder, 'murmuration.json'), 'utf8')).version;
  return { folder, cid, sha256 };
}

async function answersOf(home: Home, name: string) {
  const { version, predictions } = JSON.parse(
    (await home.done('predict', name, '--file', rowsFor(name), '-o', 'json')).out,
  );
  return { cid: version.cid, predictions: predictions.slice(0, 50) };
}

/** What a Model of a table has, at a time when it does not train. */
const stateOf = (home: Home, name: string) =>
  eventually(`${name} to answer`, 180, async () => {
    const { metadata, status } = await modelWhere(
      name,
      'to serve',
      (one) => condition(one, 'Serving').status === 'True',
    );
    const { heldOut, privacy, version, servedVersion } = status!;
    const answers = await answersOf(home, name);
    expect(answers.cid).toBe(servedVersion!.cid);
    const { cid, sha256 } = await pull(home, name, '--version', 'latest');
    expect(cid).toBe(version!.cid);
    return { uid: metadata.uid, heldOut, privacy, answers, newest: { cid, sha256, age: version!.age } };
  });

async function keysOf({ client }: Home) {
  const { items } = await client.list(ValidatorNode, { namespace: 'default' });
  return Object.fromEntries(
    items.map(({ metadata, status }) => [metadata.name, [status?.peerId, status?.stake?.publicKey]]),
  );
}

/** A fleet in a network of its own, which has trained `loans` and has no pod. @returns the answers of that Model */
async function storeSleepingFleet(home: Home) {
  await home.apply(object('ValidatorFleet', 'owl', { replicas: 1, template: { spec: { network: 'night' } } }));
  await eventually(
    'its validator',
    120,
    async () => condition(await home.find(ValidatorNode, SLEEPER), 'Ready').status === 'True',
  );
  await home.done('train', rowsFor('loans'), '--label', 'outcome', '--network', 'night', '--yes');
  await atRest('loans');
  const answers = await answersOf(home, 'loans');
  await patchModel(home, 'loans', { serving: { scaleToZero: {} } });
  await home.client.patch(
    ValidatorFleet,
    { namespace: 'default', name: 'owl' },
    { spec: { sleep: { afterSeconds: 30 } } },
  );
  return answers;
}

async function fill(home: Home) {
  await writeFile(rowsFor('loans'), loansCsv());
  await stored.createFleet(home);
  const asleep = await storeSleepingFleet(home);
  await stored.storeWrittenModels(home);
  await stored.storeCode(home, python);
  const withdrawn = await stored.storeRolledBackModel(home);
  const tables: Record<string, Awaited<ReturnType<typeof stateOf>>> = {};
  for (const name of TABLES) tables[name] = await stateOf(home, name);
  await eventually('the fleet to sleep', 240, async () => (await home.find(Pod, SLEEPER)) === undefined);
  const gossiped = { overfitting: await pull(home, 'overfitting'), counting: await pull(home, 'counting') };
  return { asleep, withdrawn, tables, gossiped, keys: await keysOf(home), reporting: await pull(home, 'reporting') };
}

describe.runIf(hasHistory())('after an upgrade', () => {
  let before: Awaited<ReturnType<typeof fill>>;

  beforeAll(async () => {
    [homes, python] = [await previousHome(), await numpyPython()];
    before = await fill(homes.previous);
    await homes.upgrade(VALIDATORS);
  }, patient(1_800_000));
  afterAll(() => homes.remove());

  /** Columns that were inferred from rows lose their rare values, which the digest of the validation covers. */
  function lastingDigests(name: string): object {
    const { spec, data, validation } = before.tables[name]!.newest.sha256;
    return { spec, data, ...(stored.WITH_OWN_DATA.includes(name) && { validation }) };
  }

  test.each(TABLES)('the Model %s has its versions, its answers and its held-out rows', async (name) => {
    const { uid, heldOut, answers, newest } = before.tables[name]!;
    const now = await stateOf(homes.current, name);
    expect(now).toMatchObject({ uid, heldOut, answers, newest: { sha256: lastingDigests(name) } });
    // Only this one is not suspended. It goes on from its best weights, until it has a version without rare values.
    if (name !== 'orders') expect(now.newest).toEqual(newest);
  });

  test('no spent step of a privacy budget comes back', async () => {
    const { spentSteps, noiseMultiplier } = before.tables.private!.privacy!;
    const { status } = await modelWhere('private', 'to show its budget', (model) => model.status?.privacy);
    expect(spentSteps).toBeGreaterThan(0);
    expect(status?.privacy?.noiseMultiplier).toBe(noiseMultiplier);
    expect(status?.privacy?.spentSteps).toBeGreaterThanOrEqual(spentSteps!);
  });

  test.each(SUSPENDED)('the Model %s goes on with the same run', async (name) => {
    const { newest, heldOut, privacy } = before.tables[name]!;
    await patchModel(homes.current, name, { suspend: null });
    await modelWhere(name, 'to get a version', ({ status }) => status!.version!.age > newest.age);
    await patchModel(homes.current, name, { suspend: true });
    const model = await hasReason(name, 'Learning', 'Suspended');
    expect((await pull(homes.current, name, '--version', 'latest')).sha256).toMatchObject(lastingDigests(name));
    expect(model.status?.heldOut).toMatchObject(heldOut!);
    expect(condition(model, 'HeldOut').reason).toBe('NeverTrainedOn');
    const all = await Promise.all(VALIDATORS.map((validator) => homes.current.status(validator)));
    const starts = all.map(({ models }) => models.find((one) => one.name === name)?.startedFrom);
    for (const start of starts) expect(start).toBeOneOf(['checkpoint', 'certified']);
    // Their features stay as they are. A validator can vote on a height just above its own age, and then goes on from that version.
    if (stored.WITH_OWN_DATA.includes(name)) expect(starts).toContain('checkpoint');
    if (name === 'private') expect(model.status?.privacy?.spentSteps).toBeGreaterThan(privacy!.spentSteps!);
  });

  test('the version that a rollback has put aside can answer again', async () => {
    await patchModel(homes.current, 'orders', { serving: { version: before.withdrawn } });
    await eventually(
      'its answers',
      120,
      async () => (await answersOf(homes.current, 'orders')).cid === before.withdrawn,
    );
  });

  test('a finished run of code has its weights, its output files and its logs', async () => {
    const { folder, cid } = await pull(homes.current, 'reporting');
    const textOf = (file: string) => readFile(join(folder, file), 'utf8');
    expect(cid).toBe(before.reporting.cid);
    for (const name of VALIDATORS) {
      expect(await textOf(`outputs/${name}/report.txt`)).toBe('counted 3');
      expect(await textOf(`logs/${name}.log`)).toContain('the report is written');
    }
  });

  test.each(['overfitting', 'counting'] as const)('the code %s keeps the best version of its gossip', async (name) => {
    const { cid } = before.gossiped[name];
    const { status } = (await homes.current.find(Model, name))!;
    expect([(await pull(homes.current, name)).cid, status?.bestVersion?.cid]).toEqual([cid, cid]);
    expect(status?.version?.cid === cid).toBe(name === 'counting');
  });

  test('an unfinished run of code goes on in common rounds, and trains each round once', async () => {
    await writeFile(stored.allowedRounds(homes.current), String(stored.ROUNDS));
    await hasReason('counting', 'Learning', 'RoundsCompleted');
    const { folder } = await pull(homes.current, 'counting');
    const count = execFileSync(python, ['-c', PRINT_COUNT, join(folder, 'model.safetensors')]);
    expect(Number(count)).toBeCloseTo(stored.ROUNDS, 1);
  });

  test('a sleeping fleet wakes, and its version gives the same answers', async () => {
    await answersOf(homes.current, 'loans');
    await atRest('loans');
    // It has trained on meanwhile, as `orders` has.
    await patchModel(homes.current, 'loans', { serving: { version: before.asleep.cid } });
    const answers = await eventually('the earlier version to answer', 120, async () => {
      const now = await answersOf(homes.current, 'loans');
      return now.cid === before.asleep.cid && now;
    });
    expect(answers).toEqual(before.asleep);
  });

  test('all validators have their keys', async () => {
    expect(Object.values(before.keys).flat()).toEqual(Array(6).fill(expect.any(String)));
    expect(await keysOf(homes.current)).toEqual(before.keys);
  });
});
