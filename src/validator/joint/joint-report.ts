import { REASONS, SPLIT_FORMAT } from '../../api/index.ts';
import type { JointCharter } from '../../network/membership/index.ts';
import type { ModelReport, Report } from '../../network/overlay/index.ts';

export interface JointReportOptions {
  readonly joint: JointCharter;
  /** uids of the agreement's models. A model of the owner alone may still be stopping. */
  readonly models: readonly string[];
  /** Whether a peer is a seat of another owner. Only the tallies and refusals of those are shared. */
  readonly isForeign?: (peer: string) => boolean;
  readonly votingAge: (uid: string) => number | undefined;
  /** Evidence and convictions in the joint network. */
  readonly evidence: Pick<Report, 'evidence' | 'convictions'>;
}

/**
 * The part of a seat's report that other owners get. Each field is named here, so that a new one is not sent by accident: problems and
 * notes can quote rows, and the rest describes the owner's cluster. Required fields that are not shared are empty.
 */
export function jointReportOf(report: Report, options: JointReportOptions): Report {
  const { joint, models, votingAge, evidence, isForeign } = options;
  const audits = report.audits?.filter(({ model, peerId }) => models.includes(model) && isForeign?.(peerId)) ?? [];
  const shared = (model: ModelReport): ModelReport => {
    const { uid, age, accuracy, metrics, alone, certified, isDone, commitment, split, rounds, problem } = model;
    const votes = votingAge(uid);
    const refuses = model.refuses?.filter(({ peer }) => isForeign?.(peer)) ?? [];
    return {
      uid,
      age,
      loss: null,
      accuracy,
      divergence: null,
      ...(metrics && { metrics }),
      ...(alone && { alone }),
      ...(model.best?.metrics && { result: model.best }),
      ...(certified && { certified }),
      ...(isDone && { isDone }),
      ...(model.meetsTarget !== undefined && { meetsTarget: model.meetsTarget }),
      ...(commitment && { commitment }),
      ...(split && { split }),
      ...(refuses.length > 0 && { refuses }),
      // With `code`, the others must know whether to wait for our rounds. They do not learn why there are none.
      ...(rounds !== undefined && problem && { problem: { reason: REASONS.WaitingForCode, message: '' } }),
      ...(votes === undefined ? {} : { votingAge: votes }),
    };
  };
  return {
    v: 1,
    node: joint.owner,
    at: report.at,
    ...(report.sent && { sent: report.sent }),
    charterSeq: joint.number,
    peers: 0,
    backend: '',
    disk: { usedBytes: 0, freeBytes: 0 },
    models: report.models.filter(({ uid }) => models.includes(uid)).map(shared),
    reputation: [],
    held: [],
    problems: [],
    splits: SPLIT_FORMAT,
    ...(report.shortensTurns && { shortensTurns: true }),
    ...(audits.length > 0 && { audits }),
    ...evidence,
  };
}
