/** Tells when the version in a Model's status has reached all validators. */
import { isServed, type Model } from '../../api/index.ts';
import { count, plural } from '../../client/numbers.ts';

/** A Model counts as changing all the time once this many versions have been served while a command waited. */
const CHANGING_VERSIONS = 3;

/** Whether the operator has seen the present spec. Until then, the status is about an earlier one. */
export const isObserved = ({
  metadata,
  status,
}: {
  readonly metadata: { readonly generation?: number | undefined };
  readonly status?: { readonly observedGeneration?: number | undefined } | undefined;
}): boolean => (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);

/** `3 of 4 validators`; undefined if the operator does not count them, as that of release 0.4.0. */
export function servingText({ status }: Model): string | undefined {
  const { validators } = status?.serving ?? {};
  return validators && `${count(validators.ready)} of ${plural(validators.total, 'validator')}`;
}

/** Whether all validators answer with the served version, as far as the status tells. */
export function isServedByAll(model: Model): boolean {
  const { status } = model;
  if (!isServed(model)) return true;
  const { ready = 0, total = 0 } = status?.serving?.validators ?? {};
  if (status?.servedVersion !== undefined) return ready >= total;
  // The first version is certified some seconds before validators have loaded it.
  const isLoadingFirst = status?.version !== undefined && status.serving?.policy !== 'latest' && total > 0;
  return !isLoadingFirst;
}

/**
 * Waits for all validators, for a Model that may train on. If it keeps finding better versions, some validator is always about to load the
 * next one, and a moment in which all serve the same may never come. Then it is enough that new versions keep being served.
 */
export class ServingWatch {
  /** CIDs by the name of the Model. */
  readonly #served = new Map<string, Set<string>>();

  hasArrived(model: Model): boolean {
    const { servedVersion, serving } = model.status ?? {};
    const seen = this.#served.get(model.metadata.name) ?? new Set<string>();
    if (servedVersion !== undefined && serving?.validators?.ready) seen.add(servedVersion.cid);
    this.#served.set(model.metadata.name, seen);
    return isServedByAll(model) || seen.size >= CHANGING_VERSIONS;
  }
}
