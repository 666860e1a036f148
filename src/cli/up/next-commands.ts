/** The commands that `up` suggests when the fleet is running. Pure. */
import { dirname, relative } from 'node:path';
import { PORTS } from '../../api/index.ts';
import { DEFAULT_NAME } from '../../client/cluster/find-kubeconfig.ts';
import { given } from '../../client/repeated-flags.ts';
import type { ClusterFlags } from '../flags.ts';
import type { FleetState, ModelLine } from '../fleet/state.ts';
import type { Io } from '../io.ts';
import { table } from '../render/table.ts';
import type { ClusterKind } from './cluster-kinds.ts';
import type { RequestedSettings } from './settings.ts';

/** What the suggested commands depend on. */
export interface NextOptions {
  readonly reach: ClusterFlags;
  readonly cluster: ClusterKind;
  /** Name of the cluster. */
  readonly name: string;
  /** Path of kubectl, undefined if it is not installed. */
  readonly kubectl: string | undefined;
  readonly namespace: string;
  readonly state: FleetState;
  readonly env: Io['env'];
  /** In a checkout the command is ./murmur; elsewhere it is on PATH. */
  readonly isCheckout: boolean;
}

type Row = readonly [command: string, meaning: string];

/** Commands to copy, each with a description. */
export function nextText(options: NextOptions): readonly string[] {
  const { reach, name, namespace, state, env, isCheckout } = options;
  const kubectl = kubectlOf(options);
  const murmur = murmurCommand(isCheckout, env);
  const where = namespace === 'default' ? '' : ` -n ${namespace}`;
  // murmur finds a cluster with the default name by itself.
  const others = [...(kubectl === undefined ? [] : ['kubectl']), ...(name === DEFAULT_NAME ? [] : ['murmur'])];
  const own = reach.context === undefined && reach.kubeconfig !== undefined && env.KUBECONFIG !== reach.kubeconfig;
  const pod = state.validators.find((line) => line.podName !== undefined)?.podName;
  // The first model of each kind.
  const uses = [...Map.groupBy(state.models.map(useOf), ([, meaning]) => meaning).values()].flatMap((rows) =>
    rows.slice(0, 1),
  );
  const rows: readonly (Row | false)[] = [
    own &&
      others.length > 0 && [
        `export KUBECONFIG=${fromHome(reach.kubeconfig ?? '', env.HOME)}`,
        `let ${others.join(' and ')} find this cluster`,
      ],
    kubectl !== undefined && [`${kubectl} get vn,mdl,ms${where}`, 'list validators, models and shards'],
    [`${murmur} top${where}`, state.verdict === 'serving' ? 'watch the validators' : 'watch the validators'],
    ...uses.map(([words, meaning]): Row => [`${murmur} ${words}${where}`, meaning]),
    kubectl !== undefined &&
      pod !== undefined && [
        `${kubectl} get --raw /api/v1/namespaces/${namespace}/pods/${pod}:${PORTS.http}/proxy/metrics`,
        'metrics in Prometheus format',
      ],
    [downCommand(options, murmur), 'remove everything'],
  ];
  return commandsText(rows.filter((row) => row !== false));
}

/** How the user runs this program. A package installed in a folder is run with npx, which sets `npm_command`. */
export const murmurCommand = (isCheckout: boolean, env: Io['env']): string =>
  isCheckout ? './murmur' : env.npm_command === 'exec' ? 'npx murmur' : 'murmur';

export function commandsText(rows: readonly Row[]): readonly string[] {
  return [
    'Next:',
    ...table(
      [
        { head: '', cell: (row) => `  ${row[0]}` },
        { head: '', cell: (row) => row[1] },
      ],
      rows,
    ).slice(1),
  ];
}

function useOf({ name, task, builtinData, pretrained, code }: ModelLine): Row {
  if (code !== undefined) return [`pull ${name}`, 'download the weights'];
  if (task === 'generation') return [`chat ${name}`, 'chat with the model'];
  const isImage = pretrained?.modality === 'image';
  if (task === 'embedding')
    return isImage
      ? [`embed ${name} --file IMAGE`, 'embed an image']
      : [`embed ${name} 'Hello, world'`, 'embed a text'];
  if (pretrained !== undefined) {
    return isImage
      ? [`predict ${name} --file IMAGE`, 'use the model on an image']
      : [`predict ${name} --text 'Hello, world'`, 'use the model on a text'];
  }
  return builtinData === 'digits'
    ? [`predict ${name} --file samples/seven.json`, 'use the model']
    : [`predict ${name} --file FILE`, 'use the model on rows like those of its data'];
}

/** How to continue or remove an `up` that was interrupted. The commands repeat the flags that select the cluster. */
export function resumeText(
  requested: ClusterFlags & Pick<RequestedSettings, 'cluster' | 'name' | 'manifest' | 'registry'>,
  folder: string,
): string {
  const { cluster, name, manifest, kubeconfig, context, namespace } = requested;
  const same = [
    ...given('--cluster', cluster),
    ...given('--name', name === DEFAULT_NAME ? undefined : name),
    ...given('--kubeconfig', kubeconfig),
    ...given('--context', context),
    ...given('--namespace', namespace),
  ];
  const files = manifest === false ? ['--no-manifest'] : given('--manifest', relative(folder, manifest));
  const again = ['murmur up', ...files, ...same, ...given('--registry', requested.registry)].join(' ');
  const down = ['murmur down', ...(cluster === 'current' && manifest !== false ? files : []), ...same].join(' ');
  return `Continue with: ${again}. Remove it with: ${down}`;
}

/** `kubectl` if it is on PATH, else its path. */
function kubectlOf({ kubectl, env }: NextOptions): string | undefined {
  if (kubectl === undefined) return undefined;
  return (env.PATH ?? '').split(':').includes(dirname(kubectl)) ? 'kubectl' : kubectl;
}

function downCommand({ cluster, name, reach, isCheckout }: NextOptions, murmur: string): string {
  if (cluster === 'current') return `${murmur} down --cluster current --context ${reach.context}`;
  if (name !== DEFAULT_NAME) return `${murmur} down --name ${name}`;
  return isCheckout ? 'make down' : `${murmur} down`;
}

/** Shortens the home folder to `~`. */
function fromHome(path: string, home: string | undefined): string {
  return home !== undefined && home !== '' && path.startsWith(`${home}/`) ? `~${path.slice(home.length)}` : path;
}
