/** Converts a container of a pod spec to the command that runs on this machine. */
import { join } from 'node:path';
import type { Container, Mount } from '../../pod.ts';
import { insideUrl } from '../in-pod/pod-parameters.ts';
import type { ApiAccess, Program } from '../options.ts';
import { accountPath } from '../volumes/volumes.ts';
import { type Paths, pathsOf } from './container-paths.ts';
import { environmentOf, expand, type Setting } from './environment.ts';
import type { Command } from './process.ts';

export interface CommandSetting extends Setting {
  readonly program: Program;
  readonly api: ApiAccess;
  /** Variables of the machine, from `machineEnv`. */
  readonly machine: Readonly<Record<string, string>>;
  /** Folder that the container is started in. */
  readonly root: string;
  readonly mounts: readonly Mount[];
  readonly network: { readonly folder: string; readonly ports: 'own' | 'mapped' };
  /** Folder of Node's compile cache. */
  readonly compiled: string;
}

const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
const insideModule = new URL(`../in-pod/main.${extension}`, import.meta.url);

/** @throws MissingConfig */
export function commandOf(container: Container, setting: CommandSetting): Command {
  const { program, root, mounts } = setting;
  const paths = pathsOf([...mounts.map(({ mountPath }) => mountPath), '/tmp']);
  const env = envOf(container, setting, paths);
  const words = (texts: readonly string[]): readonly string[] => texts.map((text) => paths.inText(expand(text, env)));
  const { command = [], args = [], workingDir } = container;
  const [first, ...rest] = words(command);
  const start =
    first === undefined || first === program.name ? [...startOf(container, setting), ...rest] : [first, ...rest];
  const folder = workingDir === undefined || workingDir === '' ? root : join(root, paths.relative(workingDir));
  return { command: [...start, ...words(args)], env, folder };
}

/** The command of a probe, with the container's folder and environment. */
export function probeCommand(command: readonly string[], container: Container, setting: CommandSetting): Command {
  const { program, root, mounts } = setting;
  const paths = pathsOf([...mounts.map(({ mountPath }) => mountPath), '/tmp']);
  const [first = '', ...rest] = command.map(paths.inText);
  const start = first === program.name ? program.command : [first];
  return { command: [...start, ...rest], env: envOf(container, setting, paths), folder: root };
}

/** The program, preloaded with the module that connects it to the pod network. */
function startOf(container: Container, { program, pod, podIp, network }: CommandSetting): readonly string[] {
  const [node, ...entry] = program.command;
  const inside = insideUrl(insideModule, {
    address: podIp,
    namespace: pod.metadata.namespace ?? '',
    container: container.name,
    network: network.folder,
    ports: network.ports,
  });
  return [node, '--import', inside, ...entry];
}

function envOf(container: Container, setting: CommandSetting, paths: Paths): Record<string, string> {
  const { machine, program, api, pod, root, compiled } = setting;
  const temporary = join(root, 'tmp');
  const base: Record<string, string> = {
    ...machine,
    HOME: temporary,
    TMPDIR: temporary,
    NODE_COMPILE_CACHE: compiled,
    ...program.env,
    HOSTNAME: pod.spec.hostname ?? pod.metadata.name,
    KUBERNETES_SERVICE_HOST: api.host,
    KUBERNETES_SERVICE_PORT: String(api.port),
    KUBERNETES_SERVICE_PORT_HTTPS: String(api.port),
    SERVICE_ACCOUNT_FOLDER: paths.relative(accountPath),
  };
  const env = environmentOf(container, setting, base);
  // Only values from the pod spec have paths inside the container.
  return Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, value === base[name] ? value : paths.inText(value)]),
  );
}
