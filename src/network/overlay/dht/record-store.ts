import { MemoryDatastore } from 'datastore-core/memory';
import { Key } from 'interface-datastore/key';
import { MAX_PROVIDED_KEYS } from './provider-keys.ts';

type Stored = ReturnType<MemoryDatastore['put']>;
type Options = Parameters<MemoryDatastore['put']>[2];
type Query = Parameters<MemoryDatastore['_all']>[0];
type Found = ReturnType<MemoryDatastore['_all']>;

/** Where kad-dht keeps provider records: `/dht/provider/<multihash, base32>/<peer id>`. */
const providers = '/dht/provider/';
/** Where kad-dht would keep values that peers put. This product has none. */
const values = '/dht/record/';

/** Twice the length of a valid key, which has a sha2-256 in base32 and a peer id. */
const MAX_KEY_LENGTH = 256;

export interface RecordLimits {
  /**
   * Limit for the records of one peer. It is higher than the number of keys that a peer may announce, because withheld records stay until
   * they expire.
   */
  readonly perPeer: number;
  /** Limit for the records of all peers together. */
  readonly total: number;
}

const recordLimits: RecordLimits = { perPeer: 4 * MAX_PROVIDED_KEYS, total: 8192 };

/**
 * libp2p's data store, in memory: the address book, and provider records of other peers. The number of records is limited, per peer and in
 * total. When there are too many, the oldest record of the peer with the most records is dropped, so a peer that floods the store does not
 * evict the records of others.
 */
export class RecordStore extends MemoryDatastore {
  readonly #limits: RecordLimits;
  /** multihash -> keys of its records, so that a query does not read all records. */
  readonly #byHash = new Map<string, Map<string, Key>>();
  /** peer id -> keys of its records, newest last. */
  readonly #byPeer = new Map<string, Map<string, Key>>();
  #total = 0;

  constructor(limits: RecordLimits = recordLimits) {
    super();
    this.#limits = limits;
  }

  /** Number of provider records. */
  get records(): number {
    return this.#total;
  }

  /** @throws when a peer wants to store anything but a provider record */
  override put(key: Key, value: Uint8Array, options?: Options): Stored {
    const name = key.toString();
    if (name.startsWith(values)) throw new Error('this peer stores provider records only, no values');
    // Keys and values come as slices of Node's buffer pool, and each would keep 64 KiB of it alive.
    const copy = new Uint8Array(value);
    if (!name.startsWith(providers)) return super.put(key, copy, options);
    const { hash, peer } = partsOf(name);
    if (name.length > MAX_KEY_LENGTH || peer === '') throw new Error('this is not a provider record');
    this.#forget(name);
    const kept = new Key(new TextEncoder().encode(name), false);
    within(this.#byHash, hash).set(name, kept);
    const own = within(this.#byPeer, peer);
    own.set(name, kept);
    this.#total += 1;
    const stored = super.put(key, copy, options);
    if (own.size > this.#limits.perPeer) this.#dropOldest(own);
    if (this.#total > this.#limits.total) this.#dropOldest(this.#largest());
    return stored;
  }

  override delete(key: Key, options?: Options): void | Promise<void> {
    this.#forget(key.toString());
    return super.delete(key, options);
  }

  override *_all(query: Query, options?: Options): Found {
    const { prefix = '' } = query;
    if (!prefix.startsWith(providers)) {
      yield* super._all(query, options) as Generator<never>;
      return;
    }
    for (const key of [...(this.#byHash.get(partsOf(prefix).hash)?.values() ?? [])]) {
      if (super.has(key) === true) yield { key, value: super.get(key) as Uint8Array };
    }
  }

  #dropOldest(keys: ReadonlyMap<string, Key>): void {
    const [oldest] = keys.values();
    if (oldest !== undefined) void this.delete(oldest);
  }

  #largest(): ReadonlyMap<string, Key> {
    let most: ReadonlyMap<string, Key> = new Map();
    for (const keys of this.#byPeer.values()) if (keys.size > most.size) most = keys;
    return most;
  }

  #forget(name: string): void {
    const { hash, peer } = partsOf(name);
    if (this.#byPeer.get(peer)?.has(name) !== true) return;
    without(this.#byHash, hash, name);
    without(this.#byPeer, peer, name);
    this.#total -= 1;
  }
}

function partsOf(name: string): { readonly hash: string; readonly peer: string } {
  const [hash = '', peer = ''] = name.slice(providers.length).split('/');
  return { hash, peer };
}

function within(sets: Map<string, Map<string, Key>>, name: string): Map<string, Key> {
  const known = sets.get(name) ?? new Map<string, Key>();
  sets.set(name, known);
  return known;
}

function without(sets: Map<string, Map<string, Key>>, name: string, key: string): void {
  const known = sets.get(name);
  known?.delete(key);
  if (known?.size === 0) sets.delete(name);
}
