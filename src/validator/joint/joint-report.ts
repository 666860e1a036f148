import { hasSecureSum, REASONS, SPLIT_FORMAT } from '../../api/index.ts';
import type { CharterModel, JointCharter } from '../../network/membership/index.ts';
import type { ModelReport, Report } from '../../network/overlay/index.ts';

export interface JointReportOptions {
  readonly joint: JointCharter;
  /** The agreement's models. A model of the owner alone may still be stopping. */
  readonly models: readonly Pick<CharterModel, 'uid' | 'spec'>[];
  /** Whether a peer is a seat of another owner. Only the tallies and refusals of those are shared. */
  readonly isForeign?: (peer: string) => boolean;
  readonly votingAge: (uid: string) => number | undefined;
  /** Evidence and convictions in the joint network. */
  readonly evidence: Pick<Report, 'evidence' | 'convictions'>;
}

/** What follows from the rows of this owner alone. With `learning.secureSum`, none of it is shared. */
function ofOwnRows(model: ModelReport, isForeign: JointReportOptions['isForeign']): Partial<ModelReport> {
  const { accuracy, metrics, alone, best, meetsTarget, commitment } = model;
  const refuses = model.refuses?.filter(({ peer }) => isForeign?.(peer)) ?? [];
  return {
    accuracy,
    ...(metrics && { metrics }),
    ...(alone && { alone }),
    ...(best?.metrics && { result: best }),
    ...(meetsTarget !== undefined && { meetsTarget }),
    ...(commitment && { commitment }),
    ...(refuses.length > 0 && { refuses }),
  };
}

/**
 * The part of a seat's report that other owners get. Each field is named here, so that a new one is not sent by accident: problems and
 * notes can quote rows, and the rest describes the owner's cluster. Required fields that are not shared are empty.
 */
export function jointReportOf(report: Report, options: JointReportOptions): Report {
  const { joint, votingAge, evidence, isForeign } = options;
  const models = options.models.map(({ uid }) => uid);
  const summed = options.models.filter(({ spec }) => hasSecureSum(spec)).map(({ uid }) => uid);
  const audits = report.audits?.filter(({ model, peerId }) => models.includes(model) && isForeign?.(peerId)) ?? [];
  const shared = (model: ModelReport): ModelReport => {
    const { uid, age, certified, isDone, split, rounds, problem, votesFrom } = model;
    const votes = votingAge(uid);
    return {
      uid,
      age,
      loss: null,
      accuracy: null,
      divergence: null,
      ...(!summed.includes(uid) && ofOwnRows(model, isForeign)),
      ...(certified && { certified }),
      ...(isDone && { isDone }),
      ...(split && { split }),
      // With `code`, the others must know whether to wait for our rounds. They do not learn why there are none.
      ...(rounds !== undefined && problem && { problem: { reason: REASONS.WaitingForCode, message: '' } }),
      ...(votesFrom !== undefined && { votesFrom }),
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
    vetsRows: true,
    ...(report.shortensTurns && { shortensTurns: true }),
    ...(audits.length > 0 && { audits }),
    ...evidence,
  };
}
