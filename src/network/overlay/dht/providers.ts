import type { KadDHT } from '@libp2p/kad-dht';
import { CID } from 'multiformats/cid';
import * as raw from 'multiformats/codecs/raw';
import { sha256 } from 'multiformats/hashes/sha2';
import type { Logger } from 'pino';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import { PROVIDER_VALIDITY_MS } from '../peers/libp2p-node.ts';
import { MAX_PROVIDED_KEYS } from './provider-keys.ts';

const second = 1000;

/** How often records are announced again. That is costly, so it is done just often enough for a record to outlast one failure. */
const REPROVIDE_MS = PROVIDER_VALIDITY_MS / 2 - 30 * second;

/** Pause after a peer connected, in case more follow, before all keys are announced again. */
const SETTLE_MS = 3 * second;

const PROVIDE_TIMEOUT_MS = 30 * second;

export interface ProvidersOptions {
  readonly network: string;
  readonly isMember: (peer: string) => boolean;
  readonly log: Logger;
  /** Maximum number of keys that are announced. Default: `MAX_PROVIDED_KEYS`. */
  readonly maxKeys?: number;
}

/**
 * Announces and finds providers of keys in the Kademlia DHT. A record is a peer's claim and is valid for minutes; ask the peer to verify
 * it. Provided keys are announced again regularly, and soon after peers have connected, because only connected peers store a record.
 * Records of a withheld key expire.
 */
export class Providers {
  readonly #options: ProvidersOptions;
  /** Announced keys, newest last. The controller is aborted when the key is withheld. */
  readonly #keys = new Map<string, AbortController>();
  #dht: KadDHT | undefined;
  /** The timer of the next round of announcements. */
  #timer: NodeJS.Timeout | undefined;
  /** Number of the newest round of announcements. An older round stops. */
  #round = 0;
  #stopped = new AbortController();

  constructor(options: ProvidersOptions) {
    this.#options = options;
  }

  start(dht: KadDHT): void {
    this.#dht = dht;
    this.#stopped = new AbortController();
    this.#schedule(SETTLE_MS);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stopped.abort();
    this.#dht = undefined;
  }

  peersChanged(): void {
    if (this.#keys.size > 0) this.#schedule(SETTLE_MS);
  }

  /** Announces a key. When there are too many, the oldest is withheld. */
  async provide(key: string): Promise<void> {
    const announced = this.#keys.get(key) ?? new AbortController();
    this.#keys.delete(key);
    this.#keys.set(key, announced);
    for (const oldest of [...this.#keys.keys()].slice(0, -(this.#options.maxKeys ?? MAX_PROVIDED_KEYS))) {
      this.#options.log.debug({ key: oldest }, 'too many keys are announced, withholding the oldest');
      await this.withhold(oldest);
    }
    await this.#announce(key);
  }

  async withhold(key: string): Promise<void> {
    const announced = this.#keys.get(key);
    if (announced === undefined) return;
    this.#keys.delete(key);
    announced.abort();
    await this.#forget(key);
  }

  async find(key: string, signal: AbortSignal): Promise<readonly string[]> {
    const dht = this.#dht;
    if (dht === undefined) return [];
    const found = new Set<string>();
    const until = AbortSignal.any([signal, this.#stopped.signal]);
    try {
      for await (const event of dht.findProviders(await cidOfKey(this.#options.network, key), { signal: until })) {
        if (event.name !== 'PROVIDER') continue;
        for (const { id } of event.providers) if (this.#options.isMember(id.toString())) found.add(id.toString());
      }
    } catch (error) {
      // The query may fail after some providers were found. They are returned.
      this.#options.log.debug(
        { key, found: found.size, reason: shortErrorMessage(error) },
        'provider query ended early',
      );
    }
    return [...found];
  }

  #schedule(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#dht === undefined) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      void this.#announceAll();
    }, ms);
    this.#timer.unref();
  }

  async #announceAll(): Promise<void> {
    this.#round += 1;
    const round = this.#round;
    for (const key of [...this.#keys.keys()]) {
      await this.#announce(key);
      if (round !== this.#round) return;
    }
    // If a peer connected meanwhile, the next round is already scheduled.
    if (this.#timer === undefined) this.#schedule(REPROVIDE_MS);
  }

  async #announce(key: string): Promise<void> {
    const dht = this.#dht;
    const announced = this.#keys.get(key);
    if (dht === undefined || announced === undefined) return;
    const signal = AbortSignal.any([AbortSignal.timeout(PROVIDE_TIMEOUT_MS), this.#stopped.signal, announced.signal]);
    try {
      const cid = await cidOfKey(this.#options.network, key);
      signal.throwIfAborted();
      for await (const _ of dht.provide(cid, { signal }));
    } catch (error) {
      if (announced.signal.aborted) return;
      this.#options.log.debug(
        { key, reason: shortErrorMessage(error) },
        'could not announce a key in the DHT, trying again later',
      );
    }
  }

  /** Removes the key from the local record store, from which libp2p would announce it again. */
  async #forget(key: string): Promise<void> {
    try {
      await this.#dht?.cancelReprovide(await cidOfKey(this.#options.network, key));
    } catch (error) {
      this.#options.log.debug({ key, reason: shortErrorMessage(error) }, 'could not remove an own provider record');
    }
  }
}

/** The DHT needs a CID, and keys are text (`version/<cid>`, see provider-keys.ts). */
async function cidOfKey(network: string, key: string): Promise<CID> {
  return CID.createV1(
    raw.code,
    await sha256.digest(new TextEncoder().encode(`murmuration/provider/1\0${network}\0${key}`)),
  );
}
