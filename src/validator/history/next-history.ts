/**
 * Decides which version is approved, and which earlier ones are kept. Pure. See ADR 97.
 *
 * A run is the training between two changes of data or spec. Within a run, each better version replaces the approved one at once. The first
 * version of another run must pass the gate, and the version that it replaces becomes an earlier one.
 */
import { leadShareOf } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import type { CharteredVersion } from '../../network/membership/index.ts';
import type { StoredVersionReport } from '../../network/overlay/index.ts';
import { weightOf } from '../../network/trust/index.ts';
import type { History, Run } from '../volume/history-store.ts';
import type { Candidate, HistoryWorld, Opinion } from './types.ts';
import { unreadBestOf, verdictOn } from './verdict.ts';

type Version = StoredVersionReport;

/** The present run, and its best version. */
interface Present {
  readonly run: Run;
  readonly candidate: Candidate;
}

export function nextHistory(saved: History, world: HistoryWorld): History {
  const history = withoutWithdrawn(saved, world);
  const present = presentOf(history.run, world);
  if (present === undefined) return history;
  const before = history.approved;
  const isHere = before !== undefined && world.runDigestOf(before.cid) !== undefined;
  // Otherwise a version would be forgotten if another one was pinned or promoted while this validator was stopped.
  if (before !== undefined && !isHere && world.isReadingManifests) return history;
  const chosen = world.isPinned ? (world.pinned ?? before) : choose(before, present, world);
  if (chosen === undefined || (!world.isPinned && world.rollback?.isWithdrawn(chosen))) return history;
  const isReplaced = before !== undefined && !areOfOneRun(before, chosen, present.run, world);
  const recorded = knownAbout(chosen.cid, history, world);
  // If the data change before a better version is measured, the lead of the one before it stands for the run.
  const recordedLead = recorded?.lead ?? (isReplaced ? undefined : before?.lead);
  // After new own data, a version is measured again on rows that it was not trained for. Shuffled labels would take its lead away.
  // Example: version 100 had .86 on the first file, and has .50 on a shuffled one. If the task then restarts, it does not know for a moment
  // since when it has its rows, but the .50 is still remembered. So an unknown age counts as later, and the .86 stays.
  const rowsFrom = world.ownDataAge ?? (world.hasOwnProbe ? Number.POSITIVE_INFINITY : -1);
  // The rows of code may have changed whenever a version is measured for the second time.
  const isMeasuredAgain = world.hasUnseenRows === true && recorded?.metrics !== undefined;
  const isOnLaterRows = recordedLead !== undefined && (chosen.age <= rowsFrom || isMeasuredAgain);
  const { metrics: _metrics, lead: _lead, ...unmeasured } = chosen;
  const { until: _until, ...approved } = {
    ...recorded,
    ...(recordedLead && { lead: recordedLead }),
    ...(isOnLaterRows ? unmeasured : chosen),
  };
  // A restored version only stands in. Otherwise a series of forgers could push all others out of the history.
  const isKept = isHere && before.cid !== world.rollback?.restored?.cid;
  const earlier = [...(isReplaced && isKept ? [{ ...before, until: world.now }] : []), ...history.earlier]
    .filter(({ cid }) => cid !== approved.cid && !world.isLost(cid))
    .slice(0, world.length);
  const next: History = { v: 1, approved, earlier, run: present.run };
  return deepEqual(next, history) ? history : next;
}

/** The restored version takes the place of a withdrawn one, and its lead, so that the gate has something to compare with. */
function withoutWithdrawn(history: History, { rollback, isPinned }: HistoryWorld): History {
  if (rollback === undefined) return history;
  const { approved, ...rest } = history;
  const earlier = history.earlier.filter((one) => !rollback.isWithdrawn(one));
  if (approved === undefined || isPinned || !rollback.isWithdrawn(approved)) return { ...history, earlier };
  const { restored } = rollback;
  const known = restored === undefined ? earlier[0] : earlier.find(({ cid }) => cid === restored.cid);
  const instead = known ?? (restored && { ...restored, ...(approved.lead && { lead: approved.lead }) });
  return { ...rest, earlier, ...(instead && { approved: instead }) };
}

/** Undefined while there is no candidate, or its run cannot be told. */
function presentOf(known: Run | undefined, world: HistoryWorld): Present | undefined {
  const { candidate, hasOwnProbe, isListening, isPinned } = world;
  if (candidate === undefined || unreadBestOf(known, world) !== undefined) return undefined;
  // After a restart, nothing shows new own data until the trainers have read them.
  const mayMissOwnData = hasOwnProbe && (isListening || ownDataAgesOf(world).length === 0);
  if (known === undefined || !mayMissOwnData) return { candidate, run: runOf(known, candidate, world) };
  return isPinned || known.best?.cid === candidate.version.cid ? { candidate, run: known } : undefined;
}

const ownDataAgesOf = ({ ownDataAge, otherOwnDataAges }: HistoryWorld): readonly number[] =>
  ownDataAge === undefined ? otherOwnDataAges : [ownDataAge, ...otherOwnDataAges];

/** Continues the known run, or begins a new one with the candidate. */
function runOf(known: Run | undefined, candidate: Candidate, world: HistoryWorld): Run {
  const { runDigest, validationLoss, version } = candidate;
  // Manifests do not show a change of the validators' own data.
  const hasNewOwnData = (from: number): boolean => ownDataAgesOf(world).some((age) => from <= age && age < version.age);
  // Within a run, the loss of the best version only falls, so a higher one shows that another run has begun. For example, a user sends file A,
  // then B, then A again. A validator that was away during B sees the same digest as before, and only the loss tells it of the change.
  const hasHigherLoss = (validationLoss ?? 0) > (known?.validationLoss ?? Number.POSITIVE_INFINITY);
  const goesOn =
    known?.digest === runDigest && known.from <= version.age && !hasHigherLoss && !hasNewOwnData(known.from);
  const score = candidate.score ?? (goesOn ? known.score : undefined);
  return {
    digest: runDigest,
    from: goesOn ? known.from : version.age,
    best: { cid: version.cid, age: version.age },
    ...(validationLoss !== undefined && { validationLoss }),
    ...(score && { score }),
  };
}

function areOfOneRun(a: Version, b: Version, run: Run, { runDigestOf }: HistoryWorld): boolean {
  const isPresent = ({ age }: Version): boolean => age >= run.from;
  return a.cid === b.cid || (runDigestOf(a.cid) === runDigestOf(b.cid) && isPresent(a) === isPresent(b));
}

/** The version to approve, if none is pinned; undefined while this validator cannot know it. */
function choose(before: Version | undefined, present: Present, world: HistoryWorld): Version | undefined {
  const { run, candidate } = present;
  const { gate, newestAge } = world;
  if (gate === undefined) return candidate.version;
  if (before === undefined) return chooseFirst(candidate, world);
  const held = heldByMost(world.opinions, world.totalWeight, world);
  const approved = held === undefined || (held.cid === before.cid && before.lead !== undefined) ? before : held;
  const isPromoted = gate.promoted !== undefined && run.from <= gate.promoted && gate.promoted <= newestAge;
  const isOwnVote = verdictOn(run, approved, gate, world).state === 'passed';
  const passing = world.opinions.filter(({ approves = 0 }) => run.from <= approves && approves <= newestAge);
  const hasPassed = 2n * (weightOf(passing) + (isOwnVote ? world.ownWeight : 0n)) > world.totalWeight;
  const goesOn = approved.age >= run.from && world.runDigestOf(approved.cid) === run.digest;
  if (goesOn || isPromoted || hasPassed) return candidate.version;
  return newerInCharter(approved, world) ?? approved;
}

/** A validator with an empty volume must not mistake a held-back version for the first version of the Model. */
function chooseFirst(candidate: Candidate, world: HistoryWorld): Version | undefined {
  const { opinions, chartered, newestAge, isListening, totalWeight, ownWeight } = world;
  if (isListening) return undefined;
  const informed = opinions.filter(({ approves }) => approves !== undefined);
  const holding = informed.filter(({ heldBack }) => heldBack !== undefined);
  if (2n * weightOf(holding) > weightOf(informed)) return heldByMost(holding, weightOf(holding), world);
  // One that still approves the charter's version may not know the candidate yet, so its silence is no consent.
  // Example: the charter approves 700, and 1500 is bad. A trainer that has just started reports 700, but no hold on 1500 yet.
  const isBehind = ({ approves }: Opinion): boolean =>
    approves === chartered?.approved?.age && approves !== candidate.version.age;
  const against = informed.filter((one) => one.heldBack !== undefined || isBehind(one));
  // A single trainer may lie. It takes most of the others to overrule the charter, or a trainer that holds the version back.
  if (2n * (weightOf(informed) - weightOf(against)) > totalWeight - ownWeight) return candidate.version;
  if (chartered?.approved === undefined) return holding.length === 0 ? candidate.version : undefined;
  if (chartered.isHeld !== true && against.length === 0) return candidate.version;
  return chartered.approved.age <= newestAge ? fromCharter(chartered.approved) : undefined;
}

/** The version that trainers with more than half of a weight keep serving instead of a held-back one. */
function heldByMost(opinions: readonly Opinion[], total: bigint, { newestAge }: HistoryWorld): Version | undefined {
  // Those that let the candidate pass are about to serve it.
  const holding = opinions.filter(({ heldBack }) => heldBack !== undefined && heldBack.state !== 'passed');
  const groups = Map.groupBy(holding, ({ heldBack }) => `${heldBack?.approved.cid} ${heldBack?.approved.age}`);
  const most = [...groups.values()].find((group) => 2n * weightOf(group) > total);
  // The greatest of their leads counts, so that none of them can lower the bar.
  const shareOf = ({ lead }: Version): number => (lead === undefined ? -Number.MAX_VALUE : leadShareOf(lead));
  const [approved] = (most ?? [])
    .flatMap(({ heldBack }) => heldBack?.approved ?? [])
    .sort((a, b) => shareOf(b) - shareOf(a));
  return approved !== undefined && approved.age <= newestAge ? approved : undefined;
}

/** A server that was away while a version passed the gate learns of it from the charter, if no trainer runs any more. */
function newerInCharter(approved: Version, world: HistoryWorld): Version | undefined {
  const named = world.chartered?.approved;
  const isAlone = world.ownWeight === 0n && world.opinions.length === 0 && !world.isListening;
  const isNewer = named !== undefined && approved.age < named.age && named.age <= world.newestAge;
  return isAlone && isNewer ? fromCharter(named) : undefined;
}

/** What was recorded about a version. Its metrics cannot be measured again once its data are replaced. */
function knownAbout(cid: string, { approved, earlier }: History, { chartered }: HistoryWorld): Version | undefined {
  const named = [chartered?.approved ?? [], chartered?.earlier ?? []].flat().map(fromCharter);
  const records = [...(approved === undefined ? [] : [approved]), ...earlier, ...named].filter(
    (one) => one.cid === cid,
  );
  // A successor without data has recorded the version without a lead.
  const lead = records.find((one) => one.lead !== undefined)?.lead;
  return records[0] && { ...records[0], ...(lead && { lead }) };
}

const fromCharter = ({ version, ...rest }: CharteredVersion): Version => ({ cid: version, ...rest });
