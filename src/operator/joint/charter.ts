import { agreedUidOf, hasSecureSum, withForm } from '../../api/index.ts';
import { signedModelOf } from '../../network/joint/index.ts';
import type { CharterModel, Member } from '../../network/membership/index.ts';
import { standsFor, type Terms } from '../agreements/terms.ts';
import type { Model } from '../kinds.ts';
import type { CharterPart } from '../network/part.ts';

/**
 * What an agreement decides in a charter. Without terms, agreed Models and those with a secure sum are left out.
 * @param operator its peer id on the overlay
 */
export function jointPart(terms: Terms | undefined, operator: string): CharterPart {
  if (terms === undefined)
    return {
      models: (models) => models.filter((model) => agreedUidOf(model) === undefined && !hasSecureSum(model.spec)),
    };
  return {
    validators: (ours) => jointValidators(ours, terms, operator),
    models: (models) => agreedModels(models, terms),
    content: (content, { recorded }) => ({
      ...content,
      models: [...content.models, ...awaitedModels(content.models, terms, recorded)],
      joint: terms.joint,
    }),
    fixedVoting: terms.voting,
  };
}

/** Our validators with the weights of their seats, or none, and after them the seats of the other owners. */
export function jointValidators(
  validators: readonly Member[],
  { joint, seats }: Terms,
  operator: string,
): readonly Member[] {
  const own = validators.map((member): Member => {
    const seat = seats.find(
      ({ owner, peerId, stakeKey }) =>
        owner === joint.owner && peerId === member.peerId && stakeKey === member.stakeKey,
    );
    if (seat === undefined) return { ...member, weight: 0 };
    const { weight, factor, owner } = seat;
    return { ...member, weight, ...(factor && { factor }), owner };
  });
  // Another owner can name any key as its seat. That must neither make the charter invalid nor turn one of ours into a foreigner.
  const ours = new Set([operator, ...validators.flatMap(({ peerId, stakeKey }) => [peerId, stakeKey])]);
  const foreign = seats
    .filter(({ owner, peerId, stakeKey }) => owner !== joint.owner && !ours.has(peerId) && !ours.has(stakeKey))
    .map(
      ({ peerId, name, stakeKey, weight, factor, addresses, owner }): Member => ({
        ...{ peerId, name, stakeKey, weight },
        ...(factor && { factor }),
        ...{ role: 'validator', notAfter: 0, addresses, owner },
      }),
    );
  return [...own, ...foreign];
}

/** The Models that stand for agreed models, with the agreed fields whatever their objects say. */
const agreedModels = (models: readonly Model[], terms: Terms): readonly Model[] =>
  terms.models.flatMap((agreed) => {
    const model = models.find((one) => standsFor(one, agreed) && one.metadata.deletionTimestamp === undefined);
    return model === undefined ? [] : [withForm(model, signedModelOf(agreed, model.spec))];
  });

/** Agreed models whose Model was deleted stay as they were until it is created again, so that validators keep their versions. */
const awaitedModels = (
  present: readonly CharterModel[],
  terms: Terms,
  before: readonly CharterModel[],
): readonly CharterModel[] =>
  before.filter(
    (one) =>
      terms.models.some(({ uid }) => uid === one.uid) &&
      !present.some(({ uid, name }) => uid === one.uid && name === one.name),
  );
