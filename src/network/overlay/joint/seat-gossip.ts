import type { Logger } from 'pino';
import { type RateLimit, RateLimiter, systemClock } from '../../../lib/base/index.ts';
import { Gossip } from '../gossip/gossip.ts';
import type { Report } from '../gossip/messages.ts';
import type { Interaction } from '../types.ts';
import type { Seats } from './seats.ts';

/** Gossip messages of one signer that are accepted from one neighbour. A seat sends a few in a second. */
const GOSSIP_RATE: RateLimit = { tokens: 500, periodMs: 10_000, refill: 'window' };

export interface SeatGossipOptions {
  readonly self: string;
  /** The id of the joint network. */
  readonly id: string;
  readonly seats: () => Seats | undefined;
  /** These two are about seats of other owners only. */
  readonly onVotes: (bytes: Uint8Array, from: string) => void;
  readonly onReport: (report: Report, from: string) => void;
  /** A message of a seat has arrived. */
  readonly onContact: (peer: string) => void;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  readonly log: Logger;
}

/** The gossip between seats. Messages of our own seats are only passed on: the internal node delivers them. */
export function seatGossip(options: SeatGossipOptions): Gossip {
  const { self, id, seats, onVotes, onReport, onContact, onInteraction, log } = options;
  const rate = new RateLimiter(GOSSIP_RATE, systemClock.monotonic);
  const gossip = new Gossip({ self, network: id, member: (peer) => seats()?.all.get(peer), rate, onInteraction, log });
  gossip.subscribe('votes', (bytes, from) => {
    onContact(from);
    if (seats()?.foreign.has(from)) onVotes(bytes, from);
  });
  gossip.subscribe('reports', (report, from) => {
    onContact(from);
    if (seats()?.foreign.has(from) && !seats()?.blocked.has(from)) onReport(report, from);
  });
  return gossip;
}
