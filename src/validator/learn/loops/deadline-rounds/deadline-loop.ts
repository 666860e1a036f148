import { MAX_IN_ROUNDS } from '../../../../api/index.ts';
import type { Sender } from '../../../../ml/learning/index.ts';
import { Wakeup } from '../../../wakeup.ts';
import { ExchangeLoop, type ExchangeLoopOptions, RECHECK_MS } from '../gossip/exchange-loop.ts';
import { RoundAverage } from '../round-average.ts';
import type { TrainingLoop } from '../training-loop.ts';
import { type Contribution, type Missed, type RoundFacts, RoundSchedule } from './round-schedule.ts';
import { RoundTimes } from './round-times.ts';

/** The protocol answers no more of one peer at a time. */
const MAX_SENDING = 2;
/** A validator that has missed more rounds gives up its last update and its running average, since they are about other weights. */
const MAX_MISSED = 20;

/** Why a Model with `learning.inRounds` gossips. */
export type GossipReason = 'paused' | 'too many validators' | 'slow links';

interface Outbox {
  /** The number of messages that are under way. */
  senders: number;
  /** The newest one that waits for them. */
  next?: { readonly message: Uint8Array; readonly round: number } | undefined;
}

export interface DeadlineLoopOptions extends Omit<ExchangeLoopOptions, 'send' | 'seat'> {
  /** See ExchangeLoopOptions.send. @param round absent while this validator gossips */
  readonly send: (peer: string, message: Uint8Array, signal: AbortSignal, round?: number) => Promise<void>;
  /** `learning.fanout`, which gossip uses. */
  readonly fanout: number;
  /** Called when the validator begins to gossip, and with undefined when it returns to rounds. */
  readonly onGossip: (reason: GossipReason | undefined) => void;
}

/**
 * The exchange loop of a Model with `learning.inRounds`. All validators take an update from the same weights, send the results to each
 * other, and go on from their mean. round-schedule.ts says how long they wait for that. A validator that is late adds its update to the
 * mean that it has missed, and sends the sum in the next round.
 *
 * The messages are those of gossip, with the number of the round. So gossip goes on with peers that send none, and where rounds do not pay.
 */
export class DeadlineLoop implements TrainingLoop {
  readonly #options: DeadlineLoopOptions;
  readonly #gossip: ExchangeLoop;
  readonly #times = new RoundTimes();
  readonly #wakeup: Wakeup;
  /** Of the peers to which messages are under way. */
  readonly #outboxes = new Map<string, Outbox>();
  #schedule = new RoundSchedule();
  #gossipReason: GossipReason | undefined;
  #updateMs = 0;
  /** The guard has passed nothing of a missed round. The own weights are stale, and are not sent for at most this many rounds. */
  #silentRounds = 0;

  constructor(options: DeadlineLoopOptions) {
    this.#options = options;
    this.#gossip = new ExchangeLoop({
      ...options,
      send: (peer, message, signal) => this.#timedSend(peer, message, signal),
    });
    this.#wakeup = new Wakeup(options.sleep);
  }

  /** False while it gossips or is paused. */
  get isInRounds(): boolean {
    return this.#gossipReason === undefined;
  }

  /** Takes the weights of a peer. */
  receive(peer: string, message: Uint8Array, rows?: number, round?: number): void {
    const { isConvicted, rowWeights, pace, monotonic } = this.#options;
    if (round === undefined || !this.isInRounds) {
      this.#schedule.forget(peer);
      this.#gossip.receive(peer, message, rows);
      return;
    }
    if (isConvicted?.(peer)) return;
    rowWeights?.heard(peer, rows);
    pace?.received(peer);
    this.#schedule.receive(peer, round, message, monotonic());
    this.#wakeup.wake();
  }

  /** Runs until aborted. Rejects when the learner stops. */
  async run(signal: AbortSignal): Promise<void> {
    const { monotonic, onGossip } = this.#options;
    while (!signal.aborted) {
      const reason = this.#reasonToGossip();
      if (reason !== this.#gossipReason) {
        this.#gossipReason = reason;
        this.#schedule = new RoundSchedule();
        this.#silentRounds = 0;
        onGossip(reason);
      }
      if (reason === undefined) {
        await this.#round(signal);
        continue;
      }
      const began = monotonic();
      await this.#gossip.turn(signal);
      if (reason !== 'paused') this.#times.trained(monotonic() - began);
    }
  }

  #reasonToGossip(): GossipReason | undefined {
    const { isPaused, members, fanout } = this.#options;
    if (isPaused?.() === true) return 'paused';
    if (members().length > MAX_IN_ROUNDS) return 'too many validators';
    return this.#times.areLinksFast(Math.max(1, (members().length - 1) / fanout)) ? undefined : 'slow links';
  }

  async #round(signal: AbortSignal): Promise<void> {
    const { monotonic, isPaused } = this.#options;
    const began = monotonic();
    await this.#keepPace(signal);
    if (signal.aborted || isPaused?.() === true) return;
    await this.#train();
    this.#times.trained(monotonic() - began);
    const missed = this.#schedule.join(this.#facts());
    if (missed !== undefined) await this.#catchUp(missed);
    const isStale = this.#silentRounds > 0;
    if (isStale) this.#silentRounds--;
    else await this.#sendToAll(signal);
    this.#schedule.sent(monotonic());
    await this.#average(new RoundAverage(this.#schedule.round, isStale ? 0 : 1), isStale ? 'ahead' : 'peer', signal);
    this.#schedule.end(this.#facts());
  }

  /** The wait counts from the end of the last round, which is about the same moment for all. */
  async #keepPace(signal: AbortSignal): Promise<void> {
    const { waitMilliseconds, pace, monotonic } = this.#options;
    const due = monotonic() + waitMilliseconds - this.#updateMs;
    while (!signal.aborted) {
      const rest = Math.min(due, pace?.dueAt(false) ?? due) - monotonic();
      if (rest <= 0) break;
      await this.#wakeup.sleep(Math.min(rest, RECHECK_MS), signal);
    }
    pace?.begin();
  }

  async #train(): Promise<void> {
    const { learner, rowWeights, monotonic, on } = this.#options;
    await this.#gossip.merge();
    const began = monotonic();
    const updated = await learner.update();
    this.#updateMs = monotonic() - began;
    rowWeights?.trained(updated.rows);
    on.updated({ ...updated, milliseconds: this.#updateMs });
  }

  /** The first weights that pass replace the own ones, so those of the most trusted peer are tried first. */
  async #catchUp({ rounds, contributions }: Missed): Promise<void> {
    const { trust } = this.#options;
    const average = new RoundAverage(this.#schedule.round, 0);
    // A single or a distrusted sender could be a liar that has moved the round. Its weights are clipped and weighted, and replace nothing.
    const mayLead = (peer: string): boolean => contributions.length > 1 && trust(peer) >= 1;
    let hasMerged = false;
    for (const contribution of contributions.toSorted((a, b) => trust(b.peer) - trust(a.peer))) {
      const near: Sender['relation'] = !hasMerged && mayLead(contribution.peer) ? 'leader' : 'ahead';
      hasMerged = (await this.#merge(contribution, average, rounds > MAX_MISSED ? 'peer' : near)) || hasMerged;
    }
    this.#silentRounds = hasMerged || contributions.length === 0 ? 0 : MAX_MISSED;
  }

  async #sendToAll(signal: AbortSignal): Promise<void> {
    const { learner, neighbours } = this.#options;
    const message = neighbours().length === 0 ? undefined : await learner.message();
    if (message === undefined) return;
    for (const peer of neighbours()) {
      const outbox = this.#outboxes.get(peer) ?? { senders: 0 };
      this.#outboxes.set(peer, outbox);
      outbox.next = { message, round: this.#schedule.round };
      if (outbox.senders < MAX_SENDING) void this.#empty(peer, outbox, signal);
    }
  }

  /** A message that has to wait is sent later, since its receiver would wait for it in vain. Never rejects. */
  async #empty(peer: string, outbox: Outbox, signal: AbortSignal): Promise<void> {
    const { on } = this.#options;
    outbox.senders++;
    while (outbox.next !== undefined && !signal.aborted) {
      const { message, round } = outbox.next;
      outbox.next = undefined;
      await this.#timedSend(peer, message, signal, round).then(
        () => on.sent(peer, message.byteLength),
        (error: unknown) => on.sent(peer, message.byteLength, error),
      );
    }
    if (--outbox.senders === 0) this.#outboxes.delete(peer);
  }

  async #timedSend(peer: string, message: Uint8Array, signal: AbortSignal, round?: number): Promise<void> {
    const { send, monotonic } = this.#options;
    const began = monotonic();
    try {
      await send(peer, message, signal, round);
      this.#times.delivered(monotonic() - began);
    } catch (error) {
      this.#times.failed(monotonic() - began);
      throw error;
    }
  }

  /** Merges the weights of the round as they arrive, until it ends. */
  async #average(average: RoundAverage, relation: Sender['relation'], signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const facts = this.#facts();
      const arrived = this.#schedule.take(facts);
      for (const contribution of arrived)
        if (await this.#merge(contribution, average, relation)) this.#silentRounds = 0;
      if (arrived.length > 0) continue;
      const rest = this.#schedule.endsAt(facts) - facts.now;
      if (rest <= 0) return;
      await this.#wakeup.sleep(Math.min(rest, RECHECK_MS), signal);
    }
  }

  /** @returns whether the weights were merged */
  async #merge({ peer, message }: Contribution, average: RoundAverage, relation: Sender['relation']): Promise<boolean> {
    const { learner, rowWeights, ages, on } = this.#options;
    if (!average.takeTurn(peer)) return false;
    const [trust, weight] = [this.#options.trust(peer), rowWeights?.weightOf(peer) ?? 1];
    const { byteLength } = message; // merging transfers the bytes to the worker
    const sender = { relation, peer, trust, share: average.shareOf(weight), ages: ages?.(peer) ?? [] };
    const outcome = await learner.merge(message, sender);
    if (outcome.accepted) average.add(relation === 'leader' ? weight : weight * trust);
    on.merged(peer, byteLength, outcome);
    return outcome.accepted;
  }

  #facts(): RoundFacts {
    const { neighbours, isConvicted, monotonic } = this.#options;
    const peers = neighbours().filter((peer) => !isConvicted?.(peer));
    return { ...this.#times.waits(peers.length + 1), peers, now: monotonic() };
  }
}
