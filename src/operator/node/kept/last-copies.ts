/** What only the volume and the keys of a validator have, and for how long that matters. Pure. See ADR 155. */
import {
  ANNOTATIONS,
  agreedUidOf,
  isServer,
  isTrained,
  modelUid,
  ownFileOf,
  selectable,
  trains,
} from '../../../api/index.ts';
import type { Model, ModelShard, Network } from '../../kinds.ts';
import { type LastCopy, markOf } from '../../objects/kept-volume.ts';
import { isTemporary } from '../../objects/ordinals.ts';
import { hasRun } from '../../objects/rest.ts';
import { hasTrainedChunks, isWanted } from '../../objects/shard.ts';
import type { NodeWorld } from '../world.ts';
import type { Keeping } from './keeping.ts';

/** What a deleted validator would take with it. The list only grows during a deletion, since a drain can look done for a moment. */
export function lastCopiesOf(world: NodeWorld): readonly LastCopy[] {
  const { node, volume, keeping } = world;
  if (keeping === undefined || isServer(node)) return [];
  const { name, uid, annotations } = node.metadata;
  const hasData = hasRun(node) && volume !== undefined;
  const all = [...markedCopiesOf(world), ...seatOf(world, keeping), ...(hasData ? dataOf(world, keeping) : [])];
  const isGivenUp = (copy: LastCopy): boolean => 'uid' in copy && annotations?.[ANNOTATIONS.skipDrain] === uid;
  const needed = all.filter((copy) => !isGivenUp(copy) && isNeeded(copy, name, keeping));
  return [...new Map(needed.map((copy) => ['uid' in copy ? `${copy.of} ${copy.uid}` : copy.of, copy])).values()];
}

/** Those in the mark of its volume, and a deposit as soon as it has one: its status forgets that when the Network is deleted. */
export function markedCopiesOf({ node, volume }: NodeWorld): readonly LastCopy[] {
  const marked = markOf(volume)?.copies ?? [];
  const state = node.status?.stake?.deposit?.state;
  if (state === undefined) return marked;
  const others = marked.filter(({ of }) => of !== 'deposit');
  return state === 'Active' || state === 'Leaving' ? [{ of: 'deposit' }, ...others] : others;
}

/** Any validator may be a seat, since its Network may be gone. */
function seatOf({ node, hasSeat }: NodeWorld, { network }: Keeping): readonly LastCopy[] {
  const agreement = hasSeat || isSeatOf(network, node.metadata.name) ? network?.status?.agreement?.digest : undefined;
  return node.status?.peerId === undefined ? [] : [{ of: 'seat', ...(agreement && { agreement }) }];
}

const isSeatOf = (network: Network | undefined, name: string): boolean =>
  network?.spec.seats?.some(({ node }) => node === name) === true;

function dataOf(world: NodeWorld, keeping: Keeping): readonly LastCopy[] {
  const { node } = world;
  const { models, records } = keeping;
  const ofModels = models.flatMap((model): readonly LastCopy[] => {
    const named = { model: model.metadata.name, uid: modelUid(model) };
    const hasFiles = model.spec.code !== undefined && trains(selectable(node), model.spec) && !isTemporary(node);
    return [
      ...(hasLastVersion(world, keeping, model) ? [{ of: 'versions' as const, ...named }] : []),
      ...(hasFiles || ownFileOf(model.spec.data, node.metadata.name) ? [{ of: 'files' as const, ...named }] : []),
    ];
  });
  const ofDeleted = records
    .filter(({ uid, validators }) => validators.includes(node.metadata.name) && !modelWith(uid, models))
    .map(({ name, uid }): LastCopy => ({ of: 'versions', model: name, uid }));
  return [...ofModels, ...ofDeleted];
}

/** A pretrained model that is only served can be downloaded again. */
function hasLastVersion({ holding, uploads = [] }: NodeWorld, keeping: Keeping, model: Model): boolean {
  const { metadata, spec, status } = model;
  const hasUpload =
    (spec.code?.upload ?? spec.data?.source.upload ?? spec.architecture.pretrained?.adapter?.upload) !== undefined;
  if (!hasUpload && !(isTrained(spec) && status?.version !== undefined)) return false;
  const heirs = new Set(keeping.staying.filter(hasRun).map((one) => one.metadata.name));
  if (heirs.size === 0 || (agreedUidOf(model) !== undefined && !keeping.isChartered(modelUid(model)))) return true;
  const hasHeir = (shard: ModelShard): boolean =>
    shard.status?.holders?.some((one) => heirs.has(one.node) && isWanted(one)) === true;
  // The drain has waited until the heirs of a shard hold it.
  return (
    uploads.some((one) => one.model === metadata.name && one.copies === 0) ||
    holding
      .filter((shard) => shard.spec.modelRef.name === metadata.name && hasTrainedChunks(shard))
      .some((shard) => !hasHeir(shard))
  );
}

const modelWith = (uid: string, models: readonly Model[]): Model | undefined =>
  models.find((model) => modelUid(model) === uid);

/** Whether a last copy still matters. @param keeper name of the validator that has it */
export function isNeeded(copy: LastCopy, keeper: string, { models, records, network }: Keeping): boolean {
  if (copy.of === 'deposit') return true;
  if (copy.of !== 'seat') {
    const model = modelWith(copy.uid, models);
    if (model === undefined) return records.some(({ uid }) => uid === copy.uid);
    return copy.of === 'versions' || model.spec.code !== undefined || ownFileOf(model.spec.data, keeper) !== undefined;
  }
  const inForce = network?.status?.agreement?.digest;
  const isNamed = isSeatOf(network, keeper);
  if (inForce !== undefined) return isNamed || inForce === copy.agreement;
  // The Network may have been deleted together with the fleet.
  const hasAgreed =
    records.some(({ isAgreed }) => isAgreed) || models.some((model) => agreedUidOf(model) !== undefined);
  return hasAgreed || (isNamed && (network?.spec.approved?.length ?? 0) > 0);
}

/** The Models whose versions other validators have to fetch from a volume with these copies. A seat needs none fetched: it has whole versions. */
export const modelsToFetch = (copies: readonly LastCopy[], { models }: Pick<Keeping, 'models'>): readonly Model[] =>
  copies
    .flatMap((copy) => (copy.of === 'versions' ? (modelWith(copy.uid, models) ?? []) : []))
    .filter((model) => agreedUidOf(model) === undefined);
