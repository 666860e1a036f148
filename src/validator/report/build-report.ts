import type { Charter } from '../../membership/index.ts';
import { type ModelReport, type Report, reportLimits, roundRobin } from '../../overlay/index.ts';
import type { Audits } from '../audit/build-audits.ts';
import type { Evidence } from '../evidence/build-evidence.ts';
import { jointReportOf } from '../joint/joint-report.ts';
import { SeatMailbox } from '../joint/seat-mailbox.ts';
import type { Learning } from '../learn/build-learning.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import { DepositWatch } from '../settlement/deposit-watch.ts';
import type { ValidatorContext } from '../start/context.ts';
import { closedHeights } from '../versions/closed-heights.ts';
import type { Versions } from '../versions/versions.ts';
import { withOwnData } from './own-data-report.ts';
import { composeReport, type ReportOptions } from './report.ts';
import { encodeFitting } from './report-size.ts';
import { Reporter } from './reporter.ts';

/** What a validator reports, and what sends the reports. */
export interface Reporting {
  readonly facts: ReportOptions;
  readonly reporter: Reporter;
  readonly mailbox: SeatMailbox;
  readonly deposit: DepositWatch;
}

export function buildReporting(
  {
    options,
    state,
    overlay,
    roster,
    otherOwners,
    votingAges,
    signer,
    settling,
    problems,
    world,
    log,
  }: ValidatorContext,
  { holdings }: Chunks,
  versions: Versions,
  { tasks, jobs, isDone }: Pick<Learning, 'tasks' | 'jobs' | 'isDone'>,
  bases: Bases,
  serving: Required<Pick<ReportOptions, 'serves' | 'servingProblem' | 'stages'>>,
  evidence: Pick<Evidence, 'reported'>,
  audits: Audits,
): Reporting {
  const { peers, others } = roster;
  /** Neighbours first: their ratings count, and a report cannot hold all members of a large network. */
  const rated = (): ReadonlySet<string> =>
    new Set([...peers(), ...others().flatMap(({ peerId }) => (state.reputation.knows(peerId) ? [peerId] : []))]);
  const facts: ReportOptions = {
    node: options.name,
    freeBytes: () => state.chunks.freeBytes(),
    charterSeq: () => overlay.charter?.seq ?? 0,
    peers,
    tasks: () => tasks.list(),
    isJobPaused: (uid) => jobs.isPaused(uid),
    bases,
    latest: (uid) => versions.latest(uid),
    selected: (model) => versions.reports.of(model),
    certifiedAt: (version) => versions.certifiedAt(version),
    serves: serving.serves,
    servingProblem: serving.servingProblem,
    stages: serving.stages,
    holdings,
    volume: state.volume,
    usedBytes: () => state.chunks.usedBytes,
    reputation: state.reputation,
    members: rated,
    audits,
    problems,
    evidence: () => evidence.reported('own'),
    closed: () =>
      closedHeights(overlay, (uid) => versions.votedUpTo(uid)).catch((error: unknown) => {
        log.warn({ err: error }, 'could not find out up to which age this validator has voted; trying again');
        return undefined;
      }),
    clock: world.now,
  };
  const fitting = roundRobin<ModelReport>(reportLimits.models);
  const run = Math.floor(world.random() * 2 ** 48);
  let number = 0;
  const mailbox = new SeatMailbox({
    overlay,
    roster,
    onMail: () => reporter.reportNow(),
    monotonic: world.monotonic,
    log,
  });
  const deposit = new DepositWatch({
    signer,
    charter: () => overlay.charter,
    self: overlay.peerId,
    onNews: () => reporter.reportNow(),
    log,
  });
  /** A seat tells its own owner more, and the others less. */
  const publishAsSeat = async (plain: Report, { joint, models }: Charter): Promise<void> => {
    if (joint === undefined) return;
    const report = {
      ...plain,
      models: plain.models.map((model) => {
        const credit = otherOwners.credit(model.uid);
        return { ...model, ...(isDone(model.uid) && { isDone: true as const }), ...(credit && { credit }) };
      }),
    };
    votingAges.onReport(overlay.peerId, report);
    const shared = jointReportOf(report, {
      joint,
      models: models.map(({ uid }) => uid),
      isForeign: (peer) => roster.ownerOf(peer) !== undefined,
      votingAge: (uid) => votingAges.of(uid),
      evidence: evidence.reported('others'),
    });
    await Promise.all([
      overlay.publishJointReport(encodeFitting(shared)),
      overlay.publish(
        'reports',
        encodeFitting({
          ...report,
          ...(!otherOwners.knowSplits() && { splits: 1 }),
          owners: otherOwners.describe(),
          mail: mailbox.digest,
        }),
      ),
    ]);
  };
  const reporter: Reporter = new Reporter({
    peers: () => peers().length,
    publish: async () => {
      await audits.takeClaims();
      const report = {
        ...withOwnData(await composeReport(facts, fitting), {
          tasks: tasks.list(),
          members: overlay.charter?.members ?? [],
          label: options.ownReading?.label,
        }),
        ...deposit.reported(),
        ...settling.current?.reported(),
        sent: { run, number: number++ },
      };
      if (overlay.charter !== undefined && roster.isSeat()) await publishAsSeat(report, overlay.charter);
      else await overlay.publish('reports', encodeFitting(report));
    },
    sleep: world.sleep,
    onError: (error) => log.warn({ err: error }, 'could not send a report'),
  });
  return { facts, reporter, mailbox, deposit };
}
