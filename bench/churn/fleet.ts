import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { API_VERSION } from '../../src/api/index.ts';
import { ownImage } from '../../src/cli/cluster/own-image.ts';
import { operatorPod } from '../../src/cli/up/operator-pod.ts';
import type { Random } from '../../src/lib/base/index.ts';
import { keyOf, Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { condition, eventually, type Home } from '../../test/scenario/cluster.ts';
import { SUBJECTS } from '../../test/scenario/life/gated/subjects.ts';
import { preloadFlag, probeFlags } from '../memory-probe.ts';
import { IMAGE_FLAGS } from '../process.ts';

const VALIDATORS = ['flock-0', 'flock-1'] as const;
const PREDICTIONS = 10;
const { table } = SUBJECTS;

/** Makes a validator keep the files of a deleted Model for a minute, as on a full volume, since the usual day is longer than the run. */
const SHORT_DAY = `if (process.getBuiltinModule('node:worker_threads').isMainThread) {
  const { Leftovers } = await import(${JSON.stringify(import.meta.resolve('../../src/validator/volume/leftovers.ts'))});
  const { sweep } = Leftovers.prototype;
  Leftovers.prototype.sweep = function (uids) { return sweep.call(this, uids, true); };
}`;

/** Starts an embedded cluster whose operator and validators answer memory probes. */
export async function startFleet(home: Home): Promise<void> {
  const flags = [...probeFlags(home.folder), process.env.BENCH_PROFILE ?? ''].join(' ');
  const env = [{ name: 'NODE_OPTIONS', value: [...IMAGE_FLAGS, flags, preloadFlag(SHORT_DAY)].join(' ') }];
  const template = { spec: { podTemplate: { spec: { containers: [{ name: 'validator', env }] } } } };
  const spec = { replicas: VALIDATORS.length, template };
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(
    manifest,
    JSON.stringify({ apiVersion: API_VERSION, kind: 'ValidatorFleet', metadata: { name: 'flock' }, spec }),
  );
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);

  const operator = operatorPod(ownImage());
  for (const one of operator.spec?.containers[0]?.env ?? [])
    if (one.name === 'NODE_OPTIONS') Object.assign(one, { value: `${one.value} ${flags}` });
  const find = () => home.client.find(Pod, keyOf(operator));
  await home.client.delete(Pod, keyOf(operator));
  await eventually('the operator to stop', 60, async () => (await find()) === undefined);
  await home.client.create(Pod, operator);
  await eventually('the operator to be ready', 120, async () => condition(await find(), 'Ready').status === 'True');
}

async function predict(home: Home, model: string): Promise<void> {
  const { path, body } = table.request(model);
  for (const name of VALIDATORS) {
    // Pods of the embedded cluster have addresses of loopback.
    const { status } = await home.client.get(Pod, { namespace: 'default', name });
    for (let sent = 0; sent < PREDICTIONS; sent++) {
      const request = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
      const response = await fetch(`http://${status?.podIP}:8080${path}`, request);
      const text = await response.text();
      if (!response.ok) throw new Error(`${name} answered ${response.status} for ${model}: ${text}`);
    }
  }
}

/** Trains a new Model on two exports, rolls it back and deletes it. It has to answer after each change. */
export async function liveOnce(home: Home, name: string, random: Random): Promise<void> {
  const file = join(home.folder, 'export.csv');
  // A gate would hold back a second export that happens to be worse.
  for (const flags of [[...table.flags, '--no-gate'], []]) {
    await writeFile(file, table.exportOf('good', random));
    await home.done('train', file, '--name', name, '--timeout', '5m', ...flags);
    await predict(home, name);
  }
  await home.done('rollback', name);
  await predict(home, name);
  await home.client.delete(Model, { namespace: 'default', name });
  await eventually(`the validators to drop ${name}`, 120, async () => {
    const statuses = await Promise.all(VALIDATORS.map((pod) => home.status(pod)));
    return statuses.every(({ models }) => models.length === 0);
  });
}
