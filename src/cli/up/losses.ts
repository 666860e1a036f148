/** What `down` would destroy that cannot be made again, and the question about it. */
import {
  isTrained,
  KINDS,
  LABELS,
  type Model,
  type Network,
  PRIVACY_LEDGER,
  type ValidatorNode,
} from '../../api/index.ts';
import { clientKind, listedKinds } from '../../client/cluster/list.ts';
import { reasonOf, usageError } from '../../client/errors.ts';
import { type AnyKind, ConfigMap } from '../../lib/kube/index.ts';
import { confirm, type Io } from '../io.ts';

/** Lists the objects of a kind that would be deleted. */
export type Doomed = (kind: AnyKind) => Promise<readonly unknown[]>;

const MAX_SHOWN = 10;

/** One line for each loss. */
export async function lossesOf(doomed: Doomed): Promise<readonly string[]> {
  const list = async <T>(kind: AnyKind) => (await doomed(kind)) as readonly T[];
  const [networks, nodes, models, maps] = await Promise.all([
    list<Network>(clientKind(KINDS.Network)),
    list<ValidatorNode>(listedKinds.nodes),
    list<Model>(listedKinds.models),
    list<ConfigMap>(ConfigMap),
  ]);
  const keptOf = ({ metadata: { labels, namespace } }: ConfigMap): readonly string[] => {
    const name = labels?.[LABELS.keptModel];
    const exists = models.some(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
    return name === undefined || exists ? [] : [`the versions of the deleted Model ${nameOf({ name, namespace })}`];
  };
  return [
    ...networks
      .filter(({ spec, status }) => spec.approved?.length || status?.agreement)
      .map(
        ({ metadata }) =>
          `your part in the joint network ${nameOf(metadata)}, whose other owners may need your keys for a quorum`,
      ),
    ...nodes
      .filter(({ status }) => (status?.stake?.deposit?.state ?? 'Withdrawn') !== 'Withdrawn')
      .map(({ metadata }) => `the stake key of ${nameOf(metadata)}, which has a deposit`),
    ...maps
      .filter(({ metadata }) => metadata.name === PRIVACY_LEDGER)
      .map(
        ({ metadata }) =>
          `the record of the privacy budget that the rows of namespace ${metadata.namespace} have spent`,
      ),
    ...models
      .filter((model) => isTrained(model.spec) && !isDemonstration(model))
      .map(({ metadata }) => `the Model ${nameOf(metadata)}, with all that it has learned`),
    ...maps.flatMap(keptOf),
  ];
}

const nameOf = ({ name, namespace = 'default' }: { name: string; namespace?: string | undefined }): string =>
  namespace === 'default' ? name : `${namespace}/${name}`;

/** The Model of the default manifest, which is trained again in a minute. */
const isDemonstration = ({ metadata, spec }: Model): boolean =>
  metadata.name === 'digits' && spec.data?.source.builtin === 'digits' && spec.data.partition !== 'own';

/** For a cluster that cannot be read, and so may have anything. */
export const unknownLosses = (error: unknown): readonly string[] => [
  `all keys and models of the cluster, which could not be listed: ${reasonOf(error)}`,
];

/** @throws CommandError unless there is no loss, or the user agrees */
export async function confirmLosses(losses: readonly string[], io: Io): Promise<void> {
  if (losses.length === 0) return;
  const more = losses.length > MAX_SHOWN ? [`and ${losses.length - MAX_SHOWN} more`] : [];
  const text = ['This would destroy for good:', ...losses.slice(0, MAX_SHOWN), ...more].join('\n  ');
  if (io.openPrompt === undefined)
    throw usageError(
      `${text}\nNothing was removed.`,
      'Save a model with `murmur pull`. To remove it all, add --yes, or run: make down YES=1',
    );
  await confirm(`${text}\nType yes to remove it all.`, 'Nothing was removed.', io);
}
