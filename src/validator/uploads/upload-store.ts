import { CID } from 'multiformats/cid';
import { deepEqual, oneAtATime } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { DataError, DEFAULT_DATA_LIMITS, safe, sizeText } from '../../ml/data/index.ts';
import {
  type ChunkStore,
  decodeUpload,
  matches,
  type UploadManifest,
  uploadLengths,
  WrongBytesError,
} from '../../network/chunks/index.ts';
import { type Demand, NO_FOOTPRINT, NoRoomError, refusalOf } from '../volume/budget.ts';
import type { Volume } from '../volume/volume.ts';
import type { Retention } from './retention.ts';
import type { WantedUpload } from './wanted.ts';

/** A block belongs to no upload that the charter names, or its upload has no room yet. */
export class NotWantedError extends Error {
  override readonly name = 'NotWantedError';
}

interface Known {
  readonly manifest: UploadManifest;
  /** The length of each block, the manifest first. */
  readonly lengths: ReadonlyMap<string, number>;
  hasRoom: boolean;
}

export interface UploadStoreOptions {
  /** Not the store of versions, which every member may read. */
  readonly blocks: ChunkStore;
  readonly volume: Pick<Volume, 'addDemands' | 'measure' | 'budget' | 'makeRoom'>;
  readonly retention: Retention;
}

const sum = (numbers: Iterable<number>): number => [...numbers].reduce((a, b) => a + b, 0);
const keyOf = (upload: string): string => `uploads/${upload}`;

/** The uploads on a validator. It accepts only blocks of those that the charter names. Uploads and blocks go by the text of their CID. */
export class UploadStore {
  readonly #blocks: ChunkStore;
  readonly #volume: UploadStoreOptions['volume'];
  readonly #retention: Retention;
  readonly #known = new Map<string, Known>();
  /** Room is granted and blocks are deleted one after another. */
  readonly #inTurn = oneAtATime();
  #wanted: readonly WantedUpload[] = [];
  #models: readonly string[] = [];
  #mayDelete = false;

  constructor({ blocks, volume, retention }: UploadStoreOptions) {
    this.#blocks = blocks;
    this.#volume = volume;
    this.#retention = retention;
    volume.addDemands(() => this.#demands());
  }

  get wanted(): readonly WantedUpload[] {
    return this.#wanted;
  }

  /**
   * @param mayDelete whether other uploads are known to have no Model
   * @param models uids of all Models
   */
  follow(wanted: readonly WantedUpload[], mayDelete: boolean, models: readonly string[] = []): void {
    if (!deepEqual(wanted, this.#wanted)) this.#wanted = wanted;
    this.#mayDelete = mayDelete;
    this.#models = models;
    if (!mayDelete) this.#retention.pause();
  }

  isWanted(upload: string): boolean {
    return this.#wanted.some(({ cid }) => cid === upload);
  }

  /** Undefined until it has arrived. */
  async manifest(upload: string): Promise<UploadManifest | undefined> {
    const block = this.#known.has(upload) ? undefined : await this.read(upload);
    return (block === undefined ? this.#known.get(upload) : this.#learn(upload, block))?.manifest;
  }

  /** In the order of the files. Without the manifest, that is all that is known to be missing. */
  missing(upload: string): readonly string[] {
    const lengths = this.#known.get(upload)?.lengths;
    if (lengths === undefined) return [upload];
    return [...lengths.keys()].filter((name) => this.#blocks.sizeOf(name) !== lengths.get(name));
  }

  isWhole(upload: string): boolean {
    return this.missing(upload).length === 0;
  }

  /** Whether the manifest is on the volume. It is sent first. */
  hasBegun(upload: string): boolean {
    return this.#blocks.sizeOf(upload) > 0;
  }

  /** The bytes that are here, and those of all blocks. Both are 0 without the manifest. */
  progress(upload: string): { readonly bytes: number; readonly of: number } {
    const lengths = this.#known.get(upload)?.lengths ?? new Map<string, number>();
    return { bytes: sum([...lengths.keys()].map((name) => this.#blocks.sizeOf(name))), of: sum(lengths.values()) };
  }

  /** For this validator's own use. A damaged block is removed, and is missing from then on. */
  read(name: string): Promise<Uint8Array | undefined> {
    return this.#blocks.get(CID.parse(name));
  }

  /** For another validator. Own data are withheld even if a Model names them as shared data. @param among default: all uploads */
  async readShared(name: string, among?: readonly string[]): Promise<Uint8Array | undefined> {
    const isShared = this.#wanted.some(({ cid, from }) => {
      if (among?.includes(cid) === false) return false;
      const known = this.#known.get(cid);
      return from !== 'client' && known?.manifest.salt === undefined && known?.lengths.has(name) === true;
    });
    return isShared ? this.read(name) : undefined;
  }

  /**
   * Stores a block. The manifest comes first, and reserves room for the rest. {@link UploadStore.flush} makes blocks durable.
   * @throws NotWantedError, WrongBytesError, MalformedError, DataError, NoRoomError, VolumeFullError
   */
  async put(upload: string, name: string, bytes: Uint8Array): Promise<void> {
    if (!this.isWanted(upload)) throw new NotWantedError('No Model names this upload.');
    if (name === upload) {
      if (!matches(CID.parse(upload), bytes)) throw new WrongBytesError(upload, bytes.length);
      this.#learn(upload, bytes);
      await this.reserve(upload);
    }
    const known = this.#known.get(upload);
    if (known?.hasRoom !== true || !known.lengths.has(name))
      throw new NotWantedError('No manifest that was accepted names this chunk.');
    if (bytes.length !== known.lengths.get(name))
      throw new MalformedError(`chunk ${name}`, 'its length is not that in the manifest');
    await this.#blocks.putVerified(CID.parse(name), bytes, { durable: false });
  }

  /** @throws VolumeFullError */
  flush(): Promise<void> {
    return this.#blocks.flush();
  }

  /** Reserves room for what is known to be missing. Blocks without a Model give way. @throws NoRoomError */
  reserve(upload: string): Promise<void> {
    const refusal = async (): Promise<string | undefined> => {
      await this.#volume.measure();
      return refusalOf(this.#volume.budget(), keyOf(upload));
    };
    return this.#inTurn(async () => {
      const known = this.#known.get(upload);
      if (known === undefined || known.hasRoom) return;
      let why = await refusal();
      if (why !== undefined && (await this.#sweep({ isFull: true })) > 0) why = await refusal();
      if (why !== undefined) throw new NoRoomError(why);
      known.hasRoom = true;
      await this.#volume.makeRoom();
    });
  }

  /** Deletes what is no longer kept. Call it regularly. @returns the number of deleted blocks */
  sweep(): Promise<number> {
    return this.#inTurn(() => this.#sweep({ isFull: false }));
  }

  async #sweep({ isFull }: { readonly isFull: boolean }): Promise<number> {
    if (!this.#mayDelete) return 0;
    const [wanted, models] = [this.#wanted, this.#models];
    for (const { cid } of wanted) await this.manifest(cid);
    const kept = await this.#retention.kept(wanted, models, (upload) => this.isWhole(upload));
    for (const upload of kept) await this.manifest(upload);
    const uploads = [...this.#known].map(([upload, { lengths }]) => ({
      blocks: lengths.keys(),
      isWhole: this.isWhole(upload),
      isKept: kept.has(upload),
    }));
    const expired = this.#retention.expired(this.#blocks.names(), uploads, isFull);
    for (const upload of this.#known.keys())
      if (!kept.has(upload) && !this.isWanted(upload)) this.#known.delete(upload);
    let deleted = 0;
    // The next charter may name them again.
    for (const name of expired) if (wanted === this.#wanted && (await this.#blocks.delete(CID.parse(name)))) deleted++;
    return deleted;
  }

  /** @param block matches the CID @throws MalformedError, DataError */
  #learn(upload: string, block: Uint8Array): Known {
    const before = this.#known.get(upload);
    if (before !== undefined) return before;
    const manifest = decodeUpload(block);
    const { fileBytes } = DEFAULT_DATA_LIMITS;
    if (manifest.files.some(({ bytes }) => bytes > fileBytes))
      throw new DataError(
        'DataTooLarge',
        safe`The upload is larger than ${sizeText(fileBytes)}, the limit. Use fewer rows.`,
      );
    const known = { manifest, lengths: new Map([[upload, block.length], ...uploadLengths(manifest)]), hasRoom: false };
    this.#known.set(upload, known);
    return known;
  }

  #demands(): readonly Demand[] {
    return [...this.#known].flatMap(([upload, { hasRoom: isGranted }]) => {
      if (!this.isWanted(upload)) return [];
      const { bytes, of } = this.progress(upload);
      const peak = { ...NO_FOOTPRINT, data: of };
      const present = { ...NO_FOOTPRINT, data: bytes };
      return [{ kind: 'upload', key: keyOf(upload), peak, present, models: 1, isGranted }];
    });
  }
}
