/** What users see of Models whose training has ended. test/unit/validator/finished.long.test.ts has more ways to end and to come back. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { specOf } from '../../src/api/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { condition, eventually, Home } from './cluster.ts';
import { commandIn, loansCsv, lossSteps, object } from './losses.ts';

const DIGITS = {
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
  shards: { count: 1, replicas: 1 },
  learning: { pace: 'adaptive', target: { value: '0.999' }, stopAtTarget: true },
};

let home: Home;
const { shell, modelWhere, hasReason, atRest } = lossSteps(() => home);

const patch = (what: string, spec: object): Promise<string> =>
  shell(`kubectl patch ${what} --type merge -p '${JSON.stringify({ spec })}'`);

/** Waits until a validator says that it has found the target reached, and has had no update since its start. */
const hasResumedAtTarget = (name: string): Promise<unknown> =>
  eventually(`${name} to rest again`, 120, async () => {
    expect((await home.status(name)).models).toMatchObject([{ isAtTarget: true, isResuming: true }]);
    return condition(await home.find(ValidatorNode, name), 'Learning').reason === 'TargetReached';
  });

describe('a Model', { timeout: patient(400_000) }, () => {
  beforeAll(async () => {
    home = await Home.make();
    const manifest = join(home.folder, 'fleet.yaml');
    await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 2, template: { spec: {} } }));
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  }, patient(400_000));
  afterAll(() => home.remove());

  test('says that its served version will not reach the target, and stops at a lower one', async () => {
    await home.apply(object('Model', 'digits', DIGITS));
    await modelWhere('digits', 'to advise another target', (model) =>
      condition(model, 'Converged').message.endsWith('change learning.target.value.'),
    );
    await patch('mdl digits', { learning: { target: { value: '0.9' } } });
    await hasReason('digits', 'Converged', 'TargetReached');
    expect(Number((await atRest('digits')).status?.servedMetrics?.accuracy)).toBeGreaterThanOrEqual(0.9);
  });

  test('stays stopped through a restart while the other validator is away, and through a rollout', async () => {
    const { updates, servedVersion } = (await atRest('digits')).status!;
    await patch('vn tern-1', { paused: true });
    await shell('kubectl delete pod tern-1 tern-0');
    await hasReason('digits', 'Ready', 'QuorumLost');
    await hasResumedAtTarget('tern-0');
    await patch('vn tern-1', { paused: false });
    const before = (await home.find(ValidatorFleet, 'tern'))!.status!.currentVersion;
    await patch('vf tern', { template: { spec: { resources: { limits: { memory: '900Mi' } } } } });
    await eventually('the rollout to end', 240, async () => {
      return (await home.find(ValidatorFleet, 'tern'))?.status?.currentVersion !== before;
    });
    for (const name of ['tern-0', 'tern-1']) await hasResumedAtTarget(name);
    expect((await atRest('digits')).status).toMatchObject({ updates, servedVersion: { cid: servedVersion!.cid } });
  });

  test('says that training has stopped soon after murmur train does', async () => {
    await writeFile(join(home.folder, 'loans.csv'), loansCsv());
    await shell('murmur train loans.csv --label outcome');
    await eventually('the condition', 10, async () => {
      return condition(await home.find(Model, 'loans'), 'Learning').reason === 'EarlyStopped';
    });
  });

  test('refuses a new export while its pinned version is not stored, with advice that works', async () => {
    const file = join(home.folder, 'loans.csv');
    await writeFile(file, `${loansCsv()}\n0.9,0.1,repaid`);
    await patch('mdl loans', { serving: { version: '7' } });
    await hasReason('loans', 'Serving', 'VersionNotFound');
    const { err } = await home.murmur('train', file);
    expect(err).toContain('serving.version of the Model loans is 7, but this version is not stored.');
    await shell(commandIn(err.trim()));
    expect((await home.done('train', file)).err).toContain('no longer improves');
    const { servedVersion } = (await atRest('loans')).status!;
    expect(await shell('kubectl get mdl loans')).toContain(servedVersion!.short);
  });

  test('trains on after an early stop, as its condition advises', async () => {
    const stopped = await atRest('loans');
    expect(condition(stopped, 'Learning').message).toContain('set learning.earlyStopping.enabled to false');
    await patch('mdl loans', { learning: { earlyStopping: { enabled: false } } });
    // More than a run that merely began again would train before it stops.
    const beyond = stopped.status!.updates! + 2 * specOf(stopped).learning.earlyStopping!.patience;
    const going = await modelWhere('loans', 'to train on', ({ status }) => (status?.updates ?? 0) > beyond);
    expect(condition(going, 'Learning').status).toBe('True');
  });
});
