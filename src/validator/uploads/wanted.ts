/** Which uploads a charter asks a validator to hold. Pure. */
import type { Charter } from '../../membership/index.ts';

export interface WantedUpload {
  /** uid of the Model. */
  readonly model: string;
  readonly cid: string;
  /**
   * Where missing blocks come from. `validators`: a client or other validators. `operator`: the operator as well. `client`: only a client;
   * these are never passed on.
   */
  readonly from: 'validators' | 'operator' | 'client';
}

/** @param self peer id of the validator */
export function wantedUploads({ members, models }: Charter, self: string): readonly WantedUpload[] {
  if (!members.some(({ peerId }) => peerId === self)) return [];
  return models.flatMap(({ uid, spec }) => {
    const upload = spec.data?.source.upload;
    return upload === undefined ? [] : [{ model: uid, cid: upload.cid, from: 'validators' as const }];
  });
}

/** Whether an upload that is not wanted has no Model. During a rollback, this validator or the operator may be unable to read that Model. */
export const namesAllUploads = ({ members, unreadable = [] }: Charter, self: string): boolean =>
  unreadable.length === 0 &&
  members.some(({ knowsUploads }) => knowsUploads) &&
  members.some(({ peerId }) => peerId === self);
