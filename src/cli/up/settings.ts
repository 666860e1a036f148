/** The settings of `up` and `down`, from flags and environment variables. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { failed, usageError } from '../../client/errors.ts';
import { isCheckout, namedFile, projectFolder } from '../../client/folders.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { type ClusterKind, clusterKinds } from './cluster-kinds.ts';
import { type ToolOptions, tool } from './run-program.ts';

/** Flags that `up` and `down` share. */
export interface SettingFlags extends ClusterFlags {
  /** False with `--no-manifest`. */
  readonly manifest: string | false;
  /** Name of the cluster and of the Helm release. */
  readonly name: string;
  readonly cluster?: ClusterKind;
  readonly registry?: string;
}

/** The settings as the user gave them. */
export interface RequestedSettings {
  /** The requested kind of cluster. Undefined if `up` should choose. */
  readonly cluster: ClusterKind | undefined;
  readonly name: string;
  /** Path of the manifest, or false for none. */
  readonly manifest: string | false;
  readonly chart: string;
  /** An image that the cluster can pull. Undefined to build one. */
  readonly image: string | undefined;
  /** Where the built image is pushed, such as `registry.example/team`. */
  readonly registry?: string | undefined;
}

/** The settings after a cluster was chosen. */
export interface Settings extends RequestedSettings {
  /** `up` creates and `down` deletes kind and embedded clusters. With `current` they only add and remove objects. */
  readonly cluster: ClusterKind;
}

/** Reads flags and environment: `CLUSTER=current` means `--cluster current`, `IMAGE` is the image to use. */
export function readSettings(flags: SettingFlags, io: Io): RequestedSettings {
  const cluster = flags.cluster ?? fromEnvironment(io.env.CLUSTER);
  if (cluster !== 'current' && (flags.context !== undefined || flags.kubeconfig !== undefined)) {
    throw usageError(
      '--context and --kubeconfig select an existing cluster, but without --cluster current `up` and `down` use their own.',
      'Add --cluster current to use the existing cluster.',
    );
  }
  checkName(flags.name);
  if (cluster === 'kind' && !isCheckout()) {
    throw usageError(
      'Kind clusters can only be created from a checkout of the project, which has the scripts for it.',
      'Leave out --cluster for an embedded cluster, or use an existing one: --cluster current --context NAME',
    );
  }
  return {
    cluster,
    name: flags.name,
    manifest: flags.manifest !== false && namedFile(flags.manifest, io.folder),
    chart: join(projectFolder, 'charts', 'murmuration'),
    image: io.env.IMAGE === undefined || io.env.IMAGE === '' ? undefined : io.env.IMAGE,
    registry: registryOf(flags, cluster, io.env),
  };
}

/** It is never read from the environment: many shells have a REGISTRY for other purposes, and nothing must be pushed there. */
function registryOf({ registry }: SettingFlags, cluster: ClusterKind | undefined, env: Io['env']): string | undefined {
  if (registry === undefined) return undefined;
  if (cluster !== 'current' || env.IMAGE)
    throw usageError(
      'A registry is for an image that is built for a cluster of yours.',
      'Set CLUSTER=current and no IMAGE, or leave the registry out.',
    );
  const name = registry.replace(/^(https?|oci):\/\//, '').replace(/\/$/, '');
  // Without a host, Docker would push to a public registry.
  const [host = '', ...path] = name.split('/');
  const isHost = /^[A-Za-z0-9][-A-Za-z0-9.]*(:\d+)?$/.test(host) && (/[.:]/.test(host) || host === 'localhost');
  if (isHost && path.every((part) => /^[a-z0-9][-a-z0-9._]*$/.test(part))) return name;
  throw usageError(
    `"${registry}" is not the address of a registry.`,
    'Write its host and a path in lower case, without the name of the image: registry.example/team',
  );
}

/** The name of a cluster is also part of file names. */
export function checkName(name: string): void {
  if (/^[a-z0-9]([-a-z0-9]{0,40}[a-z0-9])?$/.test(name)) return;
  throw usageError(`"${name}" is not a valid cluster name.`, 'Use at most 42 lower-case letters, digits and "-".');
}

function fromEnvironment(requested: string | undefined): ClusterKind | undefined {
  if (requested === undefined || requested === '') return undefined;
  const known = clusterKinds.find((kind) => kind === requested);
  if (known !== undefined) return known;
  throw usageError(
    `CLUSTER is "${requested}", which is not a kind of cluster.`,
    `Set it to ${clusterKinds.join(', ')}, or unset it.`,
  );
}

/** Options to run a script of the project, in the project's folder. */
export function toolOptions(io: Io, signal: AbortSignal, say?: (line: string) => void): ToolOptions {
  return { folder: projectFolder, env: io.env, signal, ...(say === undefined ? {} : { say }) };
}

/** Runs one of `tools/*.sh`. */
export function script(name: string, words: readonly string[], options: ToolOptions): Promise<string> {
  const path = join(projectFolder, 'tools', `${name}.sh`);
  if (!existsSync(path)) {
    throw failed(`The script ${path} does not exist.`, 'Run this command in a checkout of the project.');
  }
  return tool([path, ...words], options);
}

/** Path of a program. In a checkout it is downloaded or built if it is not on PATH. */
export async function program(name: 'kind' | 'helm' | 'kubectl', options: ToolOptions): Promise<string> {
  if (isCheckout()) return await script('get', [name], options);
  const path = findProgram(name, options.env);
  if (path !== undefined) return path;
  throw failed(`This needs ${name}, which is not on PATH.`, `Install ${name} and run this again.`);
}

/** Path of a program on PATH, undefined if there is none. */
export function findProgram(name: string, env: Io['env']): string | undefined {
  const folders = (env.PATH ?? '').split(delimiter).filter((folder) => folder !== '');
  return folders.map((folder) => join(folder, name)).find((file) => existsSync(file));
}
