/**
 * The life of a volume that is kept for last copies. Pure. See ADR 155.
 *
 *     ValidatorNode is deleted -> the volume is marked -> nothing needs it any more -> it is deleted with the keys
 *     a ValidatorNode of that name appears -> it runs with the volume and the keys
 *     only others appear -> a visitor with that name runs until they have fetched the versions -> it is deleted
 */
import {
  ANNOTATIONS,
  API_VERSION,
  findCondition,
  isServer,
  LABELS,
  modelUid,
  NODE_CONDITIONS,
} from '../../../api/index.ts';
import { deepEqual, defined } from '../../../lib/base/index.ts';
import { controllerOf, type Existing, keyOf, PersistentVolumeClaim, Secret } from '../../../lib/kube/index.ts';
import { type Model, ValidatorNode } from '../../kinds.ts';
import { managed, TEMPORARY } from '../../labels.ts';
import { keeperOf, type Mark, markOf } from '../../objects/kept-volume.ts';
import { isTemporary } from '../../objects/ordinals.ts';
import { isCertified, isWanted } from '../../objects/shard.ts';
import { type Action, deletion } from '../../reconcile/action.ts';
import { sizeOf } from '../volume-state.ts';
import type { NodeWorld } from '../world.ts';
import type { Keeping } from './keeping.ts';
import { isNeeded, lastCopiesOf, markedCopiesOf, modelsToFetch } from './last-copies.ts';

type Volume = Existing<PersistentVolumeClaim>;

/** Time in which the statuses of shards learn what a validator has that has just become ready. */
const SETTLE_MS = 10_000;

/** A marked volume whose ValidatorNode is gone. */
export interface KeptVolume {
  readonly volume: Volume;
  /** The Secrets that the operator has made for its keys. */
  readonly secrets: readonly Existing<Secret>[];
  readonly keeping: Keeping;
  /** A fleet is going to create a validator with its name. */
  readonly isWantedByFleet: boolean;
}

/** The action, if any, after which a volume has this mark. An empty one is removed. */
function marking(volume: Volume, mark: Mark): readonly Action[] {
  const wanted = mark.copies.length === 0 ? undefined : mark;
  if (deepEqual(markOf(volume), wanted)) return [];
  const annotations = { [ANNOTATIONS.keptFor]: wanted === undefined ? null : JSON.stringify(wanted) };
  const patch = { metadata: { uid: volume.metadata.uid, annotations } };
  return [{ do: 'patch', kind: PersistentVolumeClaim, key: keyOf(volume), patch }];
}

/** For a deleted validator. */
export function planMark(world: NodeWorld): readonly Action[] {
  const { node, volume } = world;
  if (volume === undefined || keeperOf(volume) !== node.metadata.name || isKeptForOthers(world)) return [];
  return marking(volume, { copies: lastCopiesOf(world), retain: node.spec.storage.retain === 'Retain' });
}

/** Whether the volume is kept for another network, or for a validator where this is a server. This one would delete its chunks. */
export const isKeptForOthers = ({ node, volume }: Pick<NodeWorld, 'node' | 'volume'>): boolean =>
  markOf(volume) !== undefined && (isServer(node) || volume?.metadata.labels?.[LABELS.network] !== node.spec.network);

export function planKeptVolume({ volume, secrets, keeping, isWantedByFleet }: KeptVolume): readonly Action[] {
  const mark = markOf(volume);
  if (mark === undefined || volume.metadata.deletionTimestamp !== undefined) return [];
  const copies = mark.copies.filter((copy) => isNeeded(copy, keeperOf(volume), keeping));
  // The volume goes last, since only it has the mark.
  if (copies.length === 0 && !mark.retain)
    return secrets.length > 0 ? secrets.map((one) => deletion(Secret, one)) : [deletion(PersistentVolumeClaim, volume)];
  const [host] = keeping.staying;
  const needsVisitor = host !== undefined && !isWantedByFleet && modelsToFetch(copies, keeping).length > 0;
  return [
    ...marking(volume, { ...mark, copies }),
    ...(needsVisitor ? [{ do: 'create' as const, kind: ValidatorNode, object: buildVisitor(volume, mark, host) }] : []),
  ];
}

/** Whether the operator has created it only so that others can fetch from its volume. */
export const isVisitor = (node: ValidatorNode): boolean => isTemporary(node) && controllerOf(node) === undefined;

/** It runs where and as `host` does, but trains nothing. Nothing of its spec is from the volume, whose editors may not create pods. */
function buildVisitor(volume: Volume, { retain }: Mark, { spec }: ValidatorNode): ValidatorNode {
  const { network, image, imagePullPolicy, imagePullSecrets, podTemplate, queue } = spec;
  const { gpu: _, ...resources } = spec.resources;
  return {
    apiVersion: API_VERSION,
    kind: 'ValidatorNode',
    metadata: {
      name: keeperOf(volume),
      namespace: volume.metadata.namespace,
      labels: { ...managed, [LABELS.network]: network },
      annotations: { [TEMPORARY]: 'true' },
    },
    // The API server fills in the defaults.
    spec: {
      ...defined({ network, image, imagePullPolicy, imagePullSecrets, podTemplate, queue, resources }),
      storage: { size: sizeOf(volume), retain: retain ? 'Retain' : 'Delete' },
      cordon: true,
    } as ValidatorNode['spec'],
  };
}

/** For a validator that stays. Its versions are no last copies any more once the shards are replicated with it in the network. */
export function planTakeover(world: NodeWorld): readonly Action[] {
  const { node, volume, keeping } = world;
  const leave = isVisitor(node) ? [deletion(ValidatorNode, node)] : [];
  if (volume === undefined || volume.metadata.deletionTimestamp !== undefined) return leave;
  if (keeperOf(volume) !== node.metadata.name || (isVisitor(node) && keeping?.staying.length === 0)) return leave;
  const mark = markOf(volume) ?? { copies: [], retain: node.spec.storage.retain === 'Retain' };
  if (keeping === undefined) return [...marking(volume, { ...mark, copies: markedCopiesOf(world) }), ...leave];
  const needed = markedCopiesOf(world).filter((copy) => isNeeded(copy, node.metadata.name, keeping));
  if (isKeptForOthers(world) && needed.length === 0 && !mark.retain) return [deletion(PersistentVolumeClaim, volume)];
  const open = modelsToFetch(needed, keeping);
  const done = new Set(open.filter((model) => isFetched(model, world, keeping)).map(modelUid));
  const copies = needed.filter((copy) => copy.of !== 'versions' || !done.has(copy.uid));
  const changes = marking(volume, { ...mark, copies });
  return changes.length === 0 && open.length === 0 ? leave : changes;
}

function isFetched(model: Model, { node, now }: NodeWorld, { shardsOf }: Keeping): boolean {
  const ready = findCondition(node, NODE_CONDITIONS.Ready);
  if (ready?.status !== 'True' || now - Date.parse(ready.lastTransitionTime) < SETTLE_MS) return false;
  const shards = shardsOf(model);
  if (model.status?.version !== undefined && !shards.some(isCertified)) return false;
  return shards.filter(isCertified).every(({ status }) => {
    const wanted = (status?.holders ?? []).filter(isWanted);
    return wanted.length > 0 && wanted.every(({ state }) => state === 'Verified');
  });
}
