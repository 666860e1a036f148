/** Which uploads a charter asks a validator to hold. Pure. */
import { ownFileOf, serves } from '../../api/index.ts';
import type { Charter, CharterModel } from '../../network/membership/index.ts';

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

/** The CID of the upload that all validators hold. A Model has either data or code. */
export const sharedUploadOf = ({ data, code }: CharterModel['spec']): string | undefined =>
  (code?.upload ?? data?.source.upload)?.cid;

/** The code that can serve a version, also an earlier one. These are the only uploads that a server may read. */
export const servedUploadsOf = ({ code }: CharterModel): readonly string[] => [
  ...new Set(code?.predictors?.flatMap(({ upload }) => upload ?? [])),
];

/** @param self peer id of the validator */
export function wantedUploads({ members, models }: Charter, self: string): readonly WantedUpload[] {
  const member = members.find(({ peerId }) => peerId === self);
  if (member === undefined) return [];
  return models.flatMap((model) => {
    const { uid, spec, configMapCid } = model;
    const served = servedUploadsOf(model).map((cid) => ({ model: uid, cid, from: 'validators' }) as const);
    if (member.role === 'server') return serves(member, spec) ? served : [];
    const named = [
      ['validators', sharedUploadOf(spec)],
      ['validators', spec.architecture.pretrained?.adapter?.upload?.cid],
      ['operator', configMapCid],
      ['client', ownFileOf(spec.data, member.name)?.cid],
    ] as const;
    const present = named.flatMap(([from, cid]) => (cid === undefined ? [] : { model: uid, cid, from }));
    return [...present, ...served.filter(({ cid }) => cid !== sharedUploadOf(spec))];
  });
}

/** Whether an upload that is not wanted has no Model. During a rollback, this validator or the operator may be unable to read that Model. */
export const namesAllUploads = ({ members, unreadable = [] }: Charter, self: string): boolean =>
  unreadable.length === 0 &&
  members.some(({ knowsUploads }) => knowsUploads) &&
  members.some(({ peerId }) => peerId === self);
