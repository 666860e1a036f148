import { type Factors, FULL_FACTOR } from '../../../lib/base/index.ts';
import type { Certificate } from './certificate.ts';
import type { CertifyingMember, ModelRules } from './certifier-options.ts';
import type { Proposal } from './messages.ts';
import { proposerOrder, proposerOrderByWeight } from './proposer-order.ts';
import { weightOf } from './quorum.ts';
import { weightIn } from './set-certificate.ts';
import { type Duty, dutyOf, waitForCheckersMs } from './shared-checks.ts';
import { Tally } from './tally.ts';
import type { SignedVote } from './vote.ts';
import type { VotingSet } from './voting-set.ts';

/** Messages for heights further than this from the local age are ignored. */
const HEIGHTS_BACK = 8;
const HEIGHTS_AHEAD = 32;
/** For this many turns, a height of a slow model stays open while this validator works on its vote. */
const SLOW_TURNS = 60;
/** The turn of an absent proposer lasts this share of a slot. If it is there after all, its proposal can still come first. */
const ABSENT_SHARE = { usual: 0.05, slow: 0.2 } as const;

/** A proposal of a peer. `waiting`: for the turn of its proposer, or to be scored again. */
export interface PendingProposal {
  readonly proposal: Proposal;
  readonly arrivedAt: number;
  state: 'waiting' | 'scoring' | 'accepted' | 'rejected';
}

/** A height of one model that is not certified yet. */
export interface Height {
  readonly age: number;
  readonly openedAt: number;
  /** The first proposal of each proposer. */
  readonly proposals: Map<string, PendingProposal>;
  /** The proposal whose checkers are awaited. Changing to one that arrives later could split the votes. */
  awaited?: PendingProposal | undefined;
  own: 'none' | 'building' | Proposal;
  vote: 'none' | 'signing' | 'refused' | SignedVote;
  /** When our proposal or vote was last sent. */
  sentAt: number;
  /** The number of proposers whose turn has begun. It never falls. */
  begunTurns: number;
  /** The order of proposers in a voting set. It takes a hash for each member, so it is kept. */
  turns: Turns | undefined;
}

interface Turns {
  readonly set: string;
  readonly members: number;
  readonly factors: Factors | undefined;
  readonly order: readonly string[];
}

/** State of one model in the certifier. */
export interface ModelState {
  readonly model: string;
  /** The name in its open heights and its tally. */
  network?: string;
  readonly tally: Tally;
  readonly heights: Map<number, Height>;
  /** Age of the local model. */
  age: number;
  /** The value of `age` when training last ended. Once `age` is higher, it has gone on. */
  endedAt?: number;
  latest: Certificate | undefined;
  /** A certificate that refers to a newer charter than ours. */
  pending: Certificate | undefined;
  /** Versions that have the quorum of the stake, but not the majority by the factors, by age. */
  readonly withoutMajority: Map<number, string>;
  /** The highest age we voted for. */
  votedAge: number;
  /** The value of `votedAge` when a new vote for a lower height last arrived. Its voter has missed the height that we voted for. */
  lateVoteAt?: number;
  /** The highest age for which a signature was requested. */
  requestedAge: number;
  /** The versions that we voted for since the start, by age. */
  readonly own: Map<number, string>;
  /** Peers that have a newer certificate than ours, too large for gossip, and its age. */
  readonly ahead: Map<string, number>;
  isFetching: boolean;
  /** When the newest certificate was last sent or received. */
  announcedAt: number;
  /** When a peer first asked for it in vain, while it was the turn of others to answer. */
  askedAt?: number | undefined;
  /** When we last sent it. */
  sentAt: number;
}

/** Time, members and rules for a decision about a height. */
export interface HeightContext {
  readonly now: number;
  readonly slotMs: number;
  readonly self: string;
  readonly members: readonly CertifyingMember[];
  readonly rules: ModelRules;
  /** See CertifierOptions.absent. Default: none is. */
  readonly absent?: () => ReadonlySet<string> | undefined;
}

export function newModel(model: string, tally = new Tally()): ModelState {
  return {
    model,
    tally,
    heights: new Map(),
    age: 0,
    latest: undefined,
    pending: undefined,
    withoutMajority: new Map(),
    votedAge: 0,
    requestedAge: 0,
    own: new Map(),
    ahead: new Map(),
    isFetching: false,
    announcedAt: Number.NEGATIVE_INFINITY,
    sentAt: Number.NEGATIVE_INFINITY,
  };
}

/** Drops open heights and votes when the network gets another name: a certificate cannot mix two. */
export function underName(state: ModelState, network: string): ModelState {
  if ((state.network ?? network) !== network) {
    state.heights.clear();
    state.withoutMajority.clear();
    state.tally.prune(Number.POSITIVE_INFINITY);
  }
  state.network = network;
  return state;
}

export function newHeight(age: number, now: number): Height {
  return {
    age,
    openedAt: now,
    proposals: new Map(),
    own: 'none',
    vote: 'none',
    sentAt: Number.NEGATIVE_INFINITY,
    begunTurns: 0,
    turns: undefined,
  };
}

export type Step =
  | { readonly kind: 'wait' | 'propose' }
  | { readonly kind: 'score'; readonly held: PendingProposal; readonly isVouchedFor: boolean }
  | { readonly kind: 'vote'; readonly proposal: Proposal };

const WAIT: Step = { kind: 'wait' };

/**
 * Decides the next step for a height:
 * - vote for an accepted proposal, but only once, and never below an age that we voted for
 * - else score the proposal whose proposer's turn came first, if the height is at most one above our age, and no checkers are awaited
 * - else propose, if our turn has come and all earlier proposals were rejected
 * @param set the voting set of the height; undefined: the members vote
 * @param factors those that decide the turns in a voting set
 */
export function nextStep(
  state: ModelState,
  height: Height,
  at: HeightContext,
  set: VotingSet | undefined,
  factors?: Factors,
): Step {
  if (height.vote !== 'none' || height.age <= state.votedAge) return WAIT;
  const order = orderOf(state.model, height, at.members, set, factors);
  // An absent proposer that comes back must not take back the turns after its own, in which others may have voted.
  height.begunTurns = Math.max(height.begunTurns, begunTurns(order, height, at));
  const inTurn = order.slice(0, height.begunTurns);
  const proposals = inTurn.flatMap((peer) => height.proposals.get(peer) ?? []);
  if (proposals.some((held) => held.state === 'scoring')) return WAIT;
  const accepted = proposals.find((held) => held.state === 'accepted');
  if (accepted !== undefined) return { kind: 'vote', proposal: accepted.proposal };
  const held = height.awaited ?? proposals.find((one) => one.state === 'waiting');
  if (held !== undefined) {
    if (height.age > state.age + at.rules.everyAge) return WAIT;
    const isShared = at.rules.sharesChecks === true && state.age !== state.endedAt;
    const duty = isShared ? dutyFor(held, state, height, at, { order, set }) : 'evaluate';
    height.awaited = duty === 'wait' ? held : undefined;
    return duty === 'wait' ? WAIT : { kind: 'score', held, isVouchedFor: duty === 'rely' };
  }
  const isOurs = height.own === 'none' && height.age <= state.age && inTurn.includes(at.self);
  return isOurs ? { kind: 'propose' } : WAIT;
}

function dutyFor(
  held: PendingProposal,
  state: ModelState,
  height: Height,
  at: HeightContext,
  { order, set }: { readonly order: readonly string[]; readonly set: VotingSet | undefined },
): Duty {
  const { proposer, version } = held.proposal;
  const voted = new Set(state.tally.votes(height.age, version).map(({ vote }) => vote.voter));
  const members = new Map(at.members.map((member) => [member.peerId, member]));
  const absent = at.absent?.();
  // Two peers with one key have one vote.
  const voters = order
    .flatMap((peer) => members.get(peer) ?? [])
    .map(({ peerId, stakeKey, weight }) => ({
      peerId,
      weight: set === undefined ? weight : (weightIn(set, stakeKey) ?? 0),
      hasVoted: voted.delete(stakeKey),
      isAbsent: absent?.has(peerId) === true,
    }));
  return dutyOf({
    self: at.self,
    proposer,
    voters,
    total: set?.total ?? weightOf(voters),
    rules: at.rules,
    hasGoneOn: state.age > height.age,
    isWaitOver: at.now >= waitEndsAt(held, height, at),
  });
}

/** When this validator stops waiting for the checkers of a proposal. */
const waitEndsAt = ({ arrivedAt }: PendingProposal, { openedAt }: Height, { slotMs }: HeightContext): number =>
  arrivedAt + waitForCheckersMs(arrivedAt - openedAt, slotMs);

/** How many turns of this order of proposers have begun. */
function begunTurns(order: readonly string[], height: Height, at: HeightContext): number {
  const { now, slotMs, rules } = at;
  const absent = at.absent?.();
  const shortMs = slotMs * ABSENT_SHARE[rules.isSlow === true ? 'slow' : 'usual'];
  let begins = height.openedAt;
  for (const [place, peer] of order.entries()) {
    if (now < begins) return place;
    begins += absent?.has(peer) ? shortMs : slotMs;
  }
  return order.length;
}

/** The order of proposers. Those of a voting set take turns by weight times factor; some of them may have left since. */
function orderOf(
  model: string,
  height: Height,
  members: readonly CertifyingMember[],
  set: VotingSet | undefined,
  factors: Factors | undefined,
): readonly string[] {
  if (set === undefined)
    return proposerOrder(
      model,
      height.age,
      members.map(({ peerId }) => peerId),
    );
  const { turns } = height;
  if (turns?.set === set.digest && turns.members === members.length && turns.factors === factors) return turns.order;
  const voters = members.flatMap(({ peerId, stakeKey }) => {
    const weight = weightIn(set, stakeKey);
    const share = (factors?.get(stakeKey) ?? FULL_FACTOR) / FULL_FACTOR;
    return weight === undefined ? [] : { peerId, weight: weight * share };
  });
  const order = proposerOrderByWeight(model, height.age, voters);
  height.turns = { set: set.digest, members: members.length, factors, order };
  return order;
}

/** The height to open for our age; undefined when it was certified or voted for, or another one up to it is open. */
export function dueHeight(state: ModelState, { everyAge }: ModelRules): number | undefined {
  const own = Math.floor(state.age / everyAge) * everyAge;
  if (own <= Math.max(0, state.latest?.age ?? 0, state.votedAge)) return undefined;
  return [...state.heights.keys()].some((age) => age <= own) ? undefined : own;
}

/**
 * Whether to give up a height: every member had a turn, or the local model has reached the next height and four had one. Two are enough once we have
 * voted, or must not vote, because then others may be waiting for the next height, too. Later votes of others still count.
 */
export function hasFailed(state: ModelState, height: Height, at: HeightContext): boolean {
  const turns = slot(height, at);
  // Otherwise each score would come too late and be dropped, and no version would ever be certified.
  if (at.rules.isSlow === true && turns < SLOW_TURNS && isPreparingVote(height, at)) return false;
  const grown = state.age >= height.age + at.rules.everyAge;
  const isDone = height.vote !== 'none' && height.vote !== 'signing';
  return turns > at.members.length || (grown && turns >= Math.min(isDone ? 2 : 4, at.members.length));
}

function isPreparingVote(height: Height, at: HeightContext): boolean {
  const { own, vote, proposals } = height;
  // The further slot lets a validator that has waited in vain begin its own evaluation.
  const awaitsCheckers = (held: PendingProposal): boolean =>
    at.rules.sharesChecks === true && at.now < waitEndsAt(held, height, at) + at.slotMs;
  const isLive = (held: PendingProposal): boolean =>
    held.state === 'waiting' ? held.proposal === own || awaitsCheckers(held) : held.state !== 'rejected';
  if (vote === 'signing') return true;
  return vote === 'none' && (own === 'building' || [...proposals.values()].some(isLive));
}

/** Whether messages for an age are handled. Without a limit, a peer could fill our memory with far heights. */
export function isNear(state: ModelState, age: number, { everyAge }: ModelRules): boolean {
  const here = Math.max(state.age, state.latest?.age ?? 0);
  return age >= here - HEIGHTS_BACK * everyAge && age <= here + HEIGHTS_AHEAD * everyAge;
}

/**
 * Drops heights that are so far below ours that no message for them is handled, and their votes. Most were certified, but some never
 * will be. The limit is the same as that of {@link isNear}.
 */
export function dropPast(state: ModelState, { everyAge }: ModelRules): void {
  const oldest = Math.max(state.age, state.latest?.age ?? 0) - HEIGHTS_BACK * everyAge;
  for (const age of state.heights.keys()) if (age < oldest) state.heights.delete(age);
  for (const age of state.own.keys()) if (age < oldest) state.own.delete(age);
  for (const age of state.withoutMajority.keys()) if (age < oldest) state.withoutMajority.delete(age);
  state.tally.prune(oldest);
}

/** Whether an age is a height under the current rules. If not, the sender may still be honest, because the rules may have changed. */
export function isHeight(age: number, { everyAge }: ModelRules): boolean {
  return age > 0 && age % everyAge === 0;
}

function slot(height: Height, { now, slotMs }: HeightContext): number {
  return Math.floor((now - height.openedAt) / slotMs);
}
