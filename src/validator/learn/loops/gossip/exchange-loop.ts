import type {
  MergeOutcome,
  OwnerTurns,
  Routing,
  Sender,
  SendPolicy,
  Updated,
  View,
} from '../../../../ml/learning/index.ts';
import type { Exchanging } from '../../../training-gate.ts';
import { Wakeup } from '../../../wakeup.ts';
import type { World } from '../../../world.ts';
import type { AdaptivePace } from '../pace/adaptive-pace.ts';
import type { RowWeights } from '../row-weights.ts';
import type { TrainingLoop } from '../training-loop.ts';

/** What the loop works with. */
export interface ExchangeLoopOptions extends Pick<World, 'random' | 'sleep' | 'monotonic' | 'now'> {
  readonly learner: Exchanging;
  /** Decides whom to send to. */
  readonly routing: Routing;
  /** Decides how often to send. */
  readonly sendPolicy: SendPolicy;
  /** Mean time from one exchange to the next, training included (the algorithm's delta-g). */
  readonly waitMilliseconds: number;
  /** Ends waits early. Absent with a fixed pace. */
  readonly pace?: AdaptivePace | undefined;
  /** All validators of the network, this one included, in an order that all share; the same array until they change. */
  readonly members: () => readonly string[];
  /** Connected validators of the network, by peer id. */
  readonly neighbours: () => readonly string[];
  /** 0..1: how far to move towards a peer's model. */
  readonly trust: (peer: string) => number;
  /** Present with `learning.weighByRows`. */
  readonly rowWeights?: RowWeights | undefined;
  /** Whether there is evidence against a validator. Its models are dropped. Default: against none. */
  readonly isConvicted?: ((peer: string) => boolean) | undefined;
  /** Ages of the model that the other validators report, to check that of a sender. Without it every age is believed. */
  readonly ages?: ((sender: string) => readonly number[]) | undefined;
  /** For the case that this validator is a seat of a joint network. Members and neighbours are those of the own owner. */
  readonly seat?:
    | {
        readonly turns: OwnerTurns;
        /** The owner of a foreign seat; undefined for an own validator. */
        readonly ownerOf: (peer: string) => string | undefined;
        /** See Sender.foreign. */
        readonly provenAge: () => number;
      }
    | undefined;
  /** Sends a compressed model; resolves when the neighbour has taken it, rejects when it could not. */
  readonly send: (peer: string, message: Uint8Array, signal: AbortSignal) => Promise<void>;
  /** While this is true nothing is trained or sent, but received models are merged. Default: never. */
  readonly isPaused?: (() => boolean) | undefined;
  readonly on: {
    readonly sent: (peer: string, bytes: number, error?: unknown) => void;
    readonly merged: (peer: string, bytes: number, outcome: MergeOutcome) => void;
    readonly updated: (result: Updated & { readonly milliseconds: number }) => void;
  };
}

/** Minimum wait, for when training takes as long as the time between two exchanges or longer. */
const MIN_WAIT_MS = 1;
/** How soon an adaptive pace notices the certificate or report that it waits for. */
export const RECHECK_MS = 100;

/** A model that waits to be merged. */
interface Received {
  readonly peer: string;
  /** The owner of a foreign seat. */
  readonly owner: string | undefined;
  readonly message: Uint8Array;
}

/** A message and its receivers; undefined if there is nothing to send. */
interface Sending {
  readonly to: readonly string[];
  readonly message: Uint8Array | undefined;
}

/**
 * Gossip learning, Algorithm 1 (Hegedus, Danner, Jelasity 2021): wait, merge the received models, train on the local data, send
 * the result, and repeat. `routing` decides whom to send to and `sendPolicy` how often. No validator depends on another: a slow send
 * overlaps the next rounds, and of each neighbour only the newest model is kept until it is merged.
 */
export class ExchangeLoop implements TrainingLoop {
  readonly #options: ExchangeLoopOptions;
  readonly #inbox = new Map<string, Received>();
  /** Receivers of messages that are being made or sent. */
  readonly #sending = new Set<string>();
  /** Interrupts the wait if the send policy or the pace reacts to messages. */
  readonly #wakeup: Wakeup;
  /** When the last exchange began. */
  #began: number | undefined;

  constructor(options: ExchangeLoopOptions) {
    this.#options = options;
    this.#wakeup = new Wakeup(options.sleep);
  }

  /** Takes a neighbour's model for the next round, in place of an older one of the same neighbour or, on a seat, the same owner. */
  receive(peer: string, message: Uint8Array, rows?: number): void {
    const { seat, isConvicted, sendPolicy, pace, rowWeights } = this.#options;
    if (isConvicted?.(peer)) return;
    rowWeights?.heard(peer, rows);
    const owner = seat?.ownerOf(peer);
    this.#inbox.set(seat?.turns.queueOf(peer, owner) ?? peer, { peer, owner, message });
    pace?.received(peer);
    if (sendPolicy.reacts || pace !== undefined) this.#wakeup.wake();
  }

  /** Runs until aborted. Rejects when the learner stops. */
  async run(signal: AbortSignal): Promise<void> {
    this.#began = undefined;
    while (!signal.aborted) await this.turn(signal);
  }

  /** One wait, and the exchange at its end. */
  async turn(signal: AbortSignal): Promise<void> {
    const { waitMilliseconds, random, monotonic } = this.#options;
    // Between 0.5 and 1.5 times the mean, so that validators that started together do not all send at once.
    const due = (this.#began ?? monotonic()) + waitMilliseconds * (0.5 + random());
    await this.#waitFor(Math.max(MIN_WAIT_MS, due - monotonic()), signal);
    if (signal.aborted) return;
    this.#began = monotonic();
    await this.round(signal);
  }

  /** One exchange at the end of a wait: merge, update, send. */
  async round(signal: AbortSignal): Promise<void> {
    this.#options.pace?.begin();
    this.#options.seat?.turns.begin();
    await this.#exchange(this.#options.sendPolicy.proactive(), signal);
  }

  /** Waits, unless the pace is faster; where the send policy reacts to received models, they are answered meanwhile. */
  async #waitFor(milliseconds: number, signal: AbortSignal): Promise<void> {
    const { monotonic, sendPolicy, pace } = this.#options;
    const due = monotonic() + milliseconds;
    for (let rest = milliseconds; rest > 0; rest = due - monotonic()) {
      const wait = pace ? Math.min(rest, RECHECK_MS, pace.dueAt(this.#sending.size > 0) - monotonic()) : rest;
      if (wait <= 0) return;
      const isWoken = await this.#wakeup.sleep(wait, signal);
      if (signal.aborted || (!isWoken && wait === rest)) return;
      if (isWoken && sendPolicy.reacts && this.#inbox.size > 0) await this.#exchange(0, signal);
    }
  }

  /**
   * All calls to the learner are made at once, so that both threads wake up only once. Where received models influence what is
   * sent, they are merged first.
   * @param proactive messages to send, whatever was received
   */
  async #exchange(proactive: number, signal: AbortSignal): Promise<void> {
    const { routing, sendPolicy, learner, isPaused, pace, monotonic, on } = this.#options;
    const merging = this.merge();
    const isAnswering = sendPolicy.reacts || routing.heard !== undefined;
    const messages = proactive + (isAnswering ? await merging : 0);
    if (isPaused?.() === true) {
      await merging;
      return;
    }
    const started = monotonic();
    const updating = learner.update();
    const prepare = () => this.#prepare(messages);
    // Without a wait, the receiver of the last message is still busy. It may be free after the update.
    const preparing = pace !== undefined && this.#sending.size > 0 ? updating.then(prepare) : prepare();
    const [updated, sendings] = await Promise.all([updating, preparing, merging]);
    this.#options.rowWeights?.trained(updated.rows);
    on.updated({ ...updated, milliseconds: monotonic() - started });
    for (const { to, message } of sendings) for (const peer of to) this.#sendTo(peer, message, signal);
  }

  /** Merges the received models. @returns how many messages the send policy sends because of them */
  async merge(): Promise<number> {
    for (const [queue, { peer }] of this.#inbox) if (this.#options.isConvicted?.(peer)) this.#inbox.delete(queue);
    const due = [...this.#inbox].filter(([queue]) => this.#options.seat?.turns.take(queue) ?? true);
    for (const [queue] of due) this.#inbox.delete(queue);
    const answers = await Promise.all(due.map(([, received]) => this.#take(received)));
    return answers.reduce((sum, messages) => sum + messages, 0);
  }

  async #take(received: Received): Promise<number> {
    const { routing, sendPolicy, learner, monotonic, on } = this.#options;
    const { peer, message } = received;
    const { byteLength } = message; // merging transfers the bytes to the worker
    const outcome = await learner.merge(message, this.#senderOf(received));
    routing.heard?.(peer, outcome.accepted || !Number.isNaN(outcome.gain), monotonic());
    on.merged(peer, byteLength, outcome);
    return outcome.accepted ? sendPolicy.reactive(outcome.isNews) : 0;
  }

  #senderOf({ peer, owner }: Received): Sender {
    const { routing, rowWeights, ages, seat } = this.#options;
    const trust = this.#options.trust(peer) * (rowWeights?.weightOf(peer) ?? 1);
    const relation = routing.relation(peer, this.#view());
    if (seat !== undefined && owner !== undefined)
      return { relation, peer, trust, foreign: { provenAge: seat.provenAge() } };
    return { relation, peer, trust: trust * (seat?.turns.weightOfOwn(peer) ?? 1), ages: ages?.(peer) ?? [] };
  }

  /** Makes `count` messages from the weights after the update, and chooses their receivers. */
  #prepare(count: number): Promise<readonly Sending[]> {
    const { routing, learner, seat } = this.#options;
    const sendings: Promise<Sending>[] = [];
    for (let nth = 0; nth < count; nth++) {
      const view = this.#view();
      const dispatches = routing.next(view);
      for (const { way, to } of seat?.turns.widen(dispatches, view.isFree) ?? dispatches) {
        for (const peer of to) this.#sending.add(peer);
        sendings.push(learner.message(way).then((message) => ({ to, message })));
      }
    }
    return Promise.all(sendings);
  }

  #sendTo(peer: string, message: Uint8Array | undefined, signal: AbortSignal): void {
    const { send, routing, pace, monotonic, on } = this.#options;
    if (message === undefined) {
      this.#sending.delete(peer);
      return;
    }
    void send(peer, message, signal)
      .then(
        () => on.sent(peer, message.byteLength),
        (error: unknown) => {
          if (!signal.aborted) routing.failed(peer, monotonic());
          on.sent(peer, message.byteLength, error);
        },
      )
      .finally(() => {
        this.#sending.delete(peer);
        if (pace !== undefined) this.#wakeup.wake();
      });
  }

  #view(): View {
    const { members, monotonic, neighbours, now, isConvicted } = this.#options;
    return {
      members: members(),
      neighbours: neighbours(),
      isFree: (peer) => !this.#sending.has(peer),
      isConvicted,
      now: monotonic(),
      time: now(),
    };
  }
}
