import { MalformedError } from '../../../lib/codec/index.ts';
import { type Certificate, verifyCertificate, votesOf } from './certificate.ts';
import type { CertifierOptions, MessageOutcome, ModelRules, VotingRule } from './certifier-options.ts';
import { certificateFor, countedWeight, doubleVotesIn } from './counting.ts';
import { dropPast, isHeight, isNear, type ModelState, newModel, underName } from './heights.ts';
import { finalAge } from './last-height.ts';
import {
  decodeVotesMessage,
  encodeVotesMessage,
  isFromLaterRelease,
  type Proposal,
  type VotesMessage,
} from './messages.ts';
import { NewerCertificates } from './newer-certificates.ts';
import { OpenHeights } from './open-heights.ts';
import { Resender } from './resend.ts';
import { Tally } from './tally.ts';
import { type SignedVote, type Vote, verifyVote } from './vote.ts';

/**
 * Certifies versions on one validator: proposes them, scores proposals of others, votes, and collects votes until they make a certificate.
 * Messages come in by `handle`, time by `tick`, and the age of the local model by `advance`.
 *
 * Rules
 * - A height is a multiple of `everyAge`. It opens when the local model reaches this age or a peer proposes a version for it.
 * - Peers take turns of `slotMs` to propose, in the order of a rendezvous hash. An early proposal waits for the turn of its proposer.
 *   The turn of a peer that is known to be absent is short.
 * - A validator votes once for each height, for the first proposal that it accepts. It never votes for a height below one that it has voted for,
 *   nor for one that is more than one above its own age. Otherwise an attacker could propose a far height and block all those below.
 * - A height that is not certified in time is skipped. Certified ages only grow.
 * - Certificates of peers are accepted when they are valid.
 * - The charter says whose votes count for a height, before it opens: see `VotingRule`.
 * - A certificate needs the quorum of the stake, and the majority by the factors of its height: see majority.ts.
 *
 * Two certificates for one height are impossible because slashing protection allows one vote per height, a quorum is more than half of the weight, and no
 * height is counted with two voting sets.
 */
export class Certifier {
  readonly #options: CertifierOptions;
  readonly #models = new Map<string, ModelState>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #heights: OpenHeights;
  readonly #newer: NewerCertificates;
  readonly #resender: Resender;
  readonly #verify: (signed: SignedVote) => boolean;
  #stopped = false;

  constructor(options: CertifierOptions) {
    this.#options = options;
    this.#verify = options.verify ?? verifyVote;
    const { self, members, clock, resendMs = 2_000, announceMs = 30_000, isRelay = () => false } = options;
    const send = (message: VotesMessage): void => this.#send(message);
    this.#newer = new NewerCertificates(options, {
      state: (model) => this.#state(model),
      task: (what, run) => this.#task(what, run),
      accept: (certificate) => this.accept(certificate),
    });
    this.#heights = new OpenHeights(options, {
      slotMs: options.slotMs ?? 10_000,
      isStopped: () => this.#stopped,
      rule: (model, height) => this.#rule(model, height),
      send,
      task: (what, run) => this.#task(what, run),
      onVoted: (state, rules, signed) => void this.#count(state, rules, signed),
    });
    this.#resender = new Resender({ self: self.peerId, members, clock, send, resendMs, announceMs, isRelay });
    for (const certificate of options.known ?? []) {
      const state = this.#state(certificate.model);
      if (certificate.age > (state.latest?.age ?? -1)) state.latest = certificate;
    }
  }

  /** The newest certificate of a model. */
  latest(model: string): Certificate | undefined {
    return this.#models.get(model)?.latest;
  }

  /**
   * The highest age that this certifier has voted for, or has asked a signature for. A vote of our key that came from others counts too.
   */
  votedAge(model: string): number {
    return this.#models.get(model)?.requestedAge ?? 0;
  }

  /** The local model has reached this age. */
  advance(model: string, age: number): void {
    if (this.#stopped || this.#options.rules(model) === undefined) return;
    const state = this.#state(model);
    state.age = Math.max(state.age, age);
    this.#heights.work(state);
  }

  /** Training has ended, and its last weights are to be certified at this height or, if that fails, above it. Call it until they are. */
  conclude(model: string, height: number): void {
    const rules = this.#options.rules(model);
    if (rules === undefined) return;
    const state = this.#state(model);
    state.endedAt = Math.max(state.age, finalAge(state, height, this.#options.self.stakeKey, rules));
    this.advance(model, state.endedAt);
  }

  /** A message of the topic `votes`. `author` is the peer that signed the gossip message. */
  handle(bytes: Uint8Array, author: string): MessageOutcome {
    if (this.#stopped) return 'ignored';
    let message: VotesMessage;
    try {
      message = decodeVotesMessage(bytes);
    } catch (error) {
      if (error instanceof MalformedError) return isFromLaterRelease(bytes) ? 'ignored' : 'malformed';
      throw error;
    }
    return this.receive(message, author);
  }

  /** The same for a message that was decoded before. */
  receive(message: VotesMessage, author: string): MessageOutcome {
    if (this.#stopped) return 'ignored';
    switch (message.kind) {
      case 'proposal':
        return this.#onProposal(message.proposal, author);
      case 'vote':
        return this.#onVote(message.signed);
      case 'certificate':
        return this.#onCertificate(message.certificate);
      case 'certified':
        return this.#newer.onAnnouncement(message, author);
    }
  }

  /** A certificate that did not come by gossip. */
  accept(certificate: Certificate): MessageOutcome {
    return this.#stopped ? 'ignored' : this.#onCertificate(certificate);
  }

  /** Forgets a model that is gone. If it comes back, slashing protection still refuses a second vote for a height. */
  forget(model: string): void {
    this.#models.delete(model);
  }

  /** Call it about once a second: proposers take turns, and messages are sent again. */
  tick(): void {
    if (this.#stopped) return;
    for (const state of this.#models.values()) {
      const rules = this.#options.rules(state.model);
      if (rules === undefined) {
        state.heights.clear(); // the newest certificate is kept, because the charter may only be late
        state.tally.prune(Number.POSITIVE_INFINITY);
        continue;
      }
      dropPast(underName(state, this.#options.network), rules);
      const { pending } = state;
      if (pending !== undefined) {
        state.pending = undefined;
        this.#onCertificate(pending);
      }
      // A new charter may have factors by which these votes are enough.
      for (const [age, version] of state.withoutMajority) this.#certify(state, rules, { age, version });
      this.#heights.work(state);
      this.#resender.check(state);
      this.#newer.fetch(state);
    }
  }

  /** Resolves when no version is being built, scored, signed or sent. */
  async idle(): Promise<void> {
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.idle();
  }

  #onProposal(proposal: Proposal, author: string): MessageOutcome {
    const rules = this.#options.rules(proposal.model);
    if (rules === undefined || proposal.network !== this.#options.network) return 'ignored';
    if (author !== proposal.proposer) return 'forged';
    if (!this.#options.members(proposal.model).some(({ peerId }) => peerId === author)) return 'ignored';
    if (!isHeight(proposal.age, rules)) return 'ignored';
    const state = this.#state(proposal.model);
    if (proposal.age <= (state.latest?.age ?? 0)) {
      this.#resender.catchUp(state);
      return 'ignored';
    }
    if (!isNear(state, proposal.age, rules)) return 'ignored';
    const height = this.#heights.at(state, proposal.age);
    if (!height.proposals.has(author))
      height.proposals.set(author, { proposal, arrivedAt: this.#options.clock.now(), state: 'waiting' });
    this.#heights.work(state);
    return 'taken';
  }

  #onVote(signed: SignedVote): MessageOutcome {
    const { vote } = signed;
    const rules = this.#options.rules(vote.model);
    if (rules === undefined || vote.network !== this.#options.network) return 'ignored';
    if (!isHeight(vote.age, rules)) return 'ignored';
    const state = this.#state(vote.model);
    if (!isNear(state, vote.age, rules)) return 'ignored';
    if (vote.age <= (state.latest?.age ?? 0)) this.#resender.catchUp(state);
    if (this.#isUnexpected(state, vote) && this.#verify(signed)) this.#onLocalKeyVote(state, vote);
    return this.#count(state, rules, signed);
  }

  #onCertificate(certificate: Certificate): MessageOutcome {
    const rules = this.#options.rules(certificate.model);
    const isOurs = certificate.network === this.#options.network || this.#options.isFromBefore?.(certificate) === true;
    if (rules === undefined || !isOurs) return 'ignored';
    const state = this.#state(certificate.model);
    const { latest } = state;
    if (latest !== undefined && certificate.age < latest.age) return 'ignored';
    if (latest?.age === certificate.age && latest.version === certificate.version) {
      state.announcedAt = this.#options.clock.now();
      return 'ignored';
    }
    const rule = this.#rule(certificate.model, certificate.age);
    const set = rule.kind === 'set' ? rule.set : undefined;
    if (certificate.v === 1 && rule.kind !== 'members') return 'ignored';
    if (certificate.v === 2 && certificate.set !== set?.digest) {
      if (this.#options.isOfEarlierSet?.(certificate, latest)) this.#certified(state, certificate, false);
      else state.pending = certificate; // a newer charter may name its voting set, or the set is being fetched
      return 'taken';
    }
    const verify = (signed: SignedVote): boolean => state.tally.has(signed) || this.#verify(signed);
    // A second certificate for a height is evidence, whatever the factors are.
    const factors =
      latest?.age === certificate.age ? [] : (this.#options.factors?.(state.model, certificate.age) ?? []);
    const check = verifyCertificate(certificate, this.#options.members(state.model), rules, { set, factors, verify });
    // Its sender may be an older release, or have another charter. Its votes count, and others may complete them.
    if (!check.ok && check.why === 'below-majority')
      return votesOf(certificate, set).some((signed) => this.#onVote(signed) === 'forged') ? 'forged' : 'taken';
    if (!check.ok) {
      if (certificate.v === 1 && certificate.charterSeq > this.#options.charterSeq()) {
        state.pending = certificate;
        return 'taken';
      }
      return check.why === 'bad-signature' || check.why === 'wrong-bitmap' ? 'forged' : 'ignored';
    }
    for (const { vote } of votesOf(certificate, set))
      if (this.#isUnexpected(state, vote)) this.#onLocalKeyVote(state, vote);
    if (latest?.age === certificate.age) {
      for (const evidence of doubleVotesIn(latest, certificate, set)) this.#options.onEvidence?.(evidence);
      return 'taken';
    }
    this.#certified(state, certificate, false);
    return 'taken';
  }

  /** Counts a vote, and builds the certificate once there is a quorum. */
  #count(state: ModelState, rules: ModelRules, signed: SignedVote): MessageOutcome {
    const rule = this.#rule(state.model, signed.vote.age);
    const weight = countedWeight(signed.vote, rule, this.#options.members(state.model));
    if (weight === 'non-member') return 'ignored';
    const outcome = state.tally.add(signed, weight);
    if (outcome.kind === 'bad-signature') return 'forged';
    if (outcome.kind === 'double-vote') this.#options.onEvidence?.(outcome.evidence);
    if (outcome.kind !== 'counted') return outcome.kind === 'double-vote' ? 'taken' : 'ignored';
    if (signed.vote.age < state.votedAge) state.lateVoteAt = state.votedAge;
    this.#certify(state, rules, signed.vote);
    if (rules.sharesChecks === true) this.#heights.work(state);
    return 'taken';
  }

  #certify(state: ModelState, rules: ModelRules, voted: Pick<Vote, 'age' | 'version'>): void {
    const rule = this.#rule(state.model, voted.age);
    const set = rule.kind === 'set' ? rule.set : undefined;
    if (voted.age <= (state.latest?.age ?? 0) || (set === undefined && rule.kind !== 'members')) return;
    const { members, charterSeq } = this.#options;
    const factors = this.#options.factors?.(state.model, voted.age) ?? [];
    const certificate = certificateFor(state, voted, { members, charterSeq, rules, set, factors });
    if (certificate !== undefined) this.#certified(state, certificate, true);
  }

  #certified(state: ModelState, certificate: Certificate, isOwn: boolean): void {
    state.latest = certificate;
    state.announcedAt = this.#options.clock.now();
    for (const age of state.heights.keys()) if (age <= certificate.age) state.heights.delete(age);
    this.#options.onCertified(certificate);
    this.#heights.work(state);
    this.#resender.certified(state, isOwn);
  }

  /** Whether our key has voted, but not through this certifier: before a restart, or somewhere else. */
  #isUnexpected(state: ModelState, { voter, age, version }: Vote): boolean {
    return voter === this.#options.self.stakeKey && state.own.get(age) !== version;
  }

  #onLocalKeyVote(state: ModelState, { network, model, age, version }: Vote): void {
    state.votedAge = Math.max(state.votedAge, age);
    state.requestedAge = Math.max(state.requestedAge, age);
    this.#options.onOwnVote?.({ network, model, age, version });
  }

  #rule(model: string, height: number): VotingRule {
    return this.#options.votingSet?.(model, height) ?? { kind: 'members' };
  }

  #state(model: string): ModelState {
    const known = this.#models.get(model);
    const state = known ?? newModel(model, new Tally(this.#verify));
    this.#models.set(model, state);
    return underName(state, this.#options.network);
  }

  #send(message: VotesMessage): void {
    this.#task(`publish a ${message.kind}`, () => this.#options.publish(encodeVotesMessage(message)));
  }

  #task(what: string, run: () => Promise<void>): void {
    const task: Promise<void> = run()
      .catch((error: unknown) => this.#options.onFailure?.(what, error))
      .finally(() => this.#tasks.delete(task));
    this.#tasks.add(task);
  }
}
