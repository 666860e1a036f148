import { everyAgeOf, trains } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import {
  type CharterModel,
  MAX_VOTING_ENTRIES,
  type Member,
  type VotingEntry,
} from '../../network/membership/index.ts';
import type { FullReport, Report } from '../../network/overlay/index.ts';
import {
  highestCorroborated,
  keepsTwoThirds,
  type VotingMember,
  type VotingSet,
  votingSetOf,
  weightOf,
} from '../../network/trust/index.ts';
import { isTwoThirds, minimumVotersOf, trustedVoters, type Weighted, weighted } from './weights.ts';

/** The version of votes that names a voting set. */
const VOTES_WITH_SETS = 2;
/** Entries of a model that are kept after a version above their heights was certified, to check older certificates. */
const KEPT_ENTRIES = 4;

/** What is known of the stake keys that vote. */
export interface VoterStates {
  /** The last report of the validator with this stake key. */
  readonly reportOf: (stakeKey: string) => FullReport | undefined;
  /** Whether no signer can use this stake key any more. */
  readonly isStopped: (stakeKey: string) => boolean;
  /** The last height of a model for which a signer that has stopped voted; undefined if its termination message does not say. */
  readonly lastVoteOf: (stakeKey: string, model: string) => number | undefined;
  /** Whether there is proof that this stake key has voted twice. */
  readonly isConvicted: (stakeKey: string) => boolean;
  /** Whether validators without a report are silent. If not, the operator has only just begun to listen. */
  readonly isListening: boolean;
}

/** What the voting sets of the next charter depend on. */
export interface VotingWorld extends VoterStates {
  /** Models of the next charter. */
  readonly models: readonly CharterModel[];
  /** Validators of the next charter. */
  readonly validators: readonly (VotingMember & Pick<Member, 'labels'>)[];
  /** The recorded charter; undefined if there is none, or it cannot be read. */
  readonly recorded: RecordedVoting | undefined;
}

export interface RecordedVoting {
  readonly seq: number;
  readonly models: readonly Pick<CharterModel, 'uid' | 'voting'>[];
  /** Voting sets that the charter names, by digest. */
  readonly sets: ReadonlyMap<string, VotingSet>;
}

/** The voting sets of the next charter. */
export interface VotingPlan {
  /** By uid of the model. The members vote on models that are missing. */
  readonly voting: ReadonlyMap<string, readonly VotingEntry[]>;
  /** The present and the last set of each model, by digest. */
  readonly sets: ReadonlyMap<string, VotingSet>;
  /** Heights are closed, or a change waits for the heights of the one before: plan again soon, as reports come in. */
  readonly isChanging: boolean;
}

/**
 * Plans which voting set counts for which heights of each model, so that no height is ever counted with two sets:
 * 1. When the validators have changed, the heights from the one after the next on are closed: whoever has this charter does not vote on them.
 * 2. Each validator reports from which height on it has stopped voting with the old set.
 * 3. When two thirds of the old set's weight have, the new set counts from there on. For the old set to certify one of these heights too, a
 *    third of its weight would have to break this promise.
 *
 * Less than a third of the weight may lie. It can neither prevent the new set nor move it to heights that are far away.
 */
export function planVoting(world: VotingWorld): VotingPlan {
  const { models, recorded } = world;
  const ofAll = wantedSet(world);
  const known = new Map(recorded?.sets);
  const voting = new Map<string, readonly VotingEntry[]>();
  let isChanging = false;
  for (const model of models) {
    const own = amongTrainers(world, model);
    const wanted = own === world ? ofAll : wantedSet(own);
    if (wanted !== undefined) known.set(wanted.digest, wanted);
    const before = recorded?.models.find(({ uid }) => uid === model.uid);
    const entries = wanted === undefined ? before?.voting : nextEntries(model, before, wanted, own);
    if (entries !== undefined) voting.set(model.uid, entries);
    const last = entries?.at(-1)?.set;
    isChanging ||= last === '' || (last !== undefined && wanted !== undefined && last !== wanted.digest);
  }
  const used = new Set(
    [...voting.values()].flatMap((entries) =>
      openOnes(entries)
        .slice(-2)
        .map(({ set }) => set),
    ),
  );
  return {
    voting,
    sets: new Map([...known].filter(([digest]) => used.has(digest))),
    isChanging,
  };
}

/** Only those that train a model can judge its versions. */
function amongTrainers(world: VotingWorld, model: CharterModel): VotingWorld {
  if (model.spec.learning.validatorSelector === undefined) return world;
  const validators = world.validators.filter(({ labels }) => trains({ role: 'validator', labels }, model.spec));
  return { ...world, validators, models: [model] };
}

const openOnes = (entries: readonly VotingEntry[]): readonly VotingEntry[] => entries.filter(({ set }) => set !== '');

/**
 * The set that should vote. A new validator is added once it has reported that it understands such votes, so that pods which cannot start, or
 * have an older release, are not counted. Undefined while more than a third of the weight is missing: the few others must not decide alone.
 */
function wantedSet({ validators, models, recorded, reportOf, isConvicted }: VotingWorld): VotingSet | undefined {
  const trusted = trustedVoters(validators, ({ stakeKey }) => isConvicted(stakeKey), minimumVotersOf(models));
  const voters = new Set([...(recorded?.sets.values() ?? [])].flatMap((set) => set.voters.map((one) => one.stakeKey)));
  const ready = trusted.filter(({ stakeKey }) => voters.has(stakeKey) || understands(reportOf(stakeKey)));
  return isTwoThirds(weightOf(ready), weighted(trusted)) ? setOf(ready) : undefined;
}

/** The last sets that were made, by their members. Hashing a thousand stake keys takes a tenth of a second. */
const made = new Map<string, VotingSet | undefined>();
const MAX_CACHED_SETS = 16;

function setOf(members: readonly VotingMember[]): VotingSet | undefined {
  const id = members.map(({ stakeKey, weight }) => `${stakeKey} ${weight}`).join();
  if (!made.has(id)) made.set(id, votingSetOf(members));
  const set = made.get(id);
  dropOldest(made, MAX_CACHED_SETS);
  return set;
}

const understands = (report: Report | undefined): boolean => (report?.votes ?? 1) >= VOTES_WITH_SETS;

function nextEntries(
  model: CharterModel,
  before: Pick<CharterModel, 'voting'> | undefined,
  wanted: VotingSet,
  world: VotingWorld,
): readonly VotingEntry[] | undefined {
  const entries = before?.voting ?? [];
  const last = entries.at(-1);
  const age = Math.max(ageOf(model.uid, wanted, world.reportOf) ?? 0, model.certified?.age ?? 0);
  const closed = { from: heightAfterNext(age, model), set: '' };
  if (last === undefined) {
    if (!canBegin(world)) return undefined;
    // Nobody can have voted on a model that no charter has named.
    const isNew = before === undefined && world.recorded !== undefined;
    return [isNew ? { from: 0, set: wanted.digest } : closed];
  }
  if (last.set === '') return opened(model, entries.slice(0, -1), last, wanted, world);
  if (last.set === wanted.digest) return entries;
  if (last.from < closed.from) return [...withRoom(entries, model), closed];
  // One change after another: the heights of the last one have to be reached first. But a run with an end may never reach them, and needs
  // a set that can certify its last weights.
  const lastSet = world.recorded?.sets.get(last.set);
  const isUrgent = hasEnd(model) && lastSet !== undefined && !keepsTwoThirds(lastSet, wanted.voters);
  if (!isUrgent || entries.length >= MAX_VOTING_ENTRIES - 1) return entries;
  return [...withRoom(entries, model), { from: last.from + everyAgeOf(model.spec), set: '' }];
}

const hasEnd = ({ spec: { code, learning } }: CharterModel): boolean =>
  (code ?? learning.epochs ?? learning.privacy) !== undefined;

/** Whether all validators understand votes with voting sets. Silent ones do not matter if they have at most a third of the weight. */
function canBegin({ validators, reportOf, isListening }: VotingWorld): boolean {
  const all = weighted(validators);
  const reporting = all.voters.filter(({ stakeKey }) => reportOf(stakeKey) !== undefined);
  if (all.total === 0n || !reporting.every(({ stakeKey }) => understands(reportOf(stakeKey)))) return false;
  return reporting.length === all.voters.length || (isListening && isTwoThirds(weightOf(reporting), all));
}

/**
 * The entries without old ones. Entries are at least one height apart, so the heights of the first of {@link MAX_VOTING_ENTRIES} are so far back
 * that votes on them are ignored.
 */
function withRoom(entries: readonly VotingEntry[], { certified }: CharterModel): readonly VotingEntry[] {
  const [, second] = entries;
  if (second === undefined || entries.length < KEPT_ENTRIES) return entries;
  const isDecided = second.from <= (certified?.age ?? 0);
  return isDecided || entries.length >= MAX_VOTING_ENTRIES - 1 ? entries.slice(1) : entries;
}

/** The age of a model in the fleet; undefined if too few have reported it. */
export function ageOf(uid: string, wanted: Weighted, reportOf: VoterStates['reportOf']): number | undefined {
  const ages = wanted.voters.flatMap(({ stakeKey, weight }) => {
    const value = reportOf(stakeKey)?.models.find((model) => model.uid === uid)?.age;
    return value === undefined ? [] : [{ value, weight }];
  });
  return highestCorroborated(ages, wanted.total);
}

/** No validator of a fleet with this age has voted on the height after the next. */
export const heightAfterNext = (age: number, { spec }: CharterModel): number =>
  (Math.floor(age / everyAgeOf(spec)) + 2) * everyAgeOf(spec);

/** The first height from an age on. */
const heightFrom = (age: number, { spec }: CharterModel): number =>
  Math.ceil(age / everyAgeOf(spec)) * everyAgeOf(spec);

/** Names the wanted set for closed heights, once enough of the old set have stopped voting on them. */
function opened(
  model: CharterModel,
  before: readonly VotingEntry[],
  closed: VotingEntry,
  wanted: VotingSet,
  world: VotingWorld,
): readonly VotingEntry[] {
  const last = before.at(-1);
  // The validators are those of the old set again: it stays in use.
  if (last?.set === wanted.digest) return before;
  const { validators, recorded, isStopped, lastVoteOf } = world;
  const old = last === undefined ? weighted(validators) : (recorded?.sets.get(last.set) ?? wanted);
  const reportOf = currentReports(world);
  const promises = old.voters.flatMap(({ stakeKey, weight }) => {
    const lastVote = isStopped(stakeKey) ? lastVoteOf(stakeKey, model.uid) : undefined;
    const from =
      lastVote === undefined ? reportOf(stakeKey)?.closed?.find(({ uid }) => uid === model.uid)?.from : lastVote + 1;
    return from === undefined ? [] : [{ stakeKey, weight, value: Math.max(from, closed.from) }];
  });
  const promised = closedFrom(promises, old);
  if (promised !== undefined) return [...before, { from: heightFrom(promised, model), set: wanted.digest }];

  // Other signers that have stopped for good make no promise and need none, but they may have voted until then. They were probably not ahead of
  // the others: so those report their ages under a charter that was issued after the signers had stopped.
  const known = new Set(promises.map(({ stakeKey }) => stakeKey));
  const stopped = old.voters.filter(({ stakeKey }) => !known.has(stakeKey) && isStopped(stakeKey));
  if (!isTwoThirds(weightOf([...promises, ...stopped]), old)) return [...before, closed];
  if (closed.stopped !== stopped.length) return [...before, { ...closed, stopped: stopped.length }];
  const age = ageOf(model.uid, wanted, reportOf);
  if (age === undefined) return [...before, closed];
  const value = Math.max(heightAfterNext(age, model), closed.from);
  const from = closedFrom([...promises, ...stopped.map(({ weight }) => ({ weight, value }))], old);
  return from === undefined ? [...before, closed] : [...before, { from: heightFrom(from, model), set: wanted.digest }];
}

/** Reports that were sent under the recorded charter. Earlier ones can be about an earlier change. */
const currentReports =
  ({ recorded, reportOf }: VotingWorld): VoterStates['reportOf'] =>
  (stakeKey) => {
    const report = reportOf(stakeKey);
    const seq = recorded?.seq ?? 0;
    if (report === undefined || report.charterSeq < seq) return undefined;
    return { ...report, models: report.models.filter(({ underCharter = report.charterSeq }) => underCharter >= seq) };
  };

/** The first age from which on two thirds of the old set do not vote with it; undefined while fewer have promised that. */
function closedFrom(
  promises: readonly { readonly value: number; readonly weight: number }[],
  old: Weighted,
): number | undefined {
  let sum = 0n;
  for (const { value, weight } of promises.toSorted((a, b) => a.value - b.value)) {
    sum += BigInt(weight);
    if (isTwoThirds(sum, old)) return value;
  }
  return undefined;
}
