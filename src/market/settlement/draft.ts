import { createHash } from 'node:crypto';
import type { CharterJob } from '../../network/membership/index.ts';
import { type Address, type Attestation, type Hex, type JobReport, toHex, type Verdict } from '../chain/index.ts';
import { Credits } from './credits.ts';
import { assignedOf } from './deferred-pay.ts';
import { byKey, type Draft, type Facts, whoSays } from './facts.ts';
import { forgersOf } from './forgers.ts';
import { accountOf, totalOf, workIn } from './job-account.ts';
import { periodsFrom } from './periods.ts';
import { callBytes, MAX_CALL_BYTES } from './size.ts';

/**
 * The `evidence` of a verdict. Validators may have different accusations against one key. With one digest for all of them, the contract
 * itself punishes the key only once.
 */
export const verdictDigest = (network: string, key: Address): Hex =>
  toHex(createHash('sha256').update(`murmuration/verdict/1\0${network}\0${key}`).digest());

/** The jobs that a statement can change. */
export const reportableJobs = ({ chain, electorate }: Facts): readonly CharterJob[] =>
  chain.work.filter(({ isClosed, start }) => !isClosed && start <= electorate.period).sort((a, b) => a.id - b.id);

/** The statement that a voter would propose. Verdicts on workers take only the room that is left. */
export function draftOf(facts: Facts, withForgers = true): Draft {
  let draft = draftForValidators(facts);
  for (const key of withForgers ? forgersOf(facts) : []) {
    const verdict = { key, offence: 'FalseClaim', evidence: verdictDigest(facts.chain.network, key) } as const;
    const next = { ...draft, verdicts: [...draft.verdicts, verdict].sort(byKey) };
    if (callBytes(next, facts.electorate.keys.length) <= MAX_CALL_BYTES) draft = next;
  }
  return draft;
}

function draftForValidators(facts: Facts): Draft {
  const credits = new Credits(facts);
  const reports = reportableJobs(facts).flatMap((job) => {
    const { report } = accountOf(facts, credits, job);
    // A job that is left out had no work.
    return report.work.some(Boolean) || report.abandoned.length > 0 || report.isDone || paysMore(report, job)
      ? [report]
      : [];
  });
  const draft = {
    members: membersOf(facts),
    verdicts: verdictsOf(facts),
    reports,
    versions: versionsOf(facts),
  };
  if (callBytes(draft, facts.electorate.keys.length) <= MAX_CALL_BYTES) return draft;
  // The versions of other models can wait for a later statement.
  return { ...draft, versions: draft.versions.filter(({ job }) => job !== 0) };
}

const paysMore = ({ pays }: JobReport, job: CharterJob): boolean => totalOf(pays) > assignedOf(job);

/** Results are repeated, since an earlier statement may not have arrived for all voters. */
export const versionsOf = (facts: Facts): readonly Attestation[] =>
  facts.versions.filter((version) =>
    version.job === 0 ? isNew(facts, version) : reportableJobs(facts).some(({ id }) => id === version.job),
  );

/** The changes that a quorum wants too, so that one on which owners do not agree yet delays nothing else. */
export function membersOf(facts: Facts): Draft['members'] {
  const isWanted = (key: Address, limit: number): boolean =>
    facts.electorate.isQuorum(whoSays(facts, ({ members }) => members.some((m) => m.key === key && m.limit === limit)));
  return facts.chain.keys
    .filter(({ key, limit, wanted }) => limit !== wanted && isWanted(key, wanted))
    .map(({ key, wanted }) => ({ key, limit: wanted }))
    .sort(byKey);
}

/** The offence of which a quorum has convicted a key. Double votes need no verdict: the contract checks them itself. */
export function offenceOf(facts: Facts, key: Address): Verdict['offence'] | undefined {
  const convicting = (offence: string): readonly Address[] =>
    whoSays(facts, ({ convicted }) => convicted.some((one) => one.key === key && one.offence === offence));
  const [claims, answers] = [convicting('FalseClaim'), convicting('ForgedAnswer')];
  const { electorate } = facts;
  if (!electorate.isQuorum([...claims, ...answers])) return undefined;
  return electorate.weightOf(claims) >= electorate.weightOf(answers) ? 'FalseClaim' : 'ForgedAnswer';
}

export function verdictsOf(facts: Facts): readonly Verdict[] {
  const { keys, network } = facts.chain;
  return keys
    .filter(({ state, isJudged }) => state !== undefined && state !== 'Withdrawn' && isJudged !== true)
    .flatMap(({ key }) => {
      const offence = offenceOf(facts, key);
      return offence === undefined ? [] : [{ key, offence, evidence: verdictDigest(network, key) }];
    })
    .sort(byKey);
}

/** Whether a statement is worth its gas. If not, none is made, and the next one covers its period. */
export function isNeeded(facts: Facts, { members, verdicts, reports, versions }: Draft): boolean {
  const { chain, electorate } = facts;
  const keyOf = (key: Address) => chain.keys.find((one) => one.key === key);
  const needs = (job: CharterJob, report: JobReport | undefined): boolean => {
    if (report?.abandoned.some((key) => job.bonded.includes(key))) return true;
    if (chain.nextPeriod >= job.end) return false;
    // Only a statement lets a job be closed at once, and lets its price rise.
    if (electorate.period + 1 >= job.end || BigInt(job.price) < BigInt(job.maxPrice)) return true;
    const unsettled = periodsFrom(Math.max(chain.nextPeriod, job.start), electorate.period);
    return report !== undefined && (report.isDone || unsettled.some((one) => workIn(report, electorate.period, one)));
  };
  const reportOf = ({ id }: CharterJob) => reports.find((report) => report.job === id);
  return (
    members.some(({ key, limit }) => keyOf(key)?.limit !== limit) ||
    verdicts.some(({ key }) => keyOf(key)?.isJudged !== true) ||
    versions.some((version) => isNew(facts, version)) ||
    reportableJobs(facts).some((job) => needs(job, reportOf(job)))
  );
}

function isNew({ chain, earlier }: Facts, { job, version }: Attestation): boolean {
  if (job !== 0) return chain.work.some(({ id, result }) => id === job && result?.version !== version);
  return !earlier.some(
    ({ period, accounts }) => period < chain.nextPeriod && accounts.versions.some((one) => one.version === version),
  );
}
