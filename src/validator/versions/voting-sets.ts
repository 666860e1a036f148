import path from 'node:path';
import type { Logger } from 'pino';
import { SET_FILE } from '../../api/index.ts';
import type { Random } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { type Disk, namesIn, readIfThere, removeIfThere, replaceFile } from '../../lib/disk/index.ts';
import { type Charter, votingRuleAt } from '../../network/membership/index.ts';
import { type Overlay, serve } from '../../network/overlay/index.ts';
import {
  askVotingSet,
  encodeVotingSet,
  exactVotingSet,
  VOTING_SET_PROTOCOL,
  type VotingMember,
  type VotingRule,
  type VotingSet,
  votingSetOf,
  votingSetWith,
} from '../../network/trust/index.ts';

/** Maximum number of voting sets kept besides those that the charter names, to check older certificates. */
const MAX_OLD = 32;
/** Time between two searches for a set. */
const SEARCH_MS = 2_000;
/** Number of peers to ask in one search. */
const ASKED_PEERS = 4;

export interface VotingSetsOptions {
  readonly overlay: Pick<Overlay, 'peers' | 'request' | 'handle' | 'roleOf'>;
  readonly charter: () => Charter | undefined;
  readonly validators: () => readonly VotingMember[];
  /** Whether a peer belongs to another owner. It gets only the sets that the charter names. Default: none does. */
  readonly isOutsider?: (peer: string) => boolean;
  /** Folder on the volume. */
  readonly folder: string;
  /** Folder where the operator's ConfigMap is mounted: it has the sets of its charter. */
  readonly mounted: string;
  readonly disk: Disk;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly random: Random;
  readonly log: Logger;
}

/**
 * The voting sets that charters name by their digests. A set is made from the members of the charter where that gives the digest, or read from the
 * volume, from the mounted ConfigMap, or fetched from peers. It stays on the volume when its voters have left the network.
 */
export class VotingSets {
  readonly #options: VotingSetsOptions;
  /** Oldest first. */
  readonly #known = new Map<string, VotingSet>();
  readonly #searchedAt = new Map<string, number>();
  readonly #searches = new Set<Promise<void>>();

  private constructor(options: VotingSetsOptions) {
    this.#options = options;
    const { overlay, charter } = options;
    serve(overlay, VOTING_SET_PROTOCOL, ({ set: digest }, from) => {
      const mayGet = options.isOutsider?.(from) !== true || namedIn(charter()).has(digest);
      return mayGet ? this.#known.get(digest) : undefined;
    });
  }

  /** Reads the sets on the volume. Files that cannot be read are ignored: others have the same sets. */
  static async open(options: VotingSetsOptions): Promise<VotingSets> {
    const sets = new VotingSets(options);
    for (const name of await namesIn(options.disk, options.folder)) {
      const set = /^[0-9a-f]{64}$/.test(name) ? await sets.#read(path.join(options.folder, name), name) : undefined;
      if (set !== undefined) sets.#known.set(name, set);
    }
    return sets;
  }

  /** How votes for a height of a model are counted. */
  ruleOf(uid: string, height: number): VotingRule {
    const model = this.#options.charter()?.models.find((one) => one.uid === uid);
    const rule = votingRuleAt(model?.voting, height);
    return rule.kind === 'set' ? { ...rule, set: this.get(rule.digest) } : rule;
  }

  /** A voting set; undefined while it is searched. */
  get(digest: string): VotingSet | undefined {
    const known = this.#known.get(digest);
    if (known === undefined) this.#search(digest);
    return known;
  }

  /** Resolves when no search is running. */
  async idle(): Promise<void> {
    while (this.#searches.size > 0) await Promise.all(this.#searches);
  }

  /** Gets the sets of a new charter before they are needed. */
  follow(charter: Charter): void {
    for (const digest of namedIn(charter)) this.get(digest);
  }

  #search(digest: string): void {
    const { monotonic, log } = this.#options;
    const now = monotonic();
    if (now - (this.#searchedAt.get(digest) ?? Number.NEGATIVE_INFINITY) < SEARCH_MS) return;
    this.#searchedAt.set(digest, now);
    const search: Promise<void> = this.#find(digest)
      .then(async (set) => {
        if (set !== undefined) await this.#keep(set);
      })
      .catch((error: unknown) => log.warn({ err: error, set: digest }, 'could not store a voting set'))
      .finally(() => this.#searches.delete(search));
    this.#searches.add(search);
  }

  async #find(digest: string): Promise<VotingSet | undefined> {
    const { validators, mounted } = this.#options;
    // The weights of seats are not capped.
    const present = [votingSetOf(validators()), exactVotingSet(validators())].find((set) => set?.digest === digest);
    if (present !== undefined) return present;
    return (await this.#read(path.join(mounted, `${SET_FILE}${digest}`), digest)) ?? (await this.#fetch(digest));
  }

  async #read(file: string, digest: string): Promise<VotingSet | undefined> {
    const { disk, log } = this.#options;
    try {
      const bytes = await readIfThere(disk, file);
      return bytes && votingSetWith(digest, bytes);
    } catch (error) {
      log.warn({ file, err: error }, 'cannot be read and is ignored');
      return undefined;
    }
  }

  async #fetch(digest: string): Promise<VotingSet | undefined> {
    const { overlay, random, log } = this.#options;
    const peers = [...overlay.peers()];
    for (let asked = 0; asked < ASKED_PEERS && peers.length > 0; asked++) {
      const [peer = ''] = peers.splice(Math.floor(random() * peers.length), 1);
      try {
        const set = await askVotingSet(overlay, peer, digest);
        if (set !== undefined) return set;
      } catch (error) {
        const level = error instanceof MalformedError ? 'warn' : 'debug';
        log[level]({ peer, err: error }, 'a peer did not send a voting set');
      }
    }
    return undefined;
  }

  /** Keeps a set in memory at once, then on the volume. */
  async #keep(set: VotingSet): Promise<void> {
    const { charter, folder, disk } = this.#options;
    this.#known.set(set.digest, set);
    this.#searchedAt.delete(set.digest);
    const named = namedIn(charter());
    const old = [...this.#known.keys()].filter((digest) => !named.has(digest));
    await replaceFile(disk, path.join(folder, set.digest), encodeVotingSet(set));
    for (const digest of old.slice(0, -MAX_OLD)) {
      this.#known.delete(digest);
      await removeIfThere(disk, path.join(folder, digest));
    }
  }
}

const namedIn = (charter: Charter | undefined): ReadonlySet<string> =>
  new Set(
    (charter?.models ?? []).flatMap(({ voting = [], earlierVoting = [] }) =>
      [...voting, ...earlierVoting].flatMap(({ set }) => (set === '' ? [] : [set])),
    ),
  );
