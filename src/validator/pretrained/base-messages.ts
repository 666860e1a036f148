import { REASONS } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { PretrainedReport, ProblemReport } from '../../network/overlay/index.ts';

export function otherBase({ base }: CharterModel, cid: string | undefined): ProblemReport | undefined {
  if (base === undefined || cid === undefined || base.cid === cid) return undefined;
  return {
    reason: REASONS.PretrainedDigestMismatch,
    message: `The charter names the base ${base.cid}, but the pinned files are version ${cid}. Create the Model again.`,
  };
}

export function progressOf(download: PretrainedReport['download']): string {
  if (download === undefined) return 'checking its files';
  const from = { hub: 'the hub', claim: 'the claim', peers: 'other validators' }[download.from];
  return `${Math.floor((100 * download.bytes) / download.of)} % of ${Math.ceil(download.of / 1e6)} MB from ${from}`;
}
