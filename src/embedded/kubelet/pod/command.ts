/** Converts a container of a pod spec to the command that runs on the host. */
import { join } from 'node:path';
import type { Container, VolumeMount } from '../../pod.ts';
import { preloadUrl } from '../in-pod/pod-parameters.ts';
import type { ApiAccess, Program } from '../options.ts';
import { SERVICE_ACCOUNT_PATH } from '../volumes/volumes.ts';
import { normalizePath, type Paths, pathsOf } from './container-paths.ts';
import { type EnvContext, environmentOf, expand } from './environment.ts';
import type { Command } from './process.ts';

export interface CommandContext extends EnvContext {
  readonly program: Program;
  readonly api: ApiAccess;
  /** Environment variables of the host, from `inheritedEnv`. */
  readonly hostEnv: Readonly<Record<string, string>>;
  /** Environment variables for a program of the user, from `userEnv`. */
  readonly userEnv: Readonly<Record<string, string>>;
  /** Folder that the container is started in. */
  readonly root: string;
  readonly mounts: readonly VolumeMount[];
  readonly network: { readonly folder: string; readonly ports: 'own' | 'mapped' };
  /** Folder of Node's compile cache. */
  readonly compileCache: string;
}

const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
const preloadModule = new URL(`../in-pod/main.${extension}`, import.meta.url);

/** @throws MissingConfigError */
export function commandOf(container: Container, context: CommandContext): Command {
  const { program, root } = context;
  const paths = pathsIn(container, context);
  const env = envOf(container, context, paths);
  const expandAll = (texts: readonly string[]): readonly string[] =>
    texts.map((text) => paths.inText(expand(text, env)));
  const { command = [], args = [], workingDir } = container;
  const [first, ...rest] = expandAll(command);
  const start =
    first === undefined || first === program.name ? [...startOf(container, context), ...rest] : [first, ...rest];
  const folder = workingDir === undefined || workingDir === '' ? root : join(root, paths.relative(workingDir));
  return { command: [...start, ...expandAll(args)], env, folder };
}

/** The command of a probe, with the container's folder and environment. */
export function probeCommand(command: readonly string[], container: Container, context: CommandContext): Command {
  const { program, root } = context;
  const paths = pathsIn(container, context);
  const [first = '', ...rest] = command.map(paths.inText);
  const start = first === program.name ? program.command : [first];
  return { command: [...start, ...rest], env: envOf(container, context, paths), folder: root };
}

/** Whether the container starts a program of the user, through the launcher of the cluster's program. */
export function runsUserProgram({ command = [], args = [] }: Container, { name, launcher }: Program): boolean {
  const words = [...command, ...args];
  return launcher !== undefined && [name, ...launcher].every((word, at) => words[at] === word);
}

function pathsIn(container: Container, { program, root, mounts }: CommandContext): Paths {
  const mounted = mounts.map(({ mountPath }) => mountPath);
  // The user's interpreter and data may be in the machine's /tmp, and the program may change its working directory.
  if (runsUserProgram(container, program))
    return pathsOf(
      mounted.filter((path) => normalizePath(path) !== '/tmp'),
      root,
    );
  return pathsOf([...mounted, '/tmp'], (container.workingDir ?? '') === '' ? undefined : root);
}

/** The program, preloaded with the module that connects it to the pod network. */
function startOf(container: Container, { program, pod, podIp, network }: CommandContext): readonly string[] {
  const [node, ...entry] = program.command;
  const preload = preloadUrl(preloadModule, {
    address: podIp,
    namespace: pod.metadata.namespace ?? '',
    container: container.name,
    network: network.folder,
    ports: network.ports,
  });
  return [node, '--import', preload, ...entry];
}

function envOf(container: Container, context: CommandContext, paths: Paths): Record<string, string> {
  const { hostEnv, userEnv, program, api, pod, root, compileCache } = context;
  const temporary = join(root, 'tmp');
  const isOfUser = runsUserProgram(container, program);
  const base: Record<string, string> = {
    ...hostEnv,
    HOME: temporary,
    NODE_COMPILE_CACHE: program.env?.NODE_COMPILE_CACHE ?? compileCache,
    // The settings of the image are for Node. That of malloc would slow down the user's program.
    ...(isOfUser ? userEnv : { TMPDIR: temporary, ...program.env }),
    HOSTNAME: pod.spec.hostname ?? pod.metadata.name,
    KUBERNETES_SERVICE_HOST: api.host,
    KUBERNETES_SERVICE_PORT: String(api.port),
    KUBERNETES_SERVICE_PORT_HTTPS: String(api.port),
    SERVICE_ACCOUNT_FOLDER: paths.relative(SERVICE_ACCOUNT_PATH),
  };
  const env = environmentOf(container, context, base);
  // A spec names /tmp as the home because images have no other that is writable. The user's packages and caches are in the real one.
  if (isOfUser && env.HOME === '/tmp') env.HOME = userEnv.HOME ?? temporary;
  // Only values from the pod spec have paths inside the container.
  return Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, value === base[name] ? value : paths.inText(value)]),
  );
}
