import { type Agreement, agreementDigest, type SignedAgreement } from './agreement.ts';
import { MAX_ENTRIES_BYTES } from './file.ts';
import { isSignatureOf, type SignatureCheck } from './signatures.ts';
import {
  canFollow,
  chainOf,
  currentOf,
  hasSigned,
  isComplete,
  newestFirst,
  type Placed,
  placed,
  roomOf,
  shareOf,
  signersOf,
} from './succession.ts';

/** Number of proposals that are kept for each owner: those with the highest numbers that it has signed. */
export const MAX_PROPOSALS_PER_OWNER = 2;
/** Number of drafts that are kept: first agreements that lack signatures, and successors that no current owner has signed. */
export const MAX_DRAFTS = 8;

type List = readonly SignedAgreement[];

export interface MergeOptions {
  /** Our record, and then what our administrator has added. Only these can name the network, or have drafts. */
  readonly own: readonly List[];
  /** What other owners have sent. */
  readonly received?: readonly List[];
  readonly isSignature?: SignatureCheck;
}

/** All copies of an agreement. */
interface Copies {
  readonly agreement: Agreement;
  readonly signatures: SignedAgreement['signatures'][];
  /** Where it is first found in our own lists; undefined if only others have sent it. */
  readonly ownPlace: number | undefined;
}

/** Merges lists that an administrator has chosen: see {@link mergeRecord}, which also takes those of other owners. */
export const mergeAgreements = (...lists: readonly List[]): Promise<SignedAgreement[]> => mergeRecord({ own: lists });

/**
 * Unites agreements and their signatures.
 *
 * Guarantees:
 * - All signatures of the result are valid, and each successor follows a complete agreement of the result.
 * - Once a first agreement is complete, the result has only that network. If several are, the earliest in `own` counts.
 * - The result fits into a file. Each owner has a share of it, so that none can push out the proposals of another.
 */
export async function mergeRecord({
  own,
  received = [],
  isSignature = isSignatureOf,
}: MergeOptions): Promise<SignedAgreement[]> {
  const copies = copiesOf(own.flat(), received.flat());
  const byDigest = new Map<string, Placed>();
  let id: string | undefined;
  // Predecessors come first, so signatures are checked only for agreements that belong to the network.
  for (const [digest, one] of [...copies].sort(([, a], [, b]) => a.agreement.number - b.agreement.number)) {
    const predecessor = byDigest.get(one.agreement.predecessor ?? '');
    if (!canFollow(one.agreement, predecessor)) continue;
    if (predecessor === undefined && (id !== undefined || one.ownPlace === undefined)) continue;
    const signatures = await validSignatures(one, predecessor?.agreement, isSignature);
    const entry = placed({ agreement: one.agreement, signatures }, predecessor);
    byDigest.set(digest, entry);
    if (isComplete(entry)) id ??= digest;
  }
  const all = [...byDigest.values()].filter((one) => id === undefined || one.id === id);
  const ownPlaceOf = ({ digest }: Placed): number => copies.get(digest)?.ownPlace ?? -1;
  const drafts = all.filter((one) => ownPlaceOf(one) >= 0).sort((a, b) => ownPlaceOf(b) - ownPlaceOf(a));
  const kept = worthKeeping(all, drafts);
  return (id === undefined ? all : all.sort((a, b) => newestFirst(b, a)))
    .filter((one) => kept.has(one))
    .map(({ agreement, signatures }) => ({ agreement, signatures }));
}

function copiesOf(own: List, received: List): ReadonlyMap<string, Copies> {
  const all = new Map<string, Copies>();
  for (const [place, { agreement, signatures }] of [...own, ...received].entries()) {
    const digest = agreementDigest(agreement);
    const copies = all.get(digest) ?? { agreement, signatures: [], ownPlace: place < own.length ? place : undefined };
    copies.signatures.push(signatures);
    all.set(digest, copies);
  }
  return all;
}

async function validSignatures(
  { agreement, signatures }: Copies,
  predecessor: Agreement | undefined,
  isSignature: SignatureCheck,
): Promise<SignedAgreement['signatures']> {
  const valid: Record<string, string> = {};
  for (const { authority } of signersOf(agreement, predecessor)) {
    for (const signature of new Set(signatures.map((copy) => copy[authority]))) {
      if (signature === undefined || !(await isSignature(agreementDigest(agreement), authority, signature))) continue;
      valid[authority] = signature;
      break;
    }
  }
  return valid;
}

/** Chooses what fits into a file, the most important first. @param ours those of `all` that are in our own lists, the latest first */
function worthKeeping(all: readonly Placed[], ours: readonly Placed[]): ReadonlySet<Placed> {
  const current = currentOf(all);
  const kept = new Set(chainOf(current));
  let left = MAX_ENTRIES_BYTES - roomOf(kept);
  const keep = (one: Placed): void => {
    if (kept.has(one) || one.room > left || (one.predecessor !== undefined && !kept.has(one.predecessor))) return;
    kept.add(one);
    left -= one.room;
  };
  // Complete agreements beside the chain may have certified versions, and their successors may still win.
  for (const one of all.filter(isComplete)) keep(one);

  const isOpen = (one: Placed): boolean => !isComplete(one) && one.agreement.number > (current?.agreement.number ?? 0);
  const open = all.filter(isOpen).sort(newestFirst);
  const owners = current?.agreement.owners ?? [];
  const proposals = owners.map(({ authority }) => open.filter((one) => hasSigned(one, authority)));
  const share = current === undefined ? 0 : shareOf([...kept], current.agreement);
  for (const signed of proposals) {
    let used = 0;
    for (const one of signed.slice(0, MAX_PROPOSALS_PER_OWNER)) {
      used += one.room;
      if (used <= share) keep(one);
    }
  }

  // A signed draft is the only memory of that signature, so it comes before unsigned ones.
  const rank = (one: Placed): number =>
    (one.predecessor === current ? 0 : 2) + (Object.keys(one.signatures).length > 0 ? 0 : 1);
  const drafts = ours.filter((one) => isOpen(one) && !owners.some(({ authority }) => hasSigned(one, authority)));
  for (const one of drafts.sort((a, b) => rank(a) - rank(b)).slice(0, MAX_DRAFTS)) keep(one);
  // Shares shrink as the chain grows. An owner must still remember the highest number that it has signed.
  for (const [highest] of proposals) if (highest !== undefined) keep(highest);
  return kept;
}
