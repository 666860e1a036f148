import type { CharterJob } from '../../network/membership/index.ts';
import type { Address, Attestation, JobReport } from '../chain/index.ts';
import { Credits } from './credits.ts';
import { isNeeded, membersOf, offenceOf, reportableJobs, verdictDigest, verdictsOf, versionsOf } from './draft.ts';
import type { Draft, Facts } from './facts.ts';
import { forgersOf, isOutside } from './forgers.ts';
import { accountOf, type JobAccount, quoteOf, totalOf, workIn } from './job-account.ts';
import { periodsFrom } from './periods.ts';
import { callBytes, MAX_CALL_BYTES } from './size.ts';

/** Work and new pay may differ from a voter's own by one part in so many. */
const TOLERANCE_PARTS = 50n;

export interface CheckOptions {
  /** Whether the voter has checked a version against its certificate and its bytes. */
  readonly isChecked: (version: Attestation) => boolean;
  /**
   * Whether a quorum has approved the draft. Sheets that came later may have changed the voter's own figures, so only what must never
   * happen is checked then.
   */
  readonly isApproved: boolean;
}

/** Why a voter does not sign a draft; undefined if it does. That can change with its charter, or when sheets and versions arrive. */
export function objectionTo(draft: Draft, facts: Facts, options: CheckOptions): string | undefined {
  const { isChecked, isApproved } = options;
  const lists = [draft.members.map(({ key }) => key), draft.verdicts.map(({ key }) => key)];
  if (!lists.every(isAscending) || !isAscending(draft.reports.map(({ job }) => job))) return 'its lists are not sorted';
  const bytes = callBytes(draft, facts.electorate.keys.length);
  if (bytes > MAX_CALL_BYTES) return `its ${bytes} bytes do not fit into a transaction; lower maxJobs`;
  // A job can be closed during the vote. Its result is then no longer checked, but voters may have committed to the draft.
  const isFinal = ({ job }: Attestation): boolean =>
    isApproved && facts.chain.work.some(({ id, isClosed }) => id === job && isClosed);
  const [first] = [
    ...wrongKeys(draft, facts, isApproved),
    ...wrongVersions(draft, (version) => isFinal(version) || isChecked(version)),
    ...wrongJobs(draft, facts, isApproved),
    ...(isApproved ? [] : omissions(draft, facts)),
  ];
  return first;
}

function* wrongKeys({ members, verdicts }: Draft, facts: Facts, isApproved: boolean): Iterable<string> {
  const { keys, network } = facts.chain;
  for (const { key, limit } of members)
    if (keys.find((one) => one.key === key)?.wanted !== limit)
      yield `the charter does not give ${key} the limit ${limit}`;
  const forgers = new Set(forgersOf(facts));
  // The quorum that has approved a verdict on a worker had the sheets for it, even if one was withdrawn since.
  const isForger = (key: Address): boolean => forgers.has(key) || (isApproved && isOutside(facts, key));
  for (const { key, evidence } of verdicts)
    if ((offenceOf(facts, key) === undefined && !isForger(key)) || evidence !== verdictDigest(network, key))
      yield `no quorum has convicted ${key}`;
}

function* wrongVersions({ versions }: Draft, isChecked: CheckOptions['isChecked']): Iterable<string> {
  if (new Set(versions.map(({ model }) => model)).size < versions.length) yield 'it has two versions of one model';
  // All are asked for, since that starts their checks.
  for (const { version } of versions.filter((one) => !isChecked(one)))
    yield `the version ${version} is not known as the best certified one, or its bytes have not been checked yet`;
}

function* omissions(draft: Draft, facts: Facts): Iterable<string> {
  for (const { key } of membersOf(facts))
    if (!draft.members.some((one) => one.key === key)) yield `it leaves out the limit of ${key}`;
  for (const { key } of verdictsOf(facts))
    if (!draft.verdicts.some((one) => one.key === key)) yield `it leaves out the verdict on ${key}`;
  for (const { job } of versionsOf(facts))
    if (job !== 0 && !draft.versions.some((one) => one.job === job)) yield `it leaves out the result of job ${job}`;
  if (!isNeeded(facts, draft)) yield 'it changes nothing';
}

function* wrongJobs({ reports, versions }: Draft, facts: Facts, isApproved: boolean): Iterable<string> {
  for (const { job, pays } of reports) {
    const known = facts.chain.work.find(({ id }) => id === job);
    if (known === undefined) yield `job ${job} is not known`;
    // The contract would ignore this report, but the next statement would repeat its pay, its end and its lost bonds.
    else if (known.start > facts.electorate.period) yield `job ${job} has not begun`;
    // Such entries would fill the charters of all owners.
    if (pays.some(({ amount }) => amount === 0n)) yield `job ${job}: it lists a key without pay`;
  }
  const credits = new Credits(facts);
  // The proposer may have a job's first result before this voter would offer it. Versions are checked on their own.
  const attested = { ...facts, versions: [...facts.versions, ...versions] };
  for (const job of reportableJobs(facts)) {
    const own = accountOf(attested, credits, job);
    const omitted = { job: job.id, work: [], pays: [], abandoned: [], isDone: false };
    const listed = reports.find((report) => report.job === job.id) ?? omitted;
    const onChain = job.pays.map(({ key, amount }) => ({ key, amount: BigInt(amount) }));
    const report = listed.pays.length > 0 ? listed : { ...listed, pays: onChain };
    const faults = [...faultsOf(report, own, job, facts), ...(isApproved ? [] : differences(report, own, job, facts))];
    for (const fault of faults) yield `job ${job.id}: ${fault}`;
  }
}

/** What follows from the chain and from certified statements. */
function* faultsOf(report: JobReport, own: JobAccount, job: CharterJob, facts: Facts): Iterable<string> {
  const { period } = facts.electorate;
  for (const one of periodsFrom(own.unsettled, own.open - 1))
    if ((workIn(report, period, one) ?? 0) !== (workIn(own.report, period, one) ?? 0))
      yield `the work of period ${one} differs from the certified statement`;
  if (!isAscending(report.pays.map(({ key }) => key))) yield 'the pay is not sorted';
  if (totalOf(report.pays) > quoteOf(facts, job, report).earned) yield 'the pay exceeds what the work has earned';
  const pays = new Map(report.pays.map(({ key, amount }) => [key, amount]));
  for (const [key, amount] of own.assigned) if ((pays.get(key) ?? 0n) < amount) yield `it takes pay away from ${key}`;
}

/** What follows from the sheets. */
function* differences(report: JobReport, own: JobAccount, job: CharterJob, facts: Facts): Iterable<string> {
  const { period } = facts.electorate;
  for (const one of periodsFrom(own.open, period)) {
    const [theirs = 0, ours = 0] = [workIn(report, period, one), workIn(own.report, period, one)];
    if (!isClose(BigInt(theirs), BigInt(ours))) yield `the work of period ${one} is ${ours}, not ${theirs}`;
  }
  const [theirs, ours] = [report, own.report].map(({ pays }) => new Map(pays.map(({ key, amount }) => [key, amount])));
  for (const { key } of [...report.pays, ...own.report.pays]) {
    const before = own.assigned.get(key) ?? 0n;
    const [given, due] = [(theirs?.get(key) ?? 0n) - before, (ours?.get(key) ?? 0n) - before];
    if (!isClose(given, due)) yield `the new pay of ${key} is ${due}, not ${given}`;
  }
  for (const key of report.abandoned) if (!own.idle.includes(key)) yield `${key} has not abandoned it`;
  for (const key of own.report.abandoned) if (!report.abandoned.includes(key)) yield `${key} has abandoned it`;
  if (facts.chain.nextPeriod < job.end && report.isDone !== own.report.isDone)
    yield own.report.isDone ? 'it has reached its target' : 'it has not reached its target';
}

const isClose = (theirs: bigint, ours: bigint): boolean =>
  (theirs > ours ? theirs - ours : ours - theirs) * TOLERANCE_PARTS <= ours;

const isAscending = <T extends string | number>(values: readonly T[]): boolean =>
  values.every((value, index) => index === 0 || (values[index - 1] ?? value) < value);
