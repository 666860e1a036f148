import { findCondition, REASONS } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import {
  type Agreement,
  agreementDigest,
  type Card,
  maySign,
  modelsInTheWay,
  type PendingAgreement,
} from '../../network/joint/index.ts';
import { cardOf } from './seats.ts';
import type { JointWorld } from './world.ts';

/** What becomes of an agreement that is approved, and that we have not signed. */
export type Approval =
  | { readonly is: 'signable'; readonly digest: string; readonly agreement: Agreement }
  /** `unknown`: the record does not have it. Another owner may still send it, or it was dropped long ago. */
  | { readonly is: 'refused' | 'waiting' | 'unknown'; readonly digest: string; readonly message: string };

/** Whether the joint network of the record is ours: it was before, or this network has a key of a seat of our authority. */
export function isOurs({ record, authority, validators }: JointWorld): boolean {
  if (record.isSealed) return true;
  const seats = record.resolved.chain.flatMap(({ agreement }) => cardIn(agreement, authority)?.seats ?? []);
  return validators.some(({ node: { status } }) =>
    seats.some(
      ({ peerId, stakeKey }) =>
        status?.peerId === peerId || (status?.stake?.publicKey === stakeKey && status.stake.reserved),
    ),
  );
}

/**
 * Judges the approved agreements that still lack our signature. Sign only one of them before judging again.
 * @param isCaughtUp whether the other owners have had the time to send their records. After a restore from a backup, these have
 *   signatures that ours lacks
 */
export function approvalsOf(world: JointWorld, isCaughtUp: boolean): readonly Approval[] {
  const { network, record, authority } = world;
  const approved = new Set(network.spec.approved);
  const known = new Map(record.list.map((one) => [agreementDigest(one.agreement), one]));
  const open = record.resolved.pending
    .filter(({ digest }) => approved.has(digest) && known.get(digest)?.signatures[authority] === undefined)
    .map((pending) => judge(pending, world, isCaughtUp));
  // Earlier ones may have lost against another agreement, and need no attention.
  const last = network.spec.approved?.at(-1);
  if (last === undefined || known.has(last)) return open;
  const message = `The record has no agreement ${last.slice(0, 12)}. Pass its file to murmur network sign, or remove it from spec.approved.`;
  return [...open, { is: 'unknown', digest: last, message }];
}

function judge({ digest, agreement }: PendingAgreement, world: JointWorld, isCaughtUp: boolean): Approval {
  const { record, authority } = world;
  const refused = (message: string): Approval => ({ is: 'refused', digest, message });
  const verdict = maySign(record.list, digest, authority);
  if (!verdict.ok) return refused(verdict.message);
  const before = cardIn(record.resolved.current, authority);
  if (before !== undefined && !record.isSealed) return refused(whyJoiningWaits(world) ?? NOT_OURS);
  const listed = cardIn(agreement, authority);
  // An agreement may remove us, or leave our card as it is while our seats change.
  if (listed !== undefined && !deepEqual(listed, before)) {
    const card = cardOf(world);
    if (card === undefined)
      return { is: 'waiting', digest, message: 'Our card is not complete. See condition SeatsReady.' };
    if (!deepEqual(listed, card)) {
      return refused(
        `Agreement ${digest.slice(0, 12)} has another name, other seats or other addresses for us than status.card. Have it proposed again with our card.`,
      );
    }
  }
  const loss = before === undefined ? lossOfVersions(agreement, world) : undefined;
  if (loss !== undefined) return refused(loss);
  if (before !== undefined && !isCaughtUp)
    return { is: 'waiting', digest, message: 'The operator first asks the other owners what it has signed before.' };
  return { is: 'signable', digest, agreement };
}

/** What to do about a Model that would lose its versions if the network joined this agreement. */
function lossOfVersions(agreement: Agreement, { network, models }: JointWorld): string | undefined {
  // The others are not in the charter, so they have nothing left to lose.
  const stored = models.filter((model) => findCondition(model, 'Ready')?.reason !== REASONS.NotInAgreement);
  const lost = modelsInTheWay(agreement, network.metadata.name, stored).find(({ losesVersions }) => losesVersions);
  return (
    lost &&
    `Model ${lost.name} would lose its versions, since a joint network has only the models of its agreement. Save it with murmur pull, and delete it.`
  );
}

/** Why a network that is not joint yet does not put a complete agreement in force. The Model may be newer than our signature. */
export function whyJoiningWaits(world: JointWorld): string | undefined {
  const { current } = world.record.resolved;
  if (current === undefined || cardIn(current, world.authority) === undefined || !isOurs(world)) return undefined;
  const loss = lossOfVersions(current, world);
  return loss && `Agreement ${current.number} has all its signatures, but is not in force here yet. ${loss}`;
}

export const NOT_OURS =
  'The agreement in force lists our authority, but no validator of this network has a key of its seats. ' +
  'Restore one of these keys, or have the other owners remove us and add us again.';

/** The card of an authority in an agreement. */
export function cardIn(agreement: Agreement | undefined, authority: string): Card | undefined {
  const found = agreement?.owners.find((one) => one.authority === authority);
  return found && { owner: found.owner, authority, seats: found.seats };
}
