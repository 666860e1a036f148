/** The history of a Model's versions, as its status records it and a charter repeats it. Pure. See ADR 97. */

import { findVersion, historyLengthOf, resolveVersion, type StoredVersionStatus } from '../../api/index.ts';
import type { CharteredVersion, CharterHistory } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec } from './effective-spec.ts';

/** The versions that have stopped answering. The one that answered last comes first. */
export const lastServedFirst = (versions: readonly StoredVersionStatus[]): readonly StoredVersionStatus[] =>
  versions
    .filter(({ servedUntil }) => servedUntil !== undefined)
    .toSorted((a, b) => Date.parse(b.servedUntil ?? '') - Date.parse(a.servedUntil ?? ''));

/** What a charter says about the versions that have answered; undefined if there is nothing to say. */
export function charterHistoryOf(model: Model): CharterHistory | undefined {
  const [spec, { status }] = [effectiveSpec(model), model];
  const earlier = lastServedFirst(status?.versions ?? []).slice(0, historyLengthOf(spec));
  const { servedVersion, heldBack } = spec.serving?.gate === undefined ? {} : (status ?? {});
  const isApproved = servedVersion !== undefined && servedVersion.cid !== heldBack?.cid;
  const approved = isApproved ? findVersion(status, servedVersion.cid) : certifiedPin({ spec, status });
  if (earlier.length === 0 && approved === undefined && heldBack === undefined) return undefined;
  return {
    ...(approved && { approved: chartered(approved) }),
    ...(heldBack && { isHeld: true }),
    earlier: earlier.map(chartered),
  };
}

/** The part of a history whose changes need a new charter at once. While nothing is held back, each better version is approved. */
export function urgentPartOf(history: CharterHistory | undefined): CharterHistory | undefined {
  if (history === undefined || history.isHeld) return history;
  return history.earlier.length === 0 ? undefined : { earlier: history.earlier };
}

/** After a rollback, the charter goes on vouching for that version, whose certificate may leave with its signers. */
function certifiedPin({ spec, status }: Pick<Model, 'spec' | 'status'>): StoredVersionStatus | undefined {
  const pinned = findVersion(status, resolveVersion(status, spec.serving?.version ?? ''));
  return pinned?.voters === undefined ? undefined : pinned;
}

function chartered({ cid, age, lead }: StoredVersionStatus): CharteredVersion {
  const [value, baseline] = [Number(lead?.value), Number(lead?.baseline)];
  const hasLead = lead !== undefined && Number.isFinite(value) && Number.isFinite(baseline);
  return { version: cid, age, ...(hasLead && { lead: { metric: lead.metric, value, baseline } }) };
}
