/** What the scenarios of lost volumes share. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { kubeconfigOf } from '../../src/client/cluster/find-kubeconfig.ts';
import { seeded } from '../../src/lib/base/index.ts';
import { PersistentVolumeClaim, Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { condition, eventually, type Home } from './cluster.ts';

const namespace = 'default';
const PROGRAM = join(import.meta.dirname, '..', '..', 'src', 'cli', 'main.ts');

export const object = (kind: string, name: string, spec: object): string =>
  JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind, metadata: { name }, spec });

export function loansCsv(): string {
  const random = seeded(1);
  const rows = Array.from({ length: 600 }, () => {
    const [income, debt, noise] = [random(), random(), random()];
    return `${income.toFixed(3)},${debt.toFixed(3)},${income - debt + (noise - 0.5) / 2 > 0 ? 'repaid' : 'late'}`;
  });
  return ['income,debt,outcome', ...rows].join('\n');
}

/** The command at the end of a message. */
export const commandIn = (message: string): string => /: ((?:murmur|kubectl) [^\n]+)$/.exec(message)![1]!;

export const adviceOf = (model: Model, type: string): string => commandIn(condition(model, type).message);

/** @param home is asked at each step, since the cluster is made later. So is `more`, for the environment of commands */
export function lossSteps(home: () => Home, more: () => object = () => ({})) {
  /** Runs a line in a shell, in the folder with the data files. @throws if it fails */
  async function shell(line: string): Promise<string> {
    const { env, folder } = home();
    const script = `murmur() { "${process.execPath}" "${PROGRAM}" "$@"; }; ${line}`;
    const { stdout, stderr } = await promisify(execFile)('sh', ['-c', script], {
      cwd: folder,
      env: { ...env, KUBECONFIG: kubeconfigOf('murmuration', env), ...more() },
      timeout: patient(180_000),
    });
    return stdout + stderr;
  }

  const modelWhere = (name: string, what: string, holds: (model: Model) => unknown): Promise<Model> =>
    eventually(`${name} ${what}`, 120, async () => {
      const model = await home().find(Model, name);
      if (model === undefined || !holds(model)) throw new Error(JSON.stringify(model?.status));
      return model;
    });

  const hasReason = (name: string, type: string, reason: string): Promise<Model> =>
    modelWhere(name, `to have ${type}: ${reason}`, (model) => condition(model, type).reason === reason);

  /** A Model that has stopped training, and serves its best version from volumes that have all of its chunks. */
  const atRest = (name: string): Promise<Model> =>
    modelWhere(
      name,
      'to be at rest',
      (model) =>
        ['Ready', 'Serving', 'Replicated'].every((type) => condition(model, type).status === 'True') &&
        ['EarlyStopped', 'TargetReached', 'EpochsCompleted'].includes(condition(model, 'Learning').reason) &&
        model.status?.servedVersion !== undefined,
    );

  async function loseVolumes(names: readonly string[]): Promise<void> {
    const { client } = home();
    for (const name of names) await client.delete(PersistentVolumeClaim, { namespace, name: `${name}-data` });
    await Promise.all(names.map((name) => client.delete(Pod, { namespace, name }, { gracePeriodSeconds: 0 })));
  }

  return { shell, modelWhere, hasReason, atRest, loseVolumes };
}
