/** A fleet and its servers give their GPUs back, and get them again for a new export and for requests. */
import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Cluster, command, eventually } from '../e2e/cluster.ts';
import { loansCsv, object } from '../scenario/losses.ts';

const NAMESPACE = 'sleep';

/** It runs in the pod that stays, and asks the Service. */
const requests = (count: number): string => `
  const ask = () => fetch('http://loans-serving:8080/v1/models/loans:predict', { method: 'POST', body: '{"instances": [[0.9, 0.1]]}' });
  Promise.all(Array.from({ length: ${count} }, ask)).then((answers) => console.log(String(answers.filter(({ ok }) => ok).length)));`;

export async function sleepAndWake(whole: Cluster, kubeconfig: string): Promise<void> {
  const cluster = whole.in(NAMESPACE);
  await cluster.ensureNamespace();
  const sleeper = (name: string, role: string): string =>
    object('ValidatorFleet', name, {
      sleep: { afterSeconds: 15 },
      template: { spec: { role, resources: { gpu: { count: 1 } } } },
    });
  const door = object('ValidatorFleet', 'door', { template: { spec: { role: 'server' } } });
  for (const fleet of [sleeper('flock', 'validator'), sleeper('web', 'server'), door]) await cluster.apply(fleet);
  const requestedGpus = async (): Promise<number> =>
    (await cluster.list('pod')).filter(({ spec }) => spec.containers[0].resources.limits['nvidia.com/gpu']).length;
  const untilNoGpu = () => eventually('no pod to request a GPU', 240, async () => (await requestedGpus()) === 0);
  const servedAge = async (): Promise<number> => (await cluster.get('mdl', 'loans'))?.status.servedVersion.age;

  const folder = await mkdtemp(join(tmpdir(), 'murmuration-sleep-'));
  const file = join(folder, 'loans.csv');
  const train = () =>
    command(process.execPath, [
      'src/cli/main.ts',
      'train',
      file,
      '--yes',
      '--network=default',
      `--namespace=${NAMESPACE}`,
      `--kubeconfig=${kubeconfig}`,
    ]);
  try {
    await writeFile(file, loansCsv());
    await train();
    const serving = { scaleToZero: {}, validatorSelector: { 'murmuration.dev/fleet': 'web' } };
    await cluster.kubectl('patch', 'mdl', 'loans', '--type=merge', '-p', JSON.stringify({ spec: { serving } }));
    await untilNoGpu();
    const before = await servedAge();
    await appendFile(file, '\n0.95,0.05,repaid');
    await train();
    assert.ok((await servedAge()) > before, 'the new export has given no new version');
  } finally {
    await rm(folder, { recursive: true });
  }
  for (const count of [1, 50]) {
    await untilNoGpu();
    const answered = await cluster.kubectl('exec', 'door-0', '--', 'node', '-e', requests(count));
    assert.equal(Number(answered), count, 'not all requests were answered');
    assert.equal(await requestedGpus(), 1, 'the requests have woken the validator too');
  }
  await cluster.kubectl('delete', 'mdl,vf', '--all', '--timeout=120s');
}
