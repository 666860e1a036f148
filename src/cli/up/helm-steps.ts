/**
 * The steps of `up` in a kind cluster or an existing one, where Helm installs the operator. They run in parallel as far
 * as possible.
 */
import { loadKubeConfig, systemNamespace } from '../../client/cluster/find-kubeconfig.ts';
import { failed } from '../../client/errors.ts';
import { bytes } from '../../client/numbers.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { installRelease } from './helm-release.ts';
import type { Applied, ManifestObject } from './manifest.ts';
import { versionOf } from './program-versions.ts';
import { quiet, type ToolOptions, tryTool } from './run-program.ts';
import { program, type Settings, script } from './settings.ts';
import { manifestStep, type Outcome, step } from './shared-steps.ts';
import type { Step } from './show-steps.ts';

const imageTarget = 'murmuration';

interface Cluster {
  readonly flags: ClusterFlags;
  readonly text: string;
  readonly created: boolean;
}

interface Image {
  readonly reference: string;
  readonly text: string;
}

/** Returns the steps in the order in which they are shown, and their outcome. */
export function upSteps(
  settings: Settings,
  flags: ClusterFlags,
  objects: readonly ManifestObject[],
  io: Io,
  signal: AbortSignal,
): { readonly steps: readonly Step[]; readonly outcome: Promise<Outcome> } {
  const docker = Promise.withResolvers<void>();
  const programs = Promise.withResolvers<{ readonly helm: string; readonly kubectl: string }>();
  const cluster = Promise.withResolvers<Cluster>();
  const image = Promise.withResolvers<Image>();
  const release = Promise.withResolvers<'installed' | 'upgraded' | 'unchanged'>();
  const changes = Promise.withResolvers<readonly Applied[]>();
  const needsDocker = settings.cluster === 'kind' || settings.image === undefined;

  const steps: readonly Step[] = [
    step('tools', [docker, programs], io, signal, async (options) => {
      if (needsDocker) await script('docker', ['start'], options);
      docker.resolve();
      const helm = await program('helm', options);
      const kubectl = await program('kubectl', options);
      const kind = settings.cluster === 'kind' ? [await program('kind', options)] : [];
      programs.resolve({ helm, kubectl });
      const versions = await Promise.all([
        ...kind.map((path) => versionOf('kind', path, options)),
        versionOf('helm', helm, options),
        versionOf('kubectl', kubectl, options),
      ]);
      return [`node ${process.versions.node}`, ...versions].join(', ');
    }),
    step('cluster', [cluster], io, signal, async (options, begin) => {
      if (needsDocker) await docker.promise;
      begin();
      const made =
        settings.cluster === 'kind' ? await kindCluster(settings, options) : await existingCluster(flags, io);
      cluster.resolve(made);
      return made.text;
    }),
    step('image', [image], io, signal, async (options, begin) => {
      if (needsDocker) await docker.promise;
      begin();
      const ready = await provideImage(settings, cluster.promise, options);
      image.resolve(ready);
      return ready.text;
    }),
    step('operator', [release], io, signal, async (options, begin) => {
      const [{ helm, kubectl }, reached, { reference }] = await Promise.all([
        programs.promise,
        cluster.promise,
        image.promise,
      ]);
      begin();
      const { kubeconfig, context } = reached.flags;
      options.say?.('waiting until the operator is ready');
      const done = await installRelease(
        {
          helm,
          kubectl,
          kubeconfig,
          context,
          name: settings.name,
          chart: settings.chart,
          values: imageValues(reference),
          lock: settings.cluster === 'kind' ? kubeconfig : undefined,
        },
        options,
      );
      release.resolve(done);
      return `release "${settings.name}" in namespace ${systemNamespace}, ${done}`;
    }),
    manifestStep(objects, changes, io, signal, async () => {
      const [reached] = await Promise.all([cluster.promise, release.promise]);
      return reached.flags;
    }),
  ];
  const outcome = Promise.all([
    cluster.promise,
    programs.promise,
    image.promise,
    release.promise,
    changes.promise,
  ]).then(
    ([reached, { kubectl }, { reference }, done, applied]): Outcome => ({
      cluster: reached.flags,
      kubectl,
      image: reference,
      changes: applied,
      changed: reached.created || done !== 'unchanged' || applied.some((one) => one.change !== 'unchanged'),
    }),
  );
  outcome.catch(() => undefined); // The step reports the failure.
  return { steps, outcome };
}

async function kindCluster(settings: Settings, options: ToolOptions): Promise<Cluster> {
  const created = (await tryTool(['tools/cluster.sh', 'exists', settings.name], quiet(options))).code !== 0;
  const kubeconfig = await script('cluster', ['create', settings.name], options);
  const text = `kind "${settings.name}", 3 nodes${created ? '' : ', unchanged'}`;
  return { flags: { kubeconfig, namespace: 'default' }, text, created };
}

async function existingCluster(flags: ClusterFlags, io: Io): Promise<Cluster> {
  const config = await loadKubeConfig(flags, io);
  const context = config.getCurrentContext();
  const server = config.getCurrentCluster()?.server ?? '';
  return { flags: { ...flags, context }, text: `context "${context}" at ${server}`, created: false };
}

/** Builds the image while the cluster is being created, and then pushes it, or loads it into the nodes of a kind cluster. */
async function provideImage(settings: Settings, cluster: Promise<Cluster>, options: ToolOptions): Promise<Image> {
  const { image, registry } = settings;
  if (image !== undefined) return { reference: image, text: `${image}, pulled by the cluster` };
  // Before the build, which takes minutes.
  const kindName = registry === undefined ? await kindNameOf(settings, cluster) : undefined;
  const tag = await script('image', ['tag'], options);
  await script('image', ['build', imageTarget, tag], options);
  options.say?.(`${tag} is built; waiting for the cluster`);
  await cluster;
  const size = await sizeOf(tag, options);
  if (kindName !== undefined) {
    await script('image', ['load', tag, kindName], options);
    return { reference: tag, text: `${tag}, ${size}, in the nodes of "${kindName}"` };
  }
  const reference = `${registry}/${tag}`;
  await script('image', ['push', tag, reference], options);
  return { reference, text: `${reference}, ${size}, pushed` };
}

/** @throws CommandError if it is no kind cluster, and so cannot get an image without a registry */
async function kindNameOf(settings: Settings, cluster: Promise<Cluster>): Promise<string> {
  if (settings.cluster === 'kind') return settings.name;
  const { context = '' } = (await cluster).flags;
  const name = /^kind-(.+)$/.exec(context)?.[1];
  if (name !== undefined) return name;
  throw failed(
    `The cluster of context "${context}" has no access to an image that is built on this machine.`,
    'Name a registry that it can pull from: make up CLUSTER=current REGISTRY=registry.example/team',
  );
}

async function sizeOf(tag: string, options: ToolOptions): Promise<string> {
  const { result } = await tryTool(['docker', 'image', 'inspect', '--format', '{{.Size}}', tag], quiet(options));
  return bytes(Number(result || Number.NaN));
}

/** Splits `registry/name:tag` into the chart's values image.repository and image.tag. */
export function imageValues(reference: string): Readonly<Record<string, string>> {
  const [, repository = reference, tag = ''] = /^(.*?)(?::([^:/@]+))?$/.exec(reference) ?? [];
  return { 'image.repository': repository, 'image.tag': tag };
}
