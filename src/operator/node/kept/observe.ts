/** Reads what the plans of kept volumes depend on. */
import { isServer, LABELS, nodeName } from '../../../api/index.ts';
import {
  controllerOf,
  type Existing,
  type ObjectKey,
  PersistentVolumeClaim,
  Secret,
  type Stores,
} from '../../../lib/kube/index.ts';
import { ValidatorFleet, ValidatorNode } from '../../kinds.ts';
import { names } from '../../labels.ts';
import type { CharteredPeers } from '../../network/chartered-peers.ts';
import { keptModelOf } from '../../objects/kept-model.ts';
import { keeperOf, markOf } from '../../objects/kept-volume.ts';
import { wantedOrdinals } from '../../objects/ordinals.ts';
import { hasRun, isResting } from '../../objects/rest.ts';
import { mustStop } from '../../objects/stopped.ts';
import type { ValidatorReports } from '../../reports/validator-reports.ts';
import { lookup } from '../../watch/watched.ts';
import type { Keeping } from './keeping.ts';
import { modelsToFetch } from './last-copies.ts';
import { isVisitor, type KeptVolume } from './plan.ts';

export function keepingOf(stores: Stores, reports: ValidatorReports, namespace: string, network: string): Keeping {
  const stays = (node: ValidatorNode): boolean => {
    const owner = controllerOf(node);
    if (node.metadata.deletionTimestamp !== undefined || isVisitor(node)) return false;
    if (owner?.kind !== 'ValidatorFleet') return !mustStop(node);
    const fleet = stores.of(ValidatorFleet).get({ namespace, name: owner.name })?.metadata;
    return fleet?.uid === owner.uid && fleet.deletionTimestamp === undefined && (!mustStop(node) || isResting(node));
  };
  return {
    models: lookup.modelsOf(stores, namespace, network),
    records: lookup.modelRecordsOf(stores, namespace, network).flatMap((map) => keptModelOf(map) ?? []),
    network: lookup.network(stores, namespace, network),
    staying: lookup.nodesOf(stores, namespace, network).filter(stays),
    shardsOf: ({ metadata }) => lookup.shardsOf(stores, namespace, metadata.name),
    isChartered: (uid) => reports.of(`${namespace}/${network}`)?.charter.models.some((one) => one.uid === uid) === true,
  };
}

/** Undefined unless a ValidatorNode with this key has left a marked volume. */
export function observeKeptVolume(stores: Stores, reports: ValidatorReports, key: ObjectKey): KeptVolume | undefined {
  const { namespace, name } = key;
  const volume = stores.of(PersistentVolumeClaim).get({ namespace, name: names.volume(name) });
  if (volume === undefined || markOf(volume) === undefined || keeperOf(volume) !== name) return undefined;
  if (stores.of(ValidatorNode).get(key) !== undefined || lookup.isTerminating(stores, namespace)) return undefined;
  const creates = (fleet: ValidatorFleet): boolean =>
    fleet.metadata.deletionTimestamp === undefined &&
    wantedOrdinals(fleet).some((ordinal) => nodeName(fleet.metadata.name, ordinal) === name);
  return {
    volume,
    secrets: [names.identity(name), names.stake(name)]
      .flatMap((secret) => stores.of(Secret).get({ namespace, name: secret }) ?? [])
      .filter(({ metadata }) => metadata.labels?.[LABELS.node] === name && metadata.deletionTimestamp === undefined),
    keeping: keepingOf(stores, reports, namespace, volume.metadata.labels?.[LABELS.network] ?? ''),
    isWantedByFleet: stores.of(ValidatorFleet).list(namespace).some(creates),
  };
}

/**
 * A kept volume with versions whose validator is not in the charter yet. Until it is, the first validators of a network must not start: they
 * would take the versions for lost, and certify others.
 */
export function awaitedVolume(
  stores: Stores,
  chartered: CharteredPeers,
  node: ValidatorNode,
): Existing<PersistentVolumeClaim> | undefined {
  const { namespace = '' } = node.metadata;
  const { network } = node.spec;
  const kept = lookup.keptVolumesOf(stores, namespace, network);
  if (kept.length === 0 || hasRun(node) || isServer(node)) return undefined;
  const models = lookup.modelsOf(stores, namespace, network);
  return kept.find((volume) => {
    const keeper = stores.of(ValidatorNode).get({ namespace, name: keeperOf(volume) });
    const isThere =
      keeper !== undefined && (hasRun(keeper) || chartered.has(`${namespace}/${network}`, keeper.status?.peerId ?? ''));
    return !isThere && modelsToFetch(markOf(volume)?.copies ?? [], { models }).length > 0;
  });
}
