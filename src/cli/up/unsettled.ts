/** Finds what still changes although the conditions of a manifest's objects look ready. */
import {
  findCondition,
  isTrue,
  LABELS,
  type Model,
  REASONS,
  type ValidatorFleet,
  type ValidatorNode,
} from '../../api/index.ts';
import { type Connection, unlessForbidden } from '../../client/cluster/connection.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { count, plural } from '../../client/numbers.ts';
import { Pod } from '../../lib/kube/index.ts';
import { isPodReady } from '../pod/ready.ts';
import { isObserved, type ServingWatch, servingText } from '../versions/serving-watch.ts';
import type { ObjectNames } from './not-ready.ts';

export interface Wanted extends ObjectNames {
  /** The image of the operator that was just installed. */
  readonly image?: string | undefined;
}

/** One phrase for each fleet that is being updated, or whose status does not show yet that it will be. Pure. */
export const rolloutsOf = ({ fleets }: Listed, wanted: Wanted): readonly string[] =>
  fleets.flatMap((fleet) =>
    wanted.fleets.includes(fleet.metadata.name) ? (rolloutOf(fleet, wanted.image) ?? []) : [],
  );

function rolloutOf(fleet: ValidatorFleet, image: string | undefined): string | undefined {
  const { metadata, spec, status } = fleet;
  if (!isObserved(fleet)) return `the operator has not seen the change of fleet ${metadata.name} yet`;
  // A new default image changes no generation. The chart may put another registry in front of the name.
  const name = image?.split('/').at(-1);
  if (name !== undefined && status?.defaultImage?.includes(name) === false)
    return `the new operator has not seen fleet ${metadata.name} yet`;
  // An update that somebody has paused does not go on by waiting.
  if (findCondition(fleet, 'Converged')?.reason !== REASONS.InProgress) return undefined;
  return `fleet ${metadata.name} has ${count(status?.updatedReplicas ?? 0)} of ${plural(spec.replicas, 'validator')} updated`;
}

/** One phrase for each Model whose served version has not reached all validators. */
export const unservedOf = ({ models }: Listed, wanted: Wanted, watch: ServingWatch): readonly string[] =>
  models.filter((model) => wanted.models.includes(model.metadata.name) && !watch.hasArrived(model)).map(unservedText);

/** Until a version is served, the validators that the status counts are those that answer with their weights in training. */
const unservedText = (model: Model): string =>
  model.status?.servedVersion === undefined
    ? `validators are loading a version of model ${model.metadata.name}`
    : `model ${model.metadata.name} is served by ${servingText(model)}`;

/** One phrase for each validator whose pod is not ready. After a restart of the cluster or the operator, its status still says that it is. */
export async function unreadyPodsOf(
  { client, namespace }: Connection,
  { nodes }: Listed,
  wanted: Wanted,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const isWanted = ({ metadata }: ValidatorNode): boolean =>
    wanted.nodes.includes(metadata.name) || wanted.fleets.includes(metadata.labels?.[LABELS.fleet] ?? '');
  // If the manifest names no validator, this waits for all whose status says Ready: until their pods are ready, or that status is corrected.
  const namesNone = wanted.nodes.length + wanted.fleets.length === 0;
  const running = nodes.filter(
    (node) => (namesNone ? isTrue(node, 'Ready') : isWanted(node)) && node.status?.podUid !== undefined,
  );
  const podsOf = async (network: string): Promise<readonly Pod[]> =>
    (await client.list(Pod, { namespace, selector: { labels: { [LABELS.network]: network } }, signal })).items;
  const networks = [...new Set(running.map(({ spec }) => spec.network))];
  const pods = await unlessForbidden(Promise.all(networks.map(podsOf)));
  if (pods === undefined) return [];
  const ready = new Set(
    pods
      .flat()
      .flatMap((pod) => (isPodReady(pod) && pod.metadata.deletionTimestamp === undefined ? pod.metadata.uid : [])),
  );
  return running
    .filter(({ status }) => !ready.has(status?.podUid ?? ''))
    .map(({ metadata }) => `the pod of validator ${metadata.name} is not ready`);
}
