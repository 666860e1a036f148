import { BLOCK_BYTES, inBlocks } from '../../../../lib/disk/index.ts';
import type { EmbeddingPart } from '../../../../ml/learning/index.ts';
import { type Demand, NO_FOOTPRINT, NoRoomError, refusalOf } from '../../../volume/budget.ts';
import type { Volume } from '../../../volume/volume.ts';

interface Wanted {
  /** Bytes on the volume, by the key of the part. */
  readonly missing: Map<string, number>;
  isGranted: boolean;
}

const keyOf = (uid: string): string => `embeddings/${uid}`;

/** Counts the embeddings that are not computed yet in the budget of a volume. */
export class EmbeddingRoom {
  readonly #volume: Volume;
  /** By uid. */
  readonly #wanted = new Map<string, Wanted>();

  constructor(volume: Volume) {
    this.#volume = volume;
    volume.addDemands(() => this.#demands());
  }

  /** Replaces what a model has asked for. Refused parts count in the size that messages name. @throws NoRoomError */
  async reserve(uid: string, missing: readonly EmbeddingPart[]): Promise<void> {
    // The CID or the digest of a part takes another block.
    const sizes = missing.map(({ key, bytes }) => [key, inBlocks(bytes) + BLOCK_BYTES] as const);
    const wanted: Wanted = { missing: new Map(sizes), isGranted: false };
    this.#wanted.set(uid, wanted);
    await this.#volume.measure();
    const refusal = refusalOf(this.#volume.budget(), keyOf(uid));
    if (refusal !== undefined) throw new NoRoomError(refusal);
    wanted.isGranted = true;
    await this.#volume.makeRoom();
  }

  written(key: string): void {
    for (const { missing } of this.#wanted.values()) missing.delete(key);
  }

  keepOnly(uids: ReadonlySet<string>): void {
    for (const uid of this.#wanted.keys()) if (!uids.has(uid)) this.#wanted.delete(uid);
  }

  /** Models with the same rows share their parts, so a part that has room counts once. */
  #demands(): readonly Demand[] {
    const held = new Set<string>();
    const grantedFirst = [...this.#wanted].sort(([, a], [, b]) => Number(b.isGranted) - Number(a.isGranted));
    return grantedFirst.map(([uid, { missing, isGranted }]) => {
      let embeddings = 0;
      for (const [key, bytes] of missing) {
        if (!held.has(key)) embeddings += bytes;
        if (isGranted) held.add(key);
      }
      const peak = { ...NO_FOOTPRINT, embeddings };
      return { kind: 'embeddings', key: keyOf(uid), peak, present: NO_FOOTPRINT, models: 1, isGranted };
    });
  }
}
