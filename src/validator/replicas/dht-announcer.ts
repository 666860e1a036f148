import type { BaseVersion } from '../../api/index.ts';
import { type ChunkStore, type Holding, type Holdings, shardRange } from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { type CharterModel, hasData, type Member, type Placement } from '../../network/membership/index.ts';
import { MAX_PROVIDED_KEYS, type Overlay, providerKey } from '../../network/overlay/index.ts';
import type { Certificate } from '../../network/trust/index.ts';
import type { BaseSource } from '../pretrained/types.ts';
import { pinnedVersions } from './placement.ts';
import type { StoredVersions } from './stored-versions.ts';

/** What a validator can announce now. */
export interface Offer {
  /** Whether it is a validator of the active charter. */
  readonly isValidator: boolean;
  /** uids of the models that are trained here, and of those without data whose files are here. */
  readonly models: readonly string[];
  /** uids of the models that users may send to here. */
  readonly wanted: readonly string[];
  /** Shared data sets of which embeddings are here. */
  readonly embeddings?: readonly string[];
  /** Certified, pinned and base versions whose manifest is here. */
  readonly holdings: readonly Holding[];
  readonly placements: readonly Placement[];
  /** CID of the newest certified version of a model, as text. */
  readonly newest: (uid: string) => string | undefined;
  /** The base version of a pretrained model. */
  readonly base?: (uid: string) => BaseVersion | undefined;
}

/**
 * The DHT keys under which others find this validator, most important first: all validators, its models, models that take users,
 * embeddings, versions of which it has a chunk, and shards that it has completely.
 */
export function keysOf(offer: Offer): readonly string[] {
  if (!offer.isValidator) return [];
  const versions = offer.holdings
    .filter(({ map }) => map.count > 0)
    .toSorted((a, b) => b.manifest.age - a.manifest.age)
    .map(({ cid }) => providerKey.version(cid.toString()));
  const data = offer.wanted.map(providerKey.data);
  const embeddings = offer.embeddings?.map(providerKey.embeddings) ?? [];
  const shards = offer.placements
    .filter((placement) => isComplete(placement, offer))
    .map(({ model, index, of }) => providerKey.shard(model, index, of));
  const keys = [
    providerKey.validators,
    ...offer.models.map(providerKey.model),
    ...data,
    ...embeddings,
    ...versions,
    ...shards,
  ];
  return [...new Set(keys)].slice(0, MAX_PROVIDED_KEYS);
}

/** A shard is about the base only while the model has no trained version. */
function isComplete({ model, index, of, versionCid, layers }: Placement, offer: Offer): boolean {
  const base = offer.base?.(model);
  const version = versionCid ?? offer.newest(model) ?? base?.cid;
  const isBase = version === base?.cid;
  const holding = offer.holdings.find(({ cid }) => cid.toString() === version);
  if (holding === undefined || (!isBase && holding.manifest.model !== model)) return false;
  const [from, to] = shardRange(holding.map.length, index, of, isBase ? base?.layerStarts : undefined, layers);
  for (let chunk = from; chunk < to; chunk++) if (!holding.map.has(chunk)) return false;
  return to > from;
}

export interface DhtAnnouncerOptions {
  readonly overlay: Pick<Overlay, 'peerId' | 'provide' | 'withhold'>;
  readonly charter: () => Charter | undefined;
  /** Validators of the active charter. */
  readonly validators: () => readonly Member[];
  readonly tasks: () => readonly { readonly model: Pick<CharterModel, 'uid'> }[];
  /** uids of the models that users may send to here. */
  readonly wanted: () => readonly string[];
  readonly versions: {
    latest(uid: string): Pick<Certificate, 'version'> | undefined;
    readonly stored: Pick<StoredVersions, 'kept'>;
  };
  /** Shared data sets of which embeddings are here. */
  readonly embeddings?: () => readonly string[];
  readonly bases?: Pick<BaseSource, 'state'>;
  readonly holdings: Pick<Holdings, 'list'>;
  readonly store: Pick<ChunkStore, 'has'>;
}

/** Announces in the DHT what this validator has, and withdraws what it no longer has. */
export class DhtAnnouncer {
  readonly #options: DhtAnnouncerOptions;
  #announced: ReadonlySet<string> = new Set();
  #announcing: Promise<void> = Promise.resolve();

  constructor(options: DhtAnnouncerOptions) {
    this.#options = options;
  }

  /** Withdraws what is no longer here and starts to announce what is new, without waiting for the end of that. */
  async sync(): Promise<void> {
    const { overlay } = this.#options;
    const keys = new Set(keysOf(this.#offer()));
    const gone = [...this.#announced].filter((key) => !keys.has(key));
    const fresh = [...keys].filter((key) => !this.#announced.has(key));
    this.#announced = keys;
    for (const key of gone) await overlay.withhold(key);
    for (const key of fresh) this.#announcing = this.#announcing.then(() => this.#announce(key));
  }

  /** One after the other: each announcement is a walk through the DHT. */
  async #announce(key: string): Promise<void> {
    if (this.#announced.has(key)) await this.#options.overlay.provide(key);
  }

  #offer(): Offer {
    const { overlay, validators, tasks, wanted, versions, bases, holdings, store } = this.#options;
    const { peerId } = overlay;
    const charter = this.#options.charter();
    const models = charter?.models ?? [];
    const stored = models.filter((model) => !hasData(model) && bases?.state(model)?.kind === 'ready');
    const lasting = new Set([
      ...models.flatMap(({ base }) => base?.cid ?? []),
      ...versions.stored.kept().map(({ cid }) => cid.toString()),
      ...pinnedVersions(charter).map(({ cid }) => cid),
    ]);
    return {
      isValidator: validators().some((member) => member.peerId === peerId),
      models: [...tasks().map(({ model }) => model), ...stored].map(({ uid }) => uid),
      wanted: wanted(),
      embeddings: this.#options.embeddings?.() ?? [],
      holdings: holdings.list().filter(({ cid }) => lasting.has(cid.toString()) && store.has(cid)),
      placements: charter?.placements ?? [],
      newest: (uid) => versions.latest(uid)?.version,
      base: (uid) => models.find((model) => model.uid === uid)?.base,
    };
  }
}
