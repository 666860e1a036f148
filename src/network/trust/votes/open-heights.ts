import { errorCode } from '../../../lib/disk/index.ts';
import type { CertifierOptions, ModelRules, Verdict, VotingRule } from './certifier-options.ts';
import {
  dueHeight,
  type Height,
  hasFailed,
  type ModelState,
  newHeight,
  nextStep,
  type PendingProposal,
  underName,
} from './heights.ts';
import { type Proposal, type VotesMessage, voteMessage } from './messages.ts';
import type { SignedVote, Vote } from './vote.ts';
import type { VotingSet } from './voting-set.ts';

/** What {@link OpenHeights} needs from its certifier. */
export interface OpenHeightsLinks {
  /** How long a proposer's turn lasts before the next in order may propose. */
  readonly slotMs: number;
  readonly isStopped: () => boolean;
  readonly rule: (model: string, height: number) => VotingRule;
  readonly send: (message: VotesMessage) => void;
  /** Runs a task in the background. A failure is reported, and the task is retried at the next tick. */
  readonly task: (what: string, run: () => Promise<void>) => void;
  /** This validator has voted. */
  readonly onVoted: (state: ModelState, rules: ModelRules, signed: SignedVote) => void;
}

/** This validator's duties: opens heights, proposes versions for them, scores the proposals of others, and votes. */
export class OpenHeights {
  readonly #options: CertifierOptions;
  readonly #links: OpenHeightsLinks;

  constructor(options: CertifierOptions, links: OpenHeightsLinks) {
    this.#options = options;
    this.#links = links;
  }

  /** Opens the height of the local age, and runs the next step for each open height. */
  work(state: ModelState): void {
    underName(state, this.#options.network);
    const rules = this.#options.rules(state.model);
    const members = this.#options.members(state.model);
    if (
      rules === undefined ||
      this.#links.isStopped() ||
      this.#options.self.stakeKey === '' ||
      !members.some(({ peerId }) => peerId === this.#options.self.peerId)
    )
      return;
    const { self, clock } = this.#options;
    const absent = () => this.#options.absent?.(state.model);
    const at = { now: clock.now(), slotMs: this.#links.slotMs, self: self.peerId, members, rules, absent };
    // Heights that are closed, or that others vote on, are dropped too: they would delay those that we vote on.
    for (const height of state.heights.values())
      if (
        hasFailed(state, height, at) ||
        !this.#votesOn(state.model, height.age) ||
        this.#isVoteOutdated(state, height)
      )
        state.heights.delete(height.age);
    const due = dueHeight(state, rules);
    if (due !== undefined && this.#votesOn(state.model, due)) this.at(state, due);
    for (const height of [...state.heights.values()].sort((a, b) => a.age - b.age)) {
      const rule = this.#links.rule(state.model, height.age);
      const set = rule.kind === 'set' ? rule.set : undefined;
      const step = nextStep(state, height, at, set, this.#options.factors?.(state.model, height.age)[0]);
      if (step.kind === 'vote') this.#vote(state, height, rules, step.proposal, set);
      else if (step.kind === 'score') this.#score(state, height, step.held, step.isVouchedFor);
      else if (step.kind === 'propose') this.#propose(state, height);
    }
  }

  /** The height of this age. It is opened if it was not. */
  at(state: ModelState, age: number): Height {
    const known = state.heights.get(age);
    if (known !== undefined) return known;
    const height = newHeight(age, this.#options.clock.now());
    state.heights.set(age, height);
    return height;
  }

  #propose(state: ModelState, height: Height): void {
    height.own = 'building';
    this.#links.task(`propose a version of model ${state.model} at age ${height.age}`, async () => {
      let version: string | undefined;
      try {
        version = await this.#options.propose(state.model, height.age);
      } finally {
        height.own = 'none';
      }
      if (version === undefined || !this.#isOpen(state, height)) return;
      const { network, self } = this.#options;
      const proposal: Proposal = { network, model: state.model, age: height.age, version, proposer: self.peerId };
      height.own = proposal;
      height.sentAt = this.#options.clock.now();
      this.#links.send({ v: 1, kind: 'proposal', proposal });
      height.proposals.set(self.peerId, { proposal, arrivedAt: height.sentAt, state: 'waiting' });
      this.work(state);
    });
  }

  #score(state: ModelState, height: Height, held: PendingProposal, isVouchedFor: boolean): void {
    held.state = 'scoring';
    const { proposal } = held;
    this.#links.task(`score ${proposal.version} of model ${state.model} at age ${height.age}`, async () => {
      let verdict: Verdict = 'later';
      try {
        verdict = await this.#options.score(proposal, isVouchedFor);
      } finally {
        held.state = verdict === 'accept' ? 'accepted' : verdict === 'reject' ? 'rejected' : 'waiting';
      }
      if (verdict !== 'later' && this.#isOpen(state, height)) this.work(state); // 'later' waits for the next tick
    });
  }

  #vote(
    state: ModelState,
    height: Height,
    rules: ModelRules,
    { model, age, version }: Proposal,
    set: VotingSet | undefined,
  ): void {
    height.vote = 'signing';
    state.requestedAge = Math.max(state.requestedAge, age);
    state.own.set(age, version);
    this.#links.task(`sign a vote for ${version} of model ${model} at age ${age}`, async () => {
      const fields = { network: this.#options.network, model, age, version, voter: this.#options.self.stakeKey };
      const vote: Vote = set === undefined ? { v: 1, ...fields } : { v: 2, ...fields, set: set.digest };
      let signature: Uint8Array;
      try {
        signature = await this.#options.sign(vote);
      } catch (error) {
        const refused = errorCode(error) === 'DoubleVote';
        height.vote = refused ? 'refused' : 'none';
        if (refused) state.votedAge = Math.max(state.votedAge, age);
        throw error;
      }
      const signed = { vote, signature };
      height.vote = signed;
      height.sentAt = this.#options.clock.now();
      state.votedAge = Math.max(state.votedAge, age);
      if (vote.network !== this.#options.network) return;
      this.#links.send(voteMessage(signed));
      this.#links.onVoted(state, rules, signed);
    });
  }

  #votesOn(model: string, height: number): boolean {
    const rule = this.#links.rule(model, height);
    return rule.kind === 'set' ? rule.set?.indexes.has(this.#options.self.stakeKey) === true : rule.kind === 'members';
  }

  /** Whether we have voted in a set that a new agreement has replaced. */
  #isVoteOutdated({ model }: ModelState, { age, vote }: Height): boolean {
    if (typeof vote !== 'object' || vote.vote.v !== 2) return false;
    const rule = this.#links.rule(model, age);
    return rule.kind === 'set' && rule.digest !== vote.vote.set;
  }

  #isOpen(state: ModelState, height: Height): boolean {
    return !this.#links.isStopped() && state.heights.get(height.age) === height;
  }
}
