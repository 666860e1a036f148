/** What the spec and the charter mean for common rounds. Pure. */
import {
  DEFAULT_CODE_TIMEOUT_SECONDS,
  everyAgeOf,
  hasOwnProbe,
  hasSecureSum,
  isAsynchronous,
  leastOwnersOf,
  MAX_ROUND_VOTERS,
  maxShareOf,
  secureSumProblem,
  settingsOf,
  skippingProblem,
  type TrainingSpec,
} from '../../../../api/index.ts';
import { ModelError, type PartitionSlot } from '../../../../ml/data/index.ts';
import { sha256OfJson } from '../../../../ml/learning/index.ts';
import type { Member } from '../../../../network/membership/index.ts';
import { idOfGroup, nameOfGroup } from '../../../../network/membership/index.ts';
import { weightOf } from '../../../../network/trust/index.ts';
import type { Group } from './agreement/group.ts';
import type { Patience } from './agreement/presence.ts';
import { EDITION } from './protocols.ts';
import { MIN_FOR_MAJORITY } from './rules/figures.ts';
import { MAX_JUDGES, type RunRules } from './rules/state.ts';

/** Long enough for a pod to start again. */
const ABSENT_MS = 120_000;

type Validator = Pick<Member, 'peerId' | 'name' | 'weight' | 'owner'> & Partial<Pick<Member, 'stakeKey'>>;

export interface Fleet {
  /** The name in votes. */
  readonly network: string;
  /** The trainers of the own owner. */
  readonly own: readonly Validator[];
  /** Those of all owners; undefined unless the network is joint. */
  readonly seats: readonly Validator[] | undefined;
  /** The number of their agreement. With it, owners that come together again form a new group, in which no old note counts. */
  readonly agreement?: number | undefined;
  /** Whether that agreement names a chain. */
  readonly isOnChain?: boolean | undefined;
  /** Whether the owners have deposits on a chain. The weights of their seats are their stakes then. */
  readonly hasStakes?: boolean;
}

/** What a group trains. See GroupName. */
export interface Subject {
  readonly uid: string;
  readonly run: string;
}

/** In one fleet each validator has one vote, so that a change of stake does not end the group. @throws ModelError */
export function groupOf(fleet: Fleet, { uid, run }: Subject, quorum: string): Group {
  const { network, own, seats, agreement = 0 } = fleet;
  const voters = (seats ?? own)
    .map(({ peerId, name, owner, weight }) => ({ peerId, name: owner ?? name, weight: seats ? weight : 1 }))
    .sort((a, b) => (a.peerId < b.peerId ? -1 : 1));
  if (voters.length > MAX_ROUND_VOTERS)
    throw new ModelError(
      `learning.commonRounds is for up to ${MAX_ROUND_VOTERS} validators, but there are ${voters.length}. Choose fewer with learning.validatorSelector.`,
    );
  const votes = ({ peerId }: Validator): boolean => voters.some((voter) => voter.peerId === peerId);
  const stakeKeyOf = (peer: string): string => seats?.find(({ peerId }) => peerId === peer)?.stakeKey ?? '';
  const liable = ownersOf(fleet) < MIN_FOR_MAJORITY ? [] : voters;
  const stakes = liable.map(({ peerId }) => ({ peerId, stakeKey: stakeKeyOf(peerId) }));
  const isOnChain = fleet.isOnChain === true && stakes.length > 0;
  const terms = sha256OfJson([EDITION, agreement, quorum, voters, ...(isOnChain ? ['chain'] : [])]);
  const facts = { network, uid, run, terms, stakes };
  const name = nameOfGroup(facts);
  return {
    ...(stakes.length > 0 && { facts }),
    ...(isOnChain && { isOnChain }),
    ...{ ...name, id: idOfGroup(name), storedId: sha256OfJson([network, run, quorum, voters]), voters, quorum },
    ownSeats: seats === undefined ? [] : own.filter(votes).map(({ peerId }) => peerId),
    followers: own.filter((one) => !votes(one)).map(({ peerId, name }) => ({ peerId, name })),
  };
}

/** The group of a Model with `learning.secureSum`. Unless it skips absent owners, nothing is decided without any one seat. @throws ModelError */
export function maskedGroupOf(fleet: Fleet, subject: Subject, skipsAbsent: boolean): Group {
  const owners = ownersOf(fleet);
  const problem = secureSumProblem(fleet.seats && owners) ?? (skipsAbsent ? skippingProblem(owners) : undefined);
  if (problem !== undefined) throw new ModelError(problem);
  const group = groupOf({ ...fleet, seats: fleet.seats?.map((seat) => ({ ...seat, weight: 1 })) }, subject, '1/1');
  return skipsAbsent ? { ...group, leastOwners: leastOwnersOf(owners) } : group;
}

const ownersOf = ({ seats }: Fleet): number => new Set(seats?.map(({ owner }) => owner)).size;

/** No owner counts more than twice its share of the stake, so a small deposit cannot buy much influence with false rows. */
function stakeLimitsOf(seats: readonly Validator[]): ReadonlyMap<string, number> {
  const owners = [...Map.groupBy(seats, ({ owner = '' }) => owner)];
  return new Map(owners.map(([owner, own]) => [owner, (2 * Number(weightOf(own))) / Number(weightOf(seats))]));
}

/** What a round adds to the age. */
export function stepsOf(spec: TrainingSpec): number {
  if (spec.code !== undefined) return 1;
  return settingsOf(spec).localSteps;
}

/** @param pinsFirst whether `serving.version` names the restored weights. Each owner has its own, so it counts only in one fleet */
export function rulesOf(spec: TrainingSpec, fleet: Fleet, pinsFirst = false): RunRules {
  const { own, seats } = fleet;
  const { code, learning, architecture } = spec;
  const isAdapter = architecture.pretrained?.lora !== undefined;
  const owners = ownersOf(fleet);
  const maxShare = seats === undefined ? 1 : maxShareOf(learning.commonRounds, owners);
  return {
    steps: stepsOf(spec),
    everyAge: everyAgeOf(spec),
    rounds: code?.rounds ?? Number.POSITIVE_INFINITY,
    // A comparison waits for all members.
    comparesOften: code === undefined && !isAdapter && !isAsynchronous(spec),
    keepsBest: pinsFirst && seats === undefined,
    patience: settingsOf(spec).patience,
    minDelta: learning.earlyStopping?.minDelta,
    stopsEarly: learning.earlyStopping !== undefined,
    best: code?.best,
    shortens: learning.clip !== 'none',
    needsNoFigures: code !== undefined,
    maxShare,
    stakeLimits: fleet.hasStakes && maxShare < 1 ? stakeLimitsOf(seats ?? []) : undefined,
    distrusted: owners < MIN_FOR_MAJORITY ? 0 : Math.max(1, Math.floor((owners - 1) / 3)),
    // Judging makes each round slower, so built-in models of a fleet go without. Code gives verdicts only if it has passed `validation`.
    judgesInFleet: code !== undefined && !seats && own.length >= MIN_FOR_MAJORITY && own.length <= MAX_JUDGES,
    masks: hasSecureSum(spec) ? { sumsTests: code === undefined && hasOwnProbe(spec.data) } : undefined,
  };
}

/**
 * The validators of a fleet divide the validation rows of an adapter if all have the same ones, since a pass over them takes seconds.
 * Undefined where each measures all its rows.
 */
export function validationPartOf(
  spec: TrainingSpec,
  { seats }: Fleet,
  { voters }: Group,
  self: string,
): PartitionSlot | undefined {
  const index = voters.findIndex(({ peerId }) => peerId === self);
  const isDivided = spec.architecture.pretrained?.lora !== undefined && !hasOwnProbe(spec.data) && seats === undefined;
  return isDivided && index >= 0 ? { index, of: voters.length } : undefined;
}

/** A round and its evaluation may each take `code.timeoutSeconds`. */
export function waitsOf({ code }: TrainingSpec): Patience {
  const timeoutMs = 1000 * (code?.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS);
  return { absentMs: Math.min(ABSENT_MS, timeoutMs), overdueMs: 2 * timeoutMs };
}
