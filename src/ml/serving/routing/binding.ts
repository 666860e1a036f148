/** Keeps a neighbour from answering with weights that would not answer here. It may have an older charter, or run release 0.4.0. Pure. */
import { servingPolicyOf } from '../../../api/index.ts';
import { type CharterModel, hasData } from '../../../network/membership/index.ts';
import type { Call, VersionStore } from '../types.ts';
import { isByPolicy } from '../version-names.ts';
import type { Offer } from './rank.ts';

export type Policy = Pick<VersionStore, 'served' | 'hasHadVersion' | 'isOutdated'>;

/** A call as it is sent to one neighbour. */
export interface Binding {
  readonly call: Call;
  /** The labels of weights whose answers are dropped. */
  readonly refused: readonly (string | undefined)[];
}

/** @param report the neighbour's last one. @returns undefined if the neighbour cannot be asked yet */
export function bindingOf(
  model: CharterModel,
  call: Call,
  report: Offer | undefined,
  store: Policy,
): Binding | undefined {
  const policy = servingPolicyOf(model.spec);
  if (!isByPolicy(model, call) || policy.kind === 'latest') return { call, refused: [] };
  if (policy.kind === 'pinned') return { call: { ...call, cid: policy.cid }, refused: [] };
  if (!hasData(model) || store.hasHadVersion(model) !== true) return { call, refused: [] };
  // With the same spec, it chooses by itself, since it may be a version ahead or behind. Release 0.4.0 cannot read a spec with a gate.
  if ((report?.generation ?? -1) >= model.generation) return { call, refused: ['training', model.base?.cid] };
  const served = store.served(model);
  if (served === undefined || store.isOutdated?.(model, served)) return undefined;
  return { call: { ...call, cid: served.cid }, refused: [] };
}
