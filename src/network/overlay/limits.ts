/** Limits for everything that a peer sends. */

const kib = 1024;
const second = 1000;

/** Size of a gossip message must be below this. Weights are never sent by gossip. */
export const MAX_GOSSIP_BYTES = 16 * kib;

export const MAX_HELLO_BYTES = 4 * kib;

/** Deadline of a hello. A connection without one is closed after this time. */
export const HELLO_TIMEOUT_MS = 10 * second;

export const HELLO_LIMITS = { maxRequestBytes: MAX_HELLO_BYTES, timeoutMs: HELLO_TIMEOUT_MS } as const;

/** Deadline for getting a charter: enough for 1 MiB over a slow link. */
export const CHARTER_TIMEOUT_MS = 20 * second;

/** A peer whose clock differs by more than this is logged, because `notAfter` is compared across machines. */
export const CLOCK_SKEW_WARNING_MS = 30 * second;

/** Maximum size of a ticket request and its reply. */
export const MAX_TICKET_MESSAGE_BYTES = kib;

/** Time from getting the ticket for a direct channel to the end of its handshake. */
export const TICKET_TIMEOUT_MS = 10 * second;
