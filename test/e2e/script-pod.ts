import { readFile } from 'node:fs/promises';
import type { Cluster } from './cluster.ts';

interface ScriptPod {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** A file of this folder. */
  readonly script: string;
  /** The pod whose image runs the script. */
  readonly imageOf: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Starts a pod with a script, for at most 20 minutes. Returns a function that reads the lines of JSON that it has printed. */
export async function startScript<Line>(
  cluster: Cluster,
  { name, labels, script, imageOf, env }: ScriptPod,
): Promise<() => Promise<readonly Line[]>> {
  const container = {
    name: 'script',
    image: (await cluster.get('pod', imageOf))?.spec.containers[0].image as string,
    imagePullPolicy: 'IfNotPresent',
    command: ['node', '--input-type=module', '-e', await readFile(new URL(script, import.meta.url), 'utf8')],
    env: Object.entries(env).map(([variable, value]) => ({ name: variable, value })),
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const spec = {
    restartPolicy: 'Never',
    activeDeadlineSeconds: 1200,
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [container],
  };
  await cluster.kubectl('delete', 'pod', name, '--ignore-not-found', '--wait');
  await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name, labels }, spec }));
  return async () =>
    (await cluster.kubectl('logs', name))
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as Line);
}
