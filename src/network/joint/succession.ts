import { quorumWeight } from '../trust/index.ts';
import { type Agreement, agreementDigest, type Owner, type SignedAgreement } from './agreement.ts';
import { MAX_ENTRIES_BYTES, roomFor } from './file.ts';
import { quorumOf } from './seats.ts';

/** An agreement with its place in the history of a network. */
export interface Placed extends SignedAgreement {
  readonly digest: string;
  /** Digest of the first agreement, from which it descends. */
  readonly id: string;
  /** It is complete. Absent for a first agreement. */
  readonly predecessor: Placed | undefined;
  /** Owners whose signatures would help to complete it; none if it is complete. */
  readonly missing: readonly Owner[];
  /** Bytes that it takes in a file, and that it takes with all its ancestors. */
  readonly room: number;
  readonly chainRoom: number;
}

export const isComplete = ({ missing }: Placed): boolean => missing.length === 0;

export const hasSigned = ({ signatures }: SignedAgreement, authority: string): boolean =>
  Object.hasOwn(signatures, authority);

/** Who can sign an agreement: its owners, and those of its predecessor. */
export function signersOf(agreement: Agreement, predecessor: Agreement | undefined): readonly Owner[] {
  const isListed = ({ authority }: Owner) => agreement.owners.some((owner) => owner.authority === authority);
  return [...agreement.owners, ...(predecessor?.owners ?? []).filter((owner) => !isListed(owner))];
}

/** An agreement of one owner is the last one. Otherwise that owner alone could undo all later ones, even after it has left. */
export const maySucceed = (agreement: Agreement, predecessor: Agreement): boolean =>
  agreement.name === predecessor.name && agreement.number > predecessor.number && predecessor.owners.length > 1;

const weightOf = (owners: readonly Owner[]): number => owners.reduce((sum, { weight }) => sum + weight, 0);
const neededWeight = (agreement: Agreement): number =>
  Number(quorumWeight(BigInt(weightOf(agreement.owners)), quorumOf(agreement)));

/**
 * Whether every quorum of a successor has two owners in common with every quorum of its predecessor, so that one of them is honest.
 * Otherwise a liar could hide the successor from the old owners, and go on with both groups. One owner alone cannot go on.
 */
export function quorumsOverlap(predecessor: Agreement, successor: Agreement): boolean {
  if (successor.owners.length === 1) return true;
  const shared = predecessor.owners.flatMap(({ authority, weight: before }) => {
    const after = successor.owners.find((owner) => owner.authority === authority)?.weight;
    return after === undefined ? [] : [{ before, after }];
  });
  // How much weight a quorum of each can do without.
  const spareBefore = weightOf(predecessor.owners) - neededWeight(predecessor);
  const spareAfter = weightOf(successor.owners) - neededWeight(successor);
  const canSplit = (owners: typeof shared): boolean => {
    // By the weight that the first quorum lacks: the least that the second then lacks.
    let lacking = new Map([[0, 0]]);
    for (const { before, after } of owners) {
      const next = new Map<number, number>();
      const add = (first: number, second: number) => {
        if (first <= spareBefore && second <= spareAfter) next.set(first, Math.min(second, next.get(first) ?? second));
      };
      for (const [first, second] of lacking) {
        add(first + before, second);
        add(first, second + after);
      }
      lacking = next;
    }
    return lacking.size > 0;
  };
  return shared.length > 0 && !shared.some((liar) => canSplit(shared.filter((owner) => owner !== liar)));
}

/** An agreement needs all owners that it lists, and a quorum of its predecessor. */
function missingOf(signed: SignedAgreement, predecessor: Agreement | undefined): readonly Owner[] {
  const isMissing = ({ authority }: Owner): boolean => !hasSigned(signed, authority);
  if (predecessor === undefined) return signed.agreement.owners.filter(isMissing);
  const present = weightOf(predecessor.owners.filter((owner) => !isMissing(owner)));
  const hasQuorum = present >= neededWeight(predecessor);
  return signersOf(signed.agreement, hasQuorum ? undefined : predecessor).filter(isMissing);
}

/** Places an agreement whose signatures are verified after its predecessor. */
export function placed({ agreement, signatures }: SignedAgreement, predecessor: Placed | undefined): Placed {
  const digest = agreementDigest(agreement);
  const room = roomFor(agreement, predecessor?.agreement);
  return {
    agreement,
    signatures,
    digest,
    id: predecessor?.id ?? digest,
    predecessor,
    missing: missingOf({ agreement, signatures }, predecessor?.agreement),
    room,
    chainRoom: room + (predecessor?.chainRoom ?? 0),
  };
}

/** Whether an agreement begins a network, or can follow this one, which is known to be its predecessor. */
export const canFollow = (agreement: Agreement, predecessor: Placed | undefined): boolean =>
  predecessor === undefined
    ? agreement.predecessor === undefined
    : isComplete(predecessor) &&
      maySucceed(agreement, predecessor.agreement) &&
      predecessor.chainRoom + roomFor(agreement, predecessor.agreement) <= MAX_ENTRIES_BYTES;

/** Places the agreements of a merged list, in ascending order of their numbers. Those without a complete predecessor are left out. */
export function history(list: readonly SignedAgreement[]): readonly Placed[] {
  const byDigest = new Map<string, Placed>();
  for (const signed of list.toSorted((a, b) => a.agreement.number - b.agreement.number)) {
    const predecessor = byDigest.get(signed.agreement.predecessor ?? '');
    if (canFollow(signed.agreement, predecessor)) {
      byDigest.set(agreementDigest(signed.agreement), placed(signed, predecessor));
    }
  }
  return [...byDigest.values()];
}

/** Orders by number. The digest decides between equal numbers, so that all owners choose the same agreement. */
export const newestFirst = (a: Placed, b: Placed): number =>
  b.agreement.number - a.agreement.number || (a.digest < b.digest ? 1 : -1);

/** The agreement in force, among those of one network. */
export const currentOf = (all: readonly Placed[]): Placed | undefined => all.filter(isComplete).sort(newestFirst)[0];

/** An agreement after its ancestors. */
export function chainOf(last: Placed | undefined): Placed[] {
  const chain: Placed[] = [];
  for (let one = last; one !== undefined; one = one.predecessor) chain.push(one);
  return chain.reverse();
}

export const roomOf = (all: Iterable<Placed>): number => [...all].reduce((sum, { room }) => sum + room, 0);

/** Bytes of a record for the proposals of each owner: equal parts of what complete agreements leave. One more part is for drafts. */
export const shareOf = (complete: readonly Placed[], current: Agreement): number =>
  Math.floor((MAX_ENTRIES_BYTES - roomOf(complete)) / (current.owners.length + 1));
