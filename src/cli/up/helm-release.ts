/** Installs and removes the operator with Helm. */
import { z } from 'zod';
import { systemNamespace } from '../../client/cluster/find-kubeconfig.ts';
import { failed } from '../../client/errors.ts';
import { quiet, type ToolOptions, tool, tryTool } from './run-program.ts';
import { underLock } from './under-lock.ts';

/** The chart to install, its values, and the cluster. */
export interface Release {
  /** Path of the helm program. */
  readonly helm: string;
  readonly kubectl: string;
  readonly kubeconfig: string | undefined;
  readonly context: string | undefined;
  readonly name: string;
  /** Folder of the chart. */
  readonly chart: string;
  /** Values to set: dotted path -> text. */
  readonly values: Readonly<Record<string, string>>;
  /**
   * File that is locked while helm runs, for clusters that only this machine uses. Undefined if helm may run on other
   * machines too.
   */
  readonly lock: string | undefined;
}

/** Identifies a release. */
export type ReleaseRef = Pick<Release, 'helm' | 'kubeconfig' | 'context' | 'name'>;

const rendered = z.looseObject({
  manifest: z.string(),
  info: z.looseObject({ status: z.string(), last_deployed: z.string().optional() }),
});

/**
 * Installs or upgrades the release and waits until the operator is ready. Does nothing if it is up to date.
 * @returns what was done
 */
export async function installRelease(
  release: Release,
  options: ToolOptions,
): Promise<'installed' | 'upgraded' | 'unchanged'> {
  const present = await installedRelease(release, options);
  if (present?.status === 'deployed' && present.manifest === (await wantedManifest(release, options))) {
    return 'unchanged';
  }
  if (present?.status.startsWith('pending-') === true) await clearPending(release, present, options);
  await tool(
    [...locked(release), ...upgrade(release), '--create-namespace', '--wait', '--timeout', '5m'],
    options,
  ).catch((error: unknown) => {
    throw failed(
      `The Helm release ${release.name} could not be installed in namespace ${systemNamespace}.`,
      `Check why the operator is not ready: kubectl -n ${systemNamespace} describe pods`,
      error,
    );
  });
  return present === undefined ? 'installed' : 'upgraded';
}

/** Removes the release. @returns whether it existed */
export async function removeRelease(release: ReleaseRef, options: ToolOptions): Promise<boolean> {
  if ((await installedRelease(release, options)) === undefined) return false;
  await tool([release.helm, 'uninstall', ...target(release), release.name, '--wait', '--timeout', '2m'], options);
  return true;
}

interface InstalledRelease {
  /** Helm's status: deployed, failed, pending-install, ... */
  readonly status: string;
  /** Time of the last change, RFC 3339. */
  readonly at: string;
  /** Its objects as YAML. */
  readonly manifest: string;
}

/** The installed release, undefined if there is none. */
async function installedRelease(release: ReleaseRef, options: ToolOptions): Promise<InstalledRelease | undefined> {
  const status = await tryTool(
    [release.helm, 'status', ...target(release), release.name, '-o', 'json'],
    quiet(options),
  );
  if (status.code !== 0) {
    if (status.stderr.some((line) => line.includes('not found'))) return undefined;
    throw failed(`helm could not read the release ${release.name}: ${status.stderr.slice(-3).join(' ')}`);
  }
  const { manifest, info } = rendered.parse(JSON.parse(status.result));
  return { status: info.status, at: info.last_deployed ?? 'an unknown time', manifest: manifest.trim() };
}

/**
 * A killed helm leaves the release in a pending state, in which every later helm refuses to change it. Deletes the pending
 * record if no other helm can be running. The installed objects stay, and the next install adopts them.
 */
async function clearPending(release: Release, { status, at }: InstalledRelease, options: ToolOptions): Promise<void> {
  const records = `owner=helm,name=${release.name},status in (pending-install,pending-upgrade,pending-rollback)`;
  const namespace = ['--namespace', systemNamespace];
  if (release.lock === undefined) {
    throw failed(
      `The Helm release ${release.name} has been ${status} since ${at}: another helm is still running, or was killed.`,
      `Wait until it has finished. If no helm is running any more: kubectl ${namespace.join(' ')} delete secret -l '${records}'`,
    );
  }
  options.say?.(`an earlier helm was killed (${status} since ${at}); cleaning up`);
  const { kubeconfig, context } = release;
  const reach = [...flag('--kubeconfig', kubeconfig), ...flag('--context', context)];
  await tool([...locked(release), release.kubectl, 'delete', 'secret', ...namespace, ...reach, '-l', records], options);
}

const locked = ({ lock }: Release): readonly string[] => (lock === undefined ? [] : underLock(lock));

const flag = (name: string, value: string | undefined): readonly string[] => (value === undefined ? [] : [name, value]);

/** The objects that an upgrade would deploy, rendered by helm with the server's version and capabilities. */
async function wantedManifest(release: Release, options: ToolOptions): Promise<string | undefined> {
  const dry = await tryTool([...upgrade(release), '--dry-run=server', '-o', 'json'], quiet(options));
  // If the chart does not render, the real upgrade reports the error.
  return dry.code === 0 ? rendered.parse(JSON.parse(dry.result)).manifest.trim() : undefined;
}

/** The `helm upgrade` command, used for the real upgrade and for the dry run. */
const upgrade = (release: Release): readonly string[] => [
  release.helm,
  'upgrade',
  '--install',
  ...target(release),
  release.name,
  release.chart,
  ...sets(release),
];

function target({ kubeconfig, context }: Pick<Release, 'kubeconfig' | 'context'>): readonly string[] {
  return ['--namespace', systemNamespace, ...flag('--kubeconfig', kubeconfig), ...flag('--kube-context', context)];
}

function sets({ values }: Pick<Release, 'values'>): readonly string[] {
  return Object.entries(values).flatMap(([path, value]) => ['--set-string', `${path}=${value}`]);
}
