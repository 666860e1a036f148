/** Which versions of a model belong into its backup. */
import type { CID } from 'multiformats/cid';
import { isBestChosen, SavedVersion, servingPolicyOf } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { type CharterModel, isWithdrawn } from '../../network/membership/index.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Wanted } from './back-up.ts';

export type KnownVersions = Pick<StoredVersions, 'best' | 'newest' | 'served' | 'isLost'>;

/**
 * A restore must give what has answered: the pinned version, with a gate the approved one, and otherwise the best.
 * @returns undefined while this validator does not know that version
 */
export function wantedOf(model: CharterModel, stored: KnownVersions, charterIssuedAt: number): Wanted | undefined {
  const hasGate = model.spec.serving?.gate !== undefined;
  const isPinned = servingPolicyOf(model.spec).kind === 'pinned';
  // With a gate, the best version may be held back.
  const best = hasGate ? undefined : bestOf(model, stored);
  const cid = hasGate || isPinned ? stored.served(model)?.cid : best;
  const height = stored.newest(model.uid)?.manifest.age;
  if (cid === undefined || height === undefined) return undefined;
  const revision = SavedVersion.shape.revision.safeParse(model.pin?.commit).data;
  // A pinned Model trains on, and what it learns is saved too.
  const other = best === undefined || best.equals(cid) || stored.isLost(best) ? undefined : best;
  return { cid, height, charterIssuedAt, ...defined({ revision, best: other }) };
}

/** Where versions are not compared, the newest counts as the best. With an own probe, the choice only takes a moment. */
function bestOf(model: CharterModel, stored: KnownVersions): CID | undefined {
  const { uid, spec } = model;
  const newest = stored.newest(uid);
  if (newest !== undefined && isWithdrawn(model, newest.manifest)) return stored.served(model)?.cid;
  return (stored.best(uid) ?? (isBestChosen(spec, servingPolicyOf(spec)) ? undefined : newest))?.cid;
}
