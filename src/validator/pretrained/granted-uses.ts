import { z } from 'zod';
import { decodeChecked, encode, unlessMalformed } from '../../lib/codec/index.ts';
import { type Disk, isVolumeFull, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { BaseLayout, WantedLayers } from '../../ml/downloads/index.ts';
import type { SizedFiles } from '../../ml/pretrained/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import { type Demand, type Footprint, NO_FOOTPRINT, refusalOf } from '../volume/budget.ts';
import type { Volume } from '../volume/volume.ts';
import { footprintOf, formsOf } from './footprint.ts';

const names = z.array(z.string()).readonly();
/** Forms of converted weights, which stay as long as the base does, and the uids of Models with adapters. */
const usesSchema = z.object({ forms: names, adapters: names }).readonly();
type Uses = z.output<typeof usesSchema>;
const LIMIT = { what: 'the uses of a pretrained model', maxBytes: 1024 * 1024 };

type Model = Pick<CharterModel, 'uid' | 'spec'>;

export interface UsedBase extends Pick<Demand, 'key' | 'present' | 'isGranted'> {
  readonly pin: SizedFiles;
  readonly layout: BaseLayout | undefined;
  /** Default: all. */
  readonly layers?: WantedLayers;
  /** The chunks that it downloads for all validators, which may be more than those of its layers. */
  readonly shareBytes?: number;
  readonly models: readonly Model[];
}

/** False for a Model whose weights only a sidecar reads. */
export type IsComputed = (model: Model) => boolean;

/**
 * The conversions and adapters of one base that have room on the volume. A Model that comes later and needs others waits for room.
 *
 * Guarantee: a Model that had room keeps it, also after a restart on a full volume. Without a record, as after an upgrade, all present Models have it.
 */
export class GrantedUses {
  readonly #file: string;
  readonly #disk: Disk;
  readonly #isComputed: IsComputed;
  /** Undefined until the base has room. It asks for that on behalf of all its Models. */
  #uses: Uses | undefined;
  #saved: Uses | undefined;
  #refusals: ReadonlyMap<string, string> = new Map();

  private constructor(file: string, disk: Disk, isComputed: IsComputed) {
    this.#isComputed = isComputed;
    this.#file = file;
    this.#disk = disk;
  }

  /** A damaged record counts as none. @throws the disk's error */
  static async open(file: string, disk: Disk, isComputed: IsComputed = () => true): Promise<GrantedUses> {
    const opened = new GrantedUses(file, disk, isComputed);
    const bytes = await readIfThere(disk, file);
    opened.#saved = bytes && unlessMalformed(() => decodeChecked(bytes, usesSchema, LIMIT));
    opened.#uses = opened.#saved;
    return opened;
  }

  has(model: Model): boolean {
    const [wanted, uses] = [this.#usesOf([model]), this.#uses];
    if (uses === undefined) return true;
    return (
      wanted.forms.every((form) => uses.forms.includes(form)) &&
      wanted.adapters.every((uid) => uses.adapters.includes(uid))
    );
  }

  /** Why the last review gave a Model no room. */
  refusal({ uid }: Model): string | undefined {
    return this.#refusals.get(uid);
  }

  /** The demand of the base with the Models that have room, and what each other Model would add. */
  demands({ key, pin, layout, layers, shareBytes = 0, models, present, isGranted }: UsedBase): readonly Demand[] {
    const peakOf = (some: readonly Model[]): Footprint => {
      const specs = some.map(({ spec }) => spec);
      const { forms } = this.#usesOf(some, this.#uses?.forms);
      const footprint = footprintOf(pin, layout, specs, forms, layers);
      const converted = forms.length === 0 ? 0 : footprint.converted;
      return { ...footprint, converted, chunks: Math.max(footprint.chunks, shareBytes) };
    };
    const granted = models.filter((model) => this.has(model));
    const peak = peakOf(granted);
    const beyond = ({ converted, adapters }: Footprint): Footprint => ({
      ...NO_FOOTPRINT,
      converted: Math.max(0, converted - peak.converted),
      adapters: Math.max(0, adapters - peak.adapters),
    });
    const addedBy = (model: Model): Demand => ({
      kind: 'use',
      key: `use/${model.uid}`,
      peak: beyond(peakOf([...granted, model])),
      present: beyond(present),
      models: 1,
      isGranted: false,
    });
    const waiting = models.filter((model) => !this.has(model));
    return [{ kind: 'base', key, peak, present, models: models.length, isGranted }, ...waiting.map(addedBy)];
  }

  /** Gives room to the Models that fit, in their order. Call it once the base has room. @param volume must count {@link GrantedUses.demands} */
  review(models: readonly Model[], volume: Pick<Volume, 'budget' | 'limitChunks'>): void {
    const refusals = new Map<string, string>();
    this.#uses ??= this.#usesOf(models);
    for (const model of models) {
      if (this.has(model)) continue;
      const refusal = refusalOf(volume.budget(), `use/${model.uid}`);
      if (refusal !== undefined) {
        refusals.set(model.uid, refusal);
        continue;
      }
      const granted = models.filter((one) => one === model || this.has(one));
      this.#uses = this.#usesOf(granted, this.#uses.forms);
      volume.limitChunks();
    }
    this.#refusals = refusals;
  }

  /** On a full volume, a later call writes the record. @throws the disk's other errors */
  async save(): Promise<void> {
    const uses = this.#uses;
    if (uses === this.#saved) return;
    try {
      await replaceFile(this.#disk, this.#file, encode(uses));
      this.#saved = uses;
    } catch (error) {
      if (!isVolumeFull(error)) throw error;
    }
  }

  #usesOf(models: readonly Model[], earlierForms: readonly string[] = []): Uses {
    return {
      forms: [...new Set([...earlierForms, ...models.filter(this.#isComputed).flatMap(({ spec }) => formsOf(spec))])],
      adapters: models.flatMap(({ uid, spec }) => (spec.architecture.pretrained?.lora === undefined ? [] : uid)),
    };
  }
}
