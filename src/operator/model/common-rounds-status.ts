/** `status.commonRounds`, and what it adds to condition Learning. Pure. */
import {
  awaitedMembersText,
  type CommonRoundsStatus,
  endedByText,
  hasCommonRounds,
  hasSecureSum,
  MAX_LISTED_MEMBERS,
  REASONS,
  type ShownRounds,
  STOPPED_FOR_HARM,
} from '../../api/index.ts';
import { effectiveSpec, isSuspended } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import type { Findings } from './findings.ts';
import { type FindMajority, majorityAmong, medianOf } from './majority.ts';
import { observedTrainingOf } from './observed-training.ts';
import { isCurrent, isScaledToZero, type RecentReport, type Reported, recentReports } from './world.ts';

interface RoundsOptions {
  /** About the present spec and data. */
  readonly reports: readonly RecentReport[];
  /** The recorded status is about other data, or about weights that are gone. */
  readonly isOutdated: boolean;
  readonly isCodeFinished: boolean;
}

type Progress = Pick<CommonRoundsStatus, 'round' | 'members' | 'best' | 'optimizerBeganAgain' | 'summed'>;

/** What is recorded stays while no majority reports, as during sleep, but not beyond a change of spec or data. */
export function commonRoundsStatus(
  world: Reported,
  { reports, isOutdated, isCodeFinished }: RoundsOptions,
): ShownRounds | undefined {
  const { model } = world;
  if (!hasCommonRounds(effectiveSpec(model))) return undefined;
  const isSameRun = !isOutdated && model.status?.observedTraining?.specDigest === observedTrainingOf(model).specDigest;
  const kept = isSameRun ? model.status?.commonRounds : undefined;
  if (isCodeFinished && kept?.final) return kept;
  const majority = majorityAmong(world, reports);
  const says = (flag: 'plateau' | 'final' | 'endedUntrained' | 'slowExchange'): boolean =>
    majority(({ commonRounds }) => commonRounds && commonRounds[flag] === true)?.claim ?? kept?.[flag] === true;
  const isFinal = model.spec.code === undefined ? says('final') && !mayHaveNewRows(world, kept) : isCodeFinished;
  const waits = isFinal || isSuspended(model) || isScaledToZero(world) ? {} : waitsOf(world, reports);
  const progress = progressOf(majority) ?? kept;
  if (progress === undefined && Object.keys(waits).length === 0) return undefined;
  const { round = 0, members = [], best, optimizerBeganAgain, summed } = progress ?? {};
  const shown = members.map(({ share, trust, ...one }) => ({
    ...one,
    ...(share !== undefined && { share: String(Number(Number(share).toPrecision(3))) }),
    ...(trust !== undefined && { trust: String(Number(Number(trust).toPrecision(3))) }),
  }));
  return {
    round,
    members: shown,
    ...(best && { best }),
    ...(optimizerBeganAgain && { optimizerBeganAgain }),
    // Readers of the status tell by it that there is a secure sum, also before the first one.
    ...(hasSecureSum(model.spec) && { summed: summed ?? {} }),
    ...waits,
    ...(says('slowExchange') && { slowExchange: true }),
    ...(says('plateau') && { plateau: true }),
    ...(says('endedUntrained') && { endedUntrained: true }),
    ...(isFinal && { final: true }),
  };
}

/** Validators report at different moments. While their rounds differ, the report with the median round is shown. */
function progressOf(majority: FindMajority): Progress | undefined {
  const agreed = majority(
    ({ commonRounds: one }) =>
      one && {
        round: one.round,
        members: one.members,
        best: one.best,
        optimizerBeganAgain: one.optimizerBeganAgain,
        summed: one.summed,
      },
  );
  if (agreed !== undefined) return agreed.claim;
  const { reports = [] } = majority(({ commonRounds }) => commonRounds && true) ?? {};
  const median = medianOf(reports, ({ report }) => report.commonRounds?.round) ?? 0;
  return reports
    .flatMap(({ report }) => report.commonRounds ?? [])
    .sort((a, b) => a.round - b.round)
    .findLast(({ round }) => round <= median);
}

/** One validator with new own rows makes the rounds go on, and the others learn that only after it has read them. */
function mayHaveNewRows(world: Reported, kept: ShownRounds | undefined): boolean {
  const { model } = world;
  if (model.spec.data?.partition !== 'own') return false;
  return recentReports(world).some(({ report }) => {
    const { commonRounds, problem, isResuming } = report;
    const isOnlyRestarting = kept?.final && (commonRounds === undefined || isResuming);
    return problem === undefined && !isOnlyRestarting && !(commonRounds?.final && isCurrent(model, report));
  });
}

/** Those who wait may be no majority, since the others are away. So a wait counts unless most of those who report deny it. */
function waitsOf(
  { learners }: Reported,
  all: readonly RecentReport[],
): Pick<ShownRounds, 'waitingFor' | 'outdated' | 'lacksQuorum'> {
  const reports = all.filter(({ report }) => report.commonRounds !== undefined);
  const present = learners.filter(({ node }) => reports.some((one) => one.node === node));
  const majority = majorityAmong({ learners: present }, reports);
  const namedIn = (field: 'waitingFor' | 'outdated'): string[] =>
    [...new Set(reports.flatMap(({ report }) => report.commonRounds?.[field] ?? []))]
      .filter((name) => majority(({ commonRounds }) => commonRounds?.[field]?.includes(name) === true)?.claim ?? true)
      .sort()
      .slice(0, MAX_LISTED_MEMBERS);
  const [waitingFor, outdated] = [namedIn('waitingFor'), namedIn('outdated')];
  const lacksQuorum =
    majority(({ commonRounds }) => commonRounds?.lacksQuorum === true)?.claim ??
    reports.some(({ report }) => report.commonRounds?.lacksQuorum);
  return {
    ...(waitingFor.length > 0 && { waitingFor }),
    ...(outdated.length > 0 && { outdated }),
    ...(lacksQuorum && { lacksQuorum }),
  };
}

/** The other reasons name an end or a cause, which says more than a wait. */
const WITHOUT_CAUSE: readonly string[] = [REASONS.Reconciled, REASONS.Pending, REASONS.Stuck];

/** Makes condition Learning say whom the present round waits for. */
export function withAwaitedMembers(learning: DesiredCondition, { model, commonRounds }: Findings): DesiredCondition {
  const awaited = awaitedMembersText(commonRounds);
  if (awaited === undefined || !WITHOUT_CAUSE.includes(learning.reason)) return learning;
  if (commonRounds?.lacksQuorum) {
    const command = model.status?.agreedUid === undefined ? 'murmur status' : 'murmur network status';
    return falseCondition('Learning', REASONS.QuorumLost, `${awaited} See ${command}.`);
  }
  // A built-in model counts as stuck after a minute, which is less than an absent member is awaited.
  if (learning.reason === REASONS.Stuck && model.spec.code === undefined)
    return falseCondition('Learning', REASONS.Pending, awaited);
  return { ...learning, message: `${awaited} ${learning.message}` };
}

const NO_ROUND = 'The run has ended, since too few members had rows or privacy steps to train with.';

/** Makes condition Learning say so if a run was cut short. That must not look like one of the usual ends, or like no end. */
export function withEarlyEnd(learning: DesiredCondition, { model, commonRounds }: Findings): DesiredCondition {
  if (commonRounds === undefined || !(commonRounds.final || commonRounds.endedUntrained)) return learning;
  if (commonRounds.summed?.stoppedForHarm) return falseCondition('Learning', REASONS.StoppedForHarm, STOPPED_FOR_HARM);
  const ended = endedByText(commonRounds);
  if (commonRounds.endedUntrained) {
    const again =
      model.status?.agreedUid === undefined
        ? 'create a new Model'
        : 'agree on another run: murmur network experiment --fresh';
    const message = `${ended ?? NO_ROUND} No round was trained. Check the rows and the code, and then ${again}`;
    return falseCondition('Learning', REASONS.NothingTrained, message);
  }
  if (ended === undefined) return learning;
  return WITHOUT_CAUSE.includes(learning.reason)
    ? falseCondition('Learning', REASONS.RoundsCompleted, ended)
    : { ...learning, message: `${ended} ${learning.message}` };
}
