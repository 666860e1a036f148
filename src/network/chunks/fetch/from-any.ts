import { deadline, sleep, systemClock } from '../../../lib/base/index.ts';
import { type FetchFailure, type FromPeerOptions, fetchFromPeer, isMisbehaviour, type Verified } from './from-peer.ts';
import type { FetchSource, Wanted } from './source.ts';

/** No peer has sent the wanted bytes. */
export interface NotFetched {
  readonly kind: 'not-fetched';
  /** The last failure of each peer that was asked. */
  readonly failures: readonly FetchFailure[];
}

export interface FromAnyOptions extends FromPeerOptions {
  /** The peers that may have the bytes, the most promising first. It is called before each request, so peers may come and go. */
  readonly peers: () => readonly string[];
  /** In a round, each peer is asked once. Without this option there is one round. */
  readonly retry?: { readonly rounds: number; readonly pauseMs: number };
  /** Also asks the next peer if those before it have not answered after `afterMs`. Without this option, peers are asked one at a time. */
  readonly hedge?: { readonly afterMs: number; readonly maxRequests: number };
  /** Ends the fetch early, for example when time is up, or the bytes have arrived in another way. It is called before each request. */
  readonly shouldStop?: () => boolean;
  /** Called when a peer is asked, and when that has ended. A caller with many fetches can spread its load with them. */
  readonly onRequest?: (peer: string) => void;
  readonly onAttempt?: (attempt: Verified | FetchFailure) => void;
  /** Makes the pause between two rounds. Default: it sleeps by the clock. */
  readonly wait?: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

/**
 * Asks peers until one sends the wanted bytes.
 *
 * Guarantees, besides those of {@link fetchFromPeer}
 * - A peer that has misbehaved is reported once, and is not asked again.
 * - No request is running any more when it returns or throws.
 *
 * @throws the signal's reason
 */
export async function fetchFromAny<W extends Wanted>(
  source: FetchSource<W>,
  wanted: W,
  options: FromAnyOptions,
): Promise<Verified | NotFetched> {
  const { peers, retry, hedge, shouldStop, onRequest, onAttempt, clock = systemClock } = options;
  const wait = options.wait ?? ((milliseconds: number, until: AbortSignal) => sleep(clock, milliseconds, until));
  const over = deadline(clock, [options.signal]);
  const running = new Set<Promise<void>>();
  const askedInRound = new Set<string>();
  const failures = new Map<string, FetchFailure>();
  let verified: Verified | undefined;

  const mayAsk = (peer: string): boolean =>
    !askedInRound.has(peer) && !isMisbehaviour(failures.get(peer)?.kind ?? 'absent');
  const ask = (peer: string): void => {
    askedInRound.add(peer);
    onRequest?.(peer);
    const request = fetchFromPeer(source, peer, wanted, { ...options, signal: over.signal }).then((attempt) => {
      if (attempt.kind === 'verified') verified ??= attempt;
      else failures.set(peer, attempt);
      onAttempt?.(attempt);
      running.delete(request);
    });
    running.add(request);
  };
  /** Waits until a request ends, or it is time to ask one more peer. */
  const nextEvent = async (): Promise<void> => {
    const { promise: isTime, resolve } = Promise.withResolvers<void>();
    const cancel = hedge && clock.after(hedge.afterMs, resolve);
    await Promise.race([isTime, ...running]).finally(cancel);
  };

  try {
    for (let round = 1; verified === undefined; ) {
      over.signal.throwIfAborted();
      if (shouldStop?.()) break;
      const peer = running.size < (hedge?.maxRequests ?? 1) ? peers().find(mayAsk) : undefined;
      if (peer !== undefined) ask(peer);
      if (running.size > 0) {
        await nextEvent();
        continue;
      }
      if (retry === undefined || round >= retry.rounds) break;
      round += 1;
      askedInRound.clear();
      await wait(retry.pauseMs, over.signal);
    }
  } finally {
    over.abort(new Error('the answer is no longer needed'));
    over.done();
    await Promise.allSettled(running);
  }
  return verified ?? { kind: 'not-fetched', failures: [...failures.values()] };
}
