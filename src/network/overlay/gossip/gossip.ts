import { type GossipSub, type Message, TopicValidatorResult } from '@libp2p/gossipsub';
import type { PeerId } from '@libp2p/interface';
import type { Logger } from 'pino';
import { type RateLimiter, shortErrorMessage } from '../../../lib/base/index.ts';
import { plain } from '../../../lib/codec/index.ts';
import type { Member } from '../../membership/index.ts';
import { MAX_GOSSIP_BYTES } from '../limits.ts';
import type { Interaction, Spoken, Topic } from '../types.ts';
import { decodeReport, type Report } from './messages.ts';
import { ReportOrder } from './report-order.ts';

export const topics: readonly Topic[] = ['reports', 'votes'];

/** Full name of a topic in a network (`namespace/network`, or the id of a joint network). */
export function topicName(network: string, topic: Topic): string {
  return `/murmuration/${network}/${topic}/1`;
}

export interface GossipOptions {
  readonly self: string;
  readonly network: string;
  /** The member with this peer id, if its membership has not ended. */
  readonly member: (peer: string) => Member | undefined;
  /** Limits the messages of each signer that one neighbour brings. Absent: no limit. */
  readonly rate?: RateLimiter;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
}

type Listener = (payload: Spoken[Topic], from: string) => void;

/**
 * Signed gossip between members. A message is delivered and passed on only when its signer is a member with another role than `user`, it has
 * less than 16 KiB, and, if it is a report, it can be decoded. A neighbour that passes on anything else loses score.
 */
export class Gossip {
  readonly #options: GossipOptions;
  readonly #listeners = new Map<Topic, Set<Listener>>(topics.map((t) => [t, new Set()]));
  /** Reports that were decoded to validate them, so that they are not decoded again for subscribers. */
  readonly #decoded = new WeakMap<Message, Report>();
  readonly #order = new ReportOrder(() => performance.now());
  #pubsub: GossipSub | undefined;

  constructor(options: GossipOptions) {
    this.#options = options;
  }

  /** Call it before the node starts. */
  attach(pubsub: GossipSub): void {
    this.#pubsub = pubsub;
    const byName = new Map(topics.map((t) => [topicName(this.#options.network, t), t]));
    for (const [name, topic] of byName) {
      pubsub.topicValidators.set(name, (relay, message) => this.#validate(topic, relay, message));
    }
    pubsub.addEventListener('message', ({ detail }) => {
      const topic = byName.get(detail.topic);
      if (topic === undefined || detail.type !== 'signed') return;
      const from = detail.from.toString();
      const report = this.#decoded.get(detail);
      if (report === undefined) this.deliver(topic, plain(detail.data), from);
      else this.deliverReport(report, from);
    });
  }

  /** Subscribe to all topics. Call it after the node has started. */
  join(): void {
    for (const topic of topics) this.#pubsub?.subscribe(topicName(this.#options.network, topic));
  }

  detach(): void {
    this.#pubsub = undefined;
  }

  async publish(topic: Topic, bytes: Uint8Array): Promise<void> {
    if (bytes.byteLength >= MAX_GOSSIP_BYTES) {
      throw new RangeError(
        `a message on topic ${topic} has ${bytes.byteLength} bytes, it must have less than ${MAX_GOSSIP_BYTES}`,
      );
    }
    if (this.#pubsub === undefined) throw new Error(`cannot publish on ${topic}: the overlay is not started`);
    await this.#pubsub.publish(topicName(this.#options.network, topic), bytes);
  }

  subscribe<T extends Topic>(topic: T, f: (payload: Spoken[T], from: string) => void): () => void {
    this.#listeners.get(topic)?.add(f as Listener);
    return () => this.#listeners.get(topic)?.delete(f as Listener);
  }

  #validate(topic: Topic, relay: PeerId, message: Message): TopicValidatorResult {
    const { self, member, rate, onInteraction, log } = this.#options;
    if (message.type !== 'signed') return TopicValidatorResult.Reject;
    const from = message.from.toString();
    // The relay may have another charter, in which the signer is a member, so it is not blamed.
    const signer = member(from);
    if (from === self || signer === undefined || signer.role === 'user') return TopicValidatorResult.Ignore;
    // For each neighbour, so that one cannot use up the rate of a signer by repeating its old messages.
    if (rate?.take({ key: `${relay} ${from}` }) === false) return TopicValidatorResult.Ignore;
    if (message.data.byteLength >= MAX_GOSSIP_BYTES) {
      onInteraction(relay.toString(), 'oversize');
      return TopicValidatorResult.Reject;
    }
    if (topic === 'reports') {
      try {
        this.#decoded.set(message, decodeReport(message.data));
      } catch (error) {
        log.debug(
          { peer: from, relay: relay.toString(), reason: shortErrorMessage(error) },
          'dropped a malformed report',
        );
        onInteraction(from, 'malformed');
        return TopicValidatorResult.Reject;
      }
    }
    return TopicValidatorResult.Accept;
  }

  /** Call the subscribers of reports, unless this one came before or is older than the last one. Also used for those that did not come by gossip. */
  deliverReport(report: Report, from: string): void {
    if (this.#order.isNew(from, report)) this.deliver('reports', report, from);
  }

  /** Call the subscribers of a topic. */
  deliver<T extends Topic>(topic: T, payload: Spoken[T], from: string): void {
    for (const f of this.#listeners.get(topic) ?? []) {
      try {
        f(payload, from);
      } catch (error) {
        this.#options.log.error(
          { topic, peer: from, reason: shortErrorMessage(error) },
          'a subscriber of a topic failed',
        );
      }
    }
  }
}
