import { type PretrainedStatus, REASONS } from '../../api/index.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { knownReason } from '../reconcile/reported-conditions.ts';
import { isFresh } from '../reports/received-report.ts';
import type { Findings } from './findings.ts';
import { withTrainCommand } from './lost-conditions.ts';
import { counts, currentReports, type RecentReport, recentReports } from './world.ts';

/** Problems that do not matter while validators can get the files from each other. */
const OF_THE_HUB: ReadonlySet<string> = new Set([REASONS.HubUnreachable, REASONS.HubAccessDenied]);

/** Problems whose meaning depends on the training pods. The feature that runs those reports them. */
const OF_THE_CODE: ReadonlySet<string> = new Set([REASONS.WaitingForCode, REASONS.CodeFailed]);

const SOURCES = { hub: 'the hub', claim: 'the claim', peers: 'other validators' } as const;

/** Condition Ready for the first problem that a validator reports of the current spec. */
export function reportedProblem(found: Findings): DesiredCondition | undefined {
  const reports = currentReports({ ...found, learners: found.learners.filter((one) => !one.onlyHoldsChunks) });
  const hasOtherSource = recentReports(found).some(
    ({ report: { pretrained, problem } }) =>
      pretrained?.base !== undefined || (pretrained?.download !== undefined && problem === undefined),
  );
  for (const { node, report } of reports) {
    // A validator that has the base lacks an existing adapter, for which it has asked the others already.
    const needsBase = report.pretrained?.base === undefined || found.pretrained?.adapter === undefined;
    if (report.problem === undefined || (hasOtherSource && needsBase && OF_THE_HUB.has(report.problem.reason)))
      continue;
    const { reason, message } = report.problem;
    if (OF_THE_CODE.has(reason)) continue;
    return falseCondition(
      'Ready',
      knownReason(reason, REASONS.SpecInvalid),
      `${node}: ${withTrainCommand(message, found.model)}`,
    );
  }
  return undefined;
}

/** Condition Ready while validators are reporting on a pretrained model that is not stored yet. */
export function notStored(found: Findings): DesiredCondition | undefined {
  const { model, pretrained, learners, now } = found;
  const reports = recentReports(found);
  if (model.spec.architecture.pretrained === undefined || pretrained?.base !== undefined || reports.length === 0)
    return undefined;
  const counted = learners.filter(counts);
  for (const { node, received } of counted) {
    const problems = isFresh(received, now) ? received.report.problems : [];
    const full = problems.find(({ reason }) => reason === REASONS.VolumeFull);
    if (full !== undefined) return falseCondition('Ready', REASONS.VolumeFull, `${node}: ${full.message}`);
  }
  const field = pretrained === undefined ? 'pin' : 'base';
  const answers = reports.filter(({ report }) => report.pretrained?.[field] !== undefined);
  // While others have not answered, a few that disagree may still be outvoted.
  const differing = answers.length === counted.length ? disagreement(found, answers, field) : undefined;
  if (differing !== undefined) return falseCondition('Ready', REASONS.PretrainedDigestMismatch, differing);
  const done = pretrained === undefined ? 'listed' : 'stored';
  const waiting =
    `${answers.length} of ${counted.length} validators have ${done} the files of the pretrained model. ` +
    'Those with more than half of the stake are needed. If this lasts, see kubectl get vn.';
  return falseCondition('Ready', REASONS.Downloading, progressOf(pretrained) ?? waiting);
}

const progressOf = ({ download }: PretrainedStatus = {}): string | undefined =>
  download && `Getting the pretrained model from ${SOURCES[download.source]}: ${download.summary}.`;

function disagreement(
  { model }: Findings,
  answers: readonly RecentReport[],
  field: 'pin' | 'base',
): string | undefined {
  const groups = Map.groupBy(answers, ({ report }) => JSON.stringify(report.pretrained?.[field]));
  const [one, other] = [...groups.values()].map(([first]) => first?.node);
  if (other === undefined) return undefined;
  const start = `No majority of the stake agrees on the pretrained model: ${one} and ${other}`;
  if (field === 'base') return `${start} have made different versions of its files. Run one release on all validators.`;
  const { claim } = model.spec.architecture.pretrained ?? {};
  return claim === undefined
    ? `${start} got different files from the hub. If this lasts, create the Model again with a commit as architecture.pretrained.revision.`
    : `${start} see different files in claim ${claim.claimName}. Finish writing them, and use a volume that all nodes share.`;
}
