/** Limits for everything that a peer sends. */

const kib = 1024;
const second = 1000;

/** Size of a gossip message must be below this. Weights are never sent by gossip. */
export const MAX_GOSSIP_BYTES = 16 * kib;

/** Deadline of a hello. A connection without one is closed after this time. */
export const HELLO_TIMEOUT_MS = 10 * second;

/** A peer whose clock differs by more than this is logged, because `notAfter` is compared across machines. */
export const CLOCK_SKEW_WARNING_MS = 30 * second;

/** Time from getting the ticket for a direct channel to the end of its handshake. */
export const TICKET_TIMEOUT_MS = 10 * second;
