/** Decides what a report says about the validator's own rows. Nothing else passes findings about them on. Pure. */
import { ownFileOf, REASONS } from '../../api/index.ts';
import type { Member, TrainingModel } from '../../network/membership/index.ts';
import { type ModelReport, type ProblemReport, type Report, reportLimits } from '../../network/overlay/index.ts';
import { CONCEALED_ERROR, type OwnFindings } from '../learn/data/own/own-data.ts';
import { ownDataCommand, withCommand } from '../learn/data/shown-problem.ts';

const SEE_LOG = 'The details are in the log of the validator: see murmur logs.';

export interface OwnDataReportOptions {
  readonly tasks: readonly {
    readonly model: TrainingModel;
    readonly ownData: { readonly findings: OwnFindings } | undefined;
  }[];
  readonly members: readonly Pick<Member, 'role'>[];
  /** `data.label` of the ValidatorNode. */
  readonly label: string | undefined;
}

/**
 * Adds the findings to a report for the owner's network. Other owners get none of these fields; see joint-report.ts. Details stay in
 * the log if a Model has `learning.privacy`, since other Models may read the same rows, and while users are invited, who receive reports outside
 * the cluster.
 */
export function withOwnData(report: Report, { tasks, members, label }: OwnDataReportOptions): Report {
  const all = tasks.flatMap(({ model, ownData }) => (ownData === undefined ? [] : [{ model, ...ownData.findings }]));
  const isPrivate = all.some(({ model }) => model.spec.learning.privacy !== undefined);
  const hasDetails = !isPrivate && members.every(({ role }) => role !== 'user');
  const told = (start: string, details: string, model: TrainingModel): string =>
    hasDetails ? withCommand(`${start} ${details}`, ownDataCommand(model)) : `${start} ${SEE_LOG}`;
  const refused = all.find(({ refusal }) => refusal !== undefined);
  // Even whether the rows fit is computed from them without noise.
  const unfit = isPrivate ? undefined : all.find(({ misfits }) => misfits.length > 0);
  const onNodeFile = all.filter(({ model }) => ownFileOf(model.spec.data, report.node) === undefined);
  const labels = new Set(onNodeFile.flatMap(({ model }) => model.spec.data.label ?? []));
  const warnings = [
    refused &&
      problemOf(
        REASONS.OwnDataOutdated,
        told(
          `The own data were changed, but cannot be used, so model ${refused.model.name} keeps the earlier rows until the validator restarts.`,
          refused.refusal ?? '',
          refused.model,
        ),
      ),
    label !== undefined && labels.size > 1
      ? problemOf(
          REASONS.OwnDataMismatch,
          `data.label of the ValidatorNode makes all Models learn one column, but they have the labels ${[...labels].join(', ')}. ` +
            'Remove it, and give the columns these names.',
        )
      : undefined,
    unfit &&
      problemOf(
        REASONS.OwnDataMismatch,
        told(`The own data do not fit model ${unfit.model.name}.`, listOf(unfit.misfits), unfit.model),
      ),
  ].filter((warning) => warning !== undefined);
  const completed = (entry: ModelReport): ModelReport => {
    const { model, error, age } = all.find(({ model }) => model.uid === entry.uid) ?? {};
    const { problem } = entry;
    const isTold = hasDetails && model !== undefined && error !== undefined && problem?.message === CONCEALED_ERROR;
    return {
      ...entry,
      ...(isTold && { problem: problemOf(problem.reason, withCommand(error, ownDataCommand(model))) }),
      ...(age !== undefined && { ownDataAge: age }),
    };
  };
  return {
    ...report,
    models: report.models.map(completed),
    problems: [...report.problems, ...warnings].slice(0, reportLimits.problems),
  };
}

const listOf = ([first, second, ...more]: readonly string[]): string =>
  [first, second, more.length > 0 && `The log of the validator has ${more.length} more.`].filter(Boolean).join(' ');

const problemOf = (reason: string, message: string): ProblemReport => ({
  reason,
  message: message.slice(0, reportLimits.message),
});
