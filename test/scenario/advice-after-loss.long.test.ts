/** After a loss, Models with a gate, a backup, own data or a privacy budget need other advice than those of lost-volumes.long.test.ts. */
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { withValue } from '../../src/api/index.ts';
import type { Finding } from '../../src/cli/doctor/finding.ts';
import { Model, ModelShard } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { CAN_RUN_SEAWEEDFS, type SeaweedFs, startSeaweedFs } from '../unit/ml/downloads/seaweedfs.ts';
import { condition, eventually, Home } from './cluster.ts';
import { adviceOf, commandIn, loansCsv, lossSteps, object } from './losses.ts';

const OWN_FILES = { 'tern-0': 'ward-a.csv', 'tern-1': 'ward-b.csv' };
const VALIDATORS = Object.keys(OWN_FILES);
const BACKUP_URL = 's3://lake/models/loans';

const DIGITS = { source: { builtin: 'digits' }, classes: 10, scale: '16' };
const BRIEFLY = { pace: 'adaptive', earlyStopping: { patience: 200, minDelta: '0.05' } };
const AT_TARGET = { pace: 'adaptive', target: { value: '0.85' }, stopAtTarget: true };
const SMALL = { versions: { everyAge: 100 }, shards: { count: 1, replicas: 2 } };
const WARDS = { partition: 'own', label: 'outcome', split: { testRows: 30 } };
const SCHEMA = { columns: [{ name: 'age', offset: '50', factor: '0.06' }], classes: ['home', 'admitted'] };

const SPECS = {
  // Each validator holds half of its chunks, and nobody holds a second copy.
  gated: {
    ...{ ...SMALL, data: DIGITS, learning: BRIEFLY },
    shards: { count: 2, replicas: 1, chunkBytes: 4096 },
    serving: { gate: { promotion: 'Manual' } },
  },
  resumed: { ...SMALL, data: DIGITS, learning: AT_TARGET },
  wards: { ...SMALL, data: { ...WARDS, schema: SCHEMA }, learning: BRIEFLY },
  private: {
    ...SMALL,
    data: { ...WARDS, source: { configMap: { name: 'public' } } },
    learning: { waitMilliseconds: 10, privacy: { epsilon: '8', steps: 400, samplingRate: '0.2' } },
  },
};

let home: Home;
let s3: SeaweedFs;
const { shell, modelWhere, hasReason, atRest, loseVolumes } = lossSteps(() => home);

const patch = (name: string, spec: object): Promise<string> =>
  shell(`kubectl patch mdl ${name} --type merge -p '${JSON.stringify({ spec })}'`);

/** Waits until Replicated says that a version is lost, with these words. */
const advising = (name: string, words: string): Promise<Model> =>
  modelWhere(name, `to advise ${words}`, (model) => {
    const { reason, message } = condition(model, 'Replicated');
    return reason === 'VersionLost' && message.includes(words);
  });

async function lossesOfDoctor(): Promise<readonly Finding[]> {
  const { findings } = JSON.parse((await home.murmur('doctor', '-o', 'json')).out) as { findings: readonly Finding[] };
  return findings.filter(({ message }) => message.includes('VersionLost'));
}

describe.runIf(CAN_RUN_SEAWEEDFS)('the advice after a loss', { timeout: patient(600_000) }, () => {
  beforeAll(async () => {
    s3 = await startSeaweedFs();
    home = await Home.make();
    const grant = { url: 's3://lake/models', write: true, endpoint: s3.endpoint, secretRef: { name: 'lake' } };
    const fleet = { replicas: VALIDATORS.length, template: { spec: { grants: [grant] } } };
    const manifest = join(home.folder, 'fleet.yaml');
    await writeFile(manifest, object('ValidatorFleet', 'tern', fleet));
    await writeFile(join(home.folder, 'loans.csv'), loansCsv());
    await writeFile(join(home.folder, 'ask.csv'), 'income,debt\n0.9,0.1\n');
    for (const file of Object.values(OWN_FILES))
      await copyFile(join('samples/own-data', file), join(home.folder, file));
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);

    const secret = { kind: 'Secret', metadata: { name: 'lake' }, stringData: s3.keys };
    const rows = await readFile('samples/own-data/ward-c.csv', 'utf8');
    const configMap = { kind: 'ConfigMap', metadata: { name: 'public' }, data: { 'data.csv': rows } };
    for (const one of [secret, configMap]) await home.apply(JSON.stringify({ apiVersion: 'v1', ...one }));
    for (const [name, spec] of Object.entries(SPECS)) await home.apply(object('Model', name, spec));
    for (const [node, file] of Object.entries(OWN_FILES))
      for (const name of ['wards', 'private']) await shell(`murmur own-data ${name} ${file} --validator ${node}`);
    await shell('murmur train loans.csv --label outcome');
    await patch('loans', { backup: { url: BACKUP_URL } });
    for (const name of ['gated', 'resumed', 'wards', 'loans']) await atRest(name);
    await modelWhere('private', 'to have spent its budget', (model) => {
      return condition(model, 'Learning').reason === 'PrivacyBudgetSpent' && model.status?.servedVersion;
    });
  }, patient(600_000));

  afterAll(async () => {
    await home.remove();
    await s3.stop();
  });

  test.each(['loans', 'resumed'])('begins with metrics for all versions of %s, which has stopped', async (name) => {
    await modelWhere(name, 'to have all metrics', ({ status }) => status?.versions?.every(({ metrics }) => metrics));
  });

  test('promotes the held-back version when chunks of the served one are lost', async () => {
    await patch('gated', { data: { scale: '15' } });
    await hasReason('gated', 'Promoted', 'PromotionRequired');
    const { status } = await atRest('gated');
    const shard = await home.find(ModelShard, 'gated-0');
    await loseVolumes(shard!.status!.holders!.map(({ node }) => node));
    await shell(adviceOf(await advising('gated', 'although the gate holds it back'), 'Replicated'));
    expect((await atRest('gated')).status?.servedVersion?.age).toBeGreaterThanOrEqual(status!.heldBack!.age);
    await shell('murmur pull gated');
  });

  describe('of all volumes', () => {
    let saved: NonNullable<NonNullable<Model['status']>['servedVersion']>;

    beforeAll(async () => {
      await shell('kubectl delete mdl gated');
      saved = (await atRest('loans')).status!.servedVersion!;
      await modelWhere('loans', 'to be saved', (model) =>
        condition(model, 'BackedUp').message.includes(`Version ${saved.age} is saved`),
      );
      await patch('resumed', { learning: { resumeFrom: `${(await atRest('resumed')).status!.servedVersion!.age}` } });
      await loseVolumes(VALIDATORS);
    }, patient(600_000));

    test('deletes a Model whose privacy budget is spent', async () => {
      await shell(adviceOf(await advising('private', 'The privacy budget is spent'), 'Replicated'));
      expect(await home.find(Model, 'private')).toBeUndefined();
    });

    test('is given by murmur doctor too, and removes learning.resumeFrom', async () => {
      await advising('resumed', 'learning.resumeFrom');
      const { level, message, fix } = (await lossesOfDoctor()).find((one) => one.message.startsWith('Model resumed'))!;
      expect(level).toBe('error');
      expect(await shell(commandIn(fix!))).toContain('Model resumed');
      await shell(commandIn(message));
      await atRest('resumed');
    });

    test('sends one validator after the other its own file', async () => {
      for (const [node, file] of Object.entries(OWN_FILES))
        await shell(adviceOf(await advising('wards', `--validator ${node}`), 'Replicated').replace('FILE', file));
      await atRest('wards');
    });

    test('restores the backup', async () => {
      const lost = await advising('loans', 'follow condition BackedUp');
      const [describing] = condition(lost, 'Replicated').message.split('\n');
      await hasReason('loans', 'BackedUp', 'BackupExists');
      const described = await shell(commandIn(describing!));
      const [, url, sha256] = /architecture\.from: \{url: "(.*?)", sha256: "(.*?)"\}/.exec(described)!;
      const leftOut = /Leave out (.*?)(\. |$)/m.exec(described)?.[1]?.split(', ') ?? [];
      const spec = leftOut.reduce(
        (rest, path) => withValue(rest, path, undefined),
        withValue(lost.spec, 'architecture.from', { url, sha256 }),
      );
      await shell('kubectl delete mdl loans');
      await home.apply(object('Model', 'loans', spec));
      await shell(adviceOf(await hasReason('loans', 'Ready', 'DataUnreachable'), 'Ready'));
      const restored = await atRest('loans');
      expect(url).toContain(`${BACKUP_URL}/${saved.age}-`);
      expect(restored.spec.architecture.from).toEqual({ url, sha256 });
      expect(await shell('murmur predict loans --file ask.csv')).toContain('repaid');
      await hasReason('loans', 'BackedUp', 'Reconciled');
    });

    test('leaves no loss for murmur doctor to find', async () => {
      await eventually('doctor to find no loss', 60, async () => (await lossesOfDoctor()).length === 0);
    });
  });
});
