/** Tells a promotion from a number that is left over in a manifest. Pure. See ADR 97. */
import { ANNOTATIONS } from '../names.ts';
import type { Model } from './model.ts';

/**
 * The number in `serving.gate.promoted`, if it has no effect. Numbers are given again after a loss, and in a Model that is made anew. So a
 * number that was ever ahead of the versions is stale, and stays so when training reaches it. Only the CID of the version overrules that.
 */
export function stalePromotionOf({
  metadata,
  spec,
  status,
}: Pick<Model, 'metadata' | 'spec' | 'status'>): number | undefined {
  const promoted = spec.serving?.gate?.promoted;
  if (promoted === undefined) return undefined;
  const known = [status?.version, status?.heldBack, ...(status?.versions ?? [])].filter((one) => one !== undefined);
  const named = metadata.annotations?.[ANNOTATIONS.promotedVersion];
  if (known.some(({ cid, age }) => cid === named && age === promoted)) return undefined;
  return status?.stalePromotion === promoted || known.every(({ age }) => age < promoted) ? promoted : undefined;
}
