import type { Agreement, SignedAgreement } from './agreement.ts';
import { chainOf, currentOf, hasSigned, history, isComplete, signersOf } from './succession.ts';

/** An agreement that can be signed next. */
export interface PendingAgreement {
  readonly digest: string;
  readonly agreement: Agreement;
  /** Names of owners. */
  readonly signedBy: string[];
  /** Its owners that have not signed. While a quorum of the predecessor is lacking, also those that it removes. */
  readonly missing: string[];
  /** Digests of the other pending agreements: only one of them can stay in force. */
  readonly conflictsWith: string[];
}

export interface ResolvedAgreements {
  /** Digest of the first agreement. Like `current` and `digest`, it is absent until that is complete. */
  readonly id?: string;
  /** The complete agreement with the highest number. */
  readonly current?: Agreement;
  readonly digest?: string;
  /** The agreements from the first to the current one. */
  readonly chain: SignedAgreement[];
  /** In ascending order of their numbers. */
  readonly pending: PendingAgreement[];
}

/**
 * Finds the agreement in force, and those that wait for signatures.
 * @param list a merged list, since signatures are not checked here
 * @param id only the first agreement with this digest and its descendants count. Default: the earliest complete one
 */
export function resolveAgreements(
  list: readonly SignedAgreement[],
  { id }: { readonly id?: string | undefined } = {},
): ResolvedAgreements {
  const all = history(list);
  const chosen = id ?? all.find(isComplete)?.id;
  const family = all.filter((one) => chosen === undefined || one.id === chosen);
  const current = currentOf(family);
  const open = family.filter((one) => one.predecessor === current && !isComplete(one));
  return {
    ...(current && { id: current.id, current: current.agreement, digest: current.digest }),
    chain: chainOf(current).map(({ agreement, signatures }) => ({ agreement, signatures })),
    pending: open.map((one) => ({
      digest: one.digest,
      agreement: one.agreement,
      signedBy: signersOf(one.agreement, current?.agreement)
        .filter(({ authority }) => hasSigned(one, authority))
        .map(({ owner }) => owner),
      missing: one.missing.map(({ owner }) => owner),
      conflictsWith: open.filter((other) => other !== one).map(({ digest }) => digest),
    })),
  };
}
