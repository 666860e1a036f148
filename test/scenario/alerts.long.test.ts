/** Gives the metrics of a real operator to the chart's alerts, and follows the advice for each fault. Each test goes on from the one before. */
import { execFileSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Node } from '../../src/lib/kube/index.ts';
import { Model, ModelShard, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { findPrometheus, promtool } from '../unit/lib/metrics/prometheus-programs.ts';
import { alerts } from '../unit/lib/metrics/queries.ts';
import { condition, eventually, Home } from './cluster.ts';
import { adviceOf, commandIn, loansCsv, lossSteps, object } from './losses.ts';

const programs = await findPrometheus();
if ('why' in programs) test.skip(`the alerts of a real fleet (no promtool: ${programs.why})`);

const MONITORING = resolve('charts/murmuration/monitoring');
const namespace = 'default';
const kubectl = execFileSync('tools/get.sh', ['kubectl'], { encoding: 'utf8' }).trim();
let home: Home;
let machine: string;
const { shell, hasReason, atRest, loseVolumes } = lossSteps(
  () => home,
  () => ({ PATH: `${dirname(kubectl)}:${process.env.PATH}` }),
);

async function metrics(): Promise<readonly string[]> {
  const text = await shell(
    'kubectl get --raw /api/v1/namespaces/murmuration-system/pods/murmuration-operator:8080/proxy/metrics',
  );
  return text.split('\n').filter((line) => line.includes(`namespace="${namespace}"`));
}

/** Waits until a test of promtool passes, in which the present metrics stay as they are for 40 minutes. */
const untilRules = (what: string, checks: object) =>
  eventually(what, 120, async () => {
    const series = (await metrics()).map((line) => ({
      series: line.slice(0, line.lastIndexOf(' ')),
      values: `${line.split(' ').at(-1)}x40`,
    }));
    const file = join(home.folder, 'rules.test.json');
    const tests = [{ interval: '1m', input_series: series, ...checks }];
    await writeFile(file, JSON.stringify({ rule_files: [`${MONITORING}/alerts.yaml`], tests }));
    const { status, output } = await promtool('folder' in programs ? programs.folder : '', ['test', 'rules', file]);
    if (status !== 0) throw new Error(output);
    return true;
  });

function untilFiring(names: readonly string[], severity = '.*'): Promise<unknown> {
  const expr = `group by (alertname) (ALERTS{alertstate="firing",namespace="${namespace}",severity=~"${severity}"})`;
  const samples = names.map((name) => ({ labels: `{alertname="Murmuration${name}"}`, value: 1 }));
  return untilRules(`the alerts [${names}]`, { promql_expr_test: [{ expr, eval_time: '40m', exp_samples: samples }] });
}

const shardWith = (name: string, reason: string) =>
  eventually(`shard ${name} to be ${reason}`, 60, async () => {
    const ready = condition(await home.find(ModelShard, name), 'Ready');
    return ready.reason === reason && ready.message;
  });
const changeFleet = (spec: object) => home.client.patch(ValidatorFleet, { namespace, name: 'tern' }, { spec });

describe.runIf('folder' in programs)('a fleet with a trained Model', () => {
  beforeAll(async () => {
    home = await Home.make();
    const manifest = join(home.folder, 'fleet.yaml');
    await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 1 }));
    await writeFile(join(home.folder, 'loans.csv'), loansCsv());
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    await shell('murmur train loans.csv --label outcome --yes');
    machine = (await home.client.list(Node)).items[0]!.metadata.name;
  });
  afterAll(() => home.remove());

  test('has lost nothing if nobody matches the selector of an added shard, whose advice helps', async () => {
    const spec = {
      modelRef: { name: 'loans' },
      index: 0,
      of: 1,
      replicas: 1,
      placement: { nodeSelector: { disk: 'ssd' } },
    };
    await home.apply(object('ModelShard', 'extra', spec));
    await home.apply(
      object('ModelShard', 'archive', { ...spec, versionCid: (await atRest('loans')).status?.version?.cid }),
    );
    const message = await shardWith('archive', 'UnderReplicated');
    expect(message).toContain('spec.placement.nodeSelector');
    await untilFiring(['ShardUnderReplicated']);
    await shell(commandIn(message).replace('NODE', machine));
    await shardWith('archive', 'Reconciled');
    await shardWith('extra', 'Reconciled');

    await home.apply(object('ModelShard', 'extra', { ...spec, replicas: 2 }));
    expect(await shardWith('extra', 'UnderReplicated')).toContain('lower spec.replicas of ModelShard extra');
    await home.apply(object('ModelShard', 'extra', spec));
    await untilFiring([]);
  });

  test('stays on the dashboard while it sleeps, and shows no lost quorum', async () => {
    await home.client.patch(Model, { namespace, name: 'loans' }, { spec: { serving: { scaleToZero: {} } } });
    await changeFleet({ sleep: { afterSeconds: 10 } });
    await shardWith('archive', 'ScaledToZero');
    const { status } = await hasReason('loans', 'Serving', 'Asleep');
    await untilFiring([]);
    const listed = /label_values\((\w+)/.exec(await readFile(`${MONITORING}/dashboards/model.json`, 'utf8'))![1];
    const labels = 'namespace="default",network="default",model="loans"';
    const lines = await metrics();
    expect(lines).toContain(`${listed}{${labels},phase="Asleep",reason="Asleep"} 1`);
    expect(lines).toContain(`murmuration_model_updates{${labels}} ${status?.updates}`);
    expect(lines.join()).not.toContain('murmuration_model_quorum_bool');
  });

  test('cannot wake on a cordoned node, for which alert, status and doctor give the same cause', async () => {
    await shell(`kubectl cordon ${machine}`);
    await changeFleet({ sleep: null });
    const alertname = 'MurmurationModelBlocked';
    const alert = {
      exp_labels: { namespace, network: 'default', model: 'loans', severity: 'warning' },
      exp_annotations: {
        ...alerts.find((one) => one.alert === alertname)?.annotations,
        summary: 'Model default/loans cannot train or answer as its spec says.',
        description: 'murmur status shows the fix. Its state is Blocked: Unschedulable.',
      },
    };
    await eventually('the Model to be blocked', 120, async () => (await metrics()).join().includes('phase="Blocked"'));
    await untilRules(alertname, { alert_rule_test: [{ eval_time: '40m', alertname, exp_alerts: [alert] }] });
    await untilFiring(['QuorumLost', 'ShardLost'], 'critical');
    for (const command of ['status', 'doctor']) expect((await home.murmur(command)).out).toContain('uncordon');
    await shell(
      commandIn(condition(await home.find(ValidatorNode, 'tern-0'), 'Ready').message).replace('NODE', machine),
    );
    await atRest('loans');
    await untilFiring([]);
  });

  test('raises critical alerts when its only volume is lost, until the advice is followed', async () => {
    await loseVolumes(['tern-0']);
    await hasReason('loans', 'Serving', 'VersionLost');
    expect(await shardWith('archive', 'VersionLost')).toContain('delete this ModelShard');
    await untilFiring(['ShardLost', 'VersionLost'], 'critical');
    await shell('kubectl delete ms archive extra');
    await untilFiring(['VersionLost'], 'critical');
    await shell(adviceOf(await hasReason('loans', 'Serving', 'VersionLost'), 'Serving'));
    await untilFiring([]);
  });

  test('has no series of that Model once it is deleted', async () => {
    await home.client.delete(Model, { namespace, name: 'loans' });
    await expect.poll(async () => (await metrics()).filter((line) => line.includes('="loans'))).toEqual([]);
  });
});
