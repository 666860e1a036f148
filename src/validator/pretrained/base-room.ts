import type { BaseLayout, WantedLayers } from '../../ml/downloads/index.ts';
import { NoRoomError, refusalOf } from '../volume/budget.ts';
import type { Volume } from '../volume/volume.ts';
import { covers, unionOf } from './base-needs.ts';

type Budgeted = Pick<Volume, 'measure' | 'budget' | 'limitChunks' | 'makeRoom'>;

const ABSENT_PEERS =
  'Other validators do not download their shares, so this one would hold them too. See kubectl get vn, and repair those first.';

/** The room of one base on the volume. The budget reads its fields. */
export class BaseRoom {
  /** Known before the weights are downloaded. */
  layout: BaseLayout | undefined;
  layers: WantedLayers;
  /** The chunks that this validator downloads for all. */
  shareBytes = 0;
  isGranted = false;
  /** Why the last request got no room. */
  refusal: string | undefined;
  /** Whether the share includes parts of validators that have failed. */
  #standsIn = false;
  readonly #key: string;
  readonly #volume: Budgeted;

  constructor(key: string, volume: Budgeted, layers: WantedLayers) {
    this.#key = key;
    this.#volume = volume;
    this.layers = layers;
  }

  /** Gets room for a base that is not stored yet. @throws NoRoomError */
  async reserve(layout: BaseLayout, layers: WantedLayers, shareBytes = 0, standsIn = false): Promise<void> {
    await this.#volume.measure();
    // Nothing is awaited from here on, so two bases cannot get the same room.
    this.layout = layout;
    this.layers = layers;
    this.shareBytes = shareBytes;
    this.#standsIn = standsIn;
    this.refusal = this.#refusal();
    this.isGranted = this.refusal === undefined;
    this.#volume.limitChunks();
    if (this.refusal !== undefined) throw new NoRoomError(this.refusal);
    await this.#volume.makeRoom();
  }

  /** The size in the refusal follows the other Models. @returns whether there is room now for what was refused */
  review(): boolean {
    if (this.refusal === undefined) return false;
    this.refusal = this.#refusal();
    return this.refusal === undefined;
  }

  /** What is on the volume keeps its room, also if that is full. */
  keep(layout: BaseLayout, layers: WantedLayers): void {
    this.layout = layout;
    this.layers = layers;
    this.shareBytes = 0;
    this.#standsIn = false;
    this.isGranted = true;
  }

  /** Frees the room of layers that are no longer needed, and asks for that of new ones. @returns the needs that have room */
  follow(needs: readonly WantedLayers[]): readonly WantedLayers[] {
    const before = this.layers;
    const granted = needs.filter((need) => covers(before, need));
    for (const need of needs.filter((one) => !granted.includes(one))) {
      this.layers = unionOf([...granted, need]);
      if (this.#refusal() === undefined) granted.push(need);
    }
    this.layers = unionOf(needs);
    this.refusal = granted.length < needs.length ? this.#refusal() : undefined;
    this.layers = unionOf(granted);
    if (!covers(before, this.layers) || !covers(this.layers, before)) this.#volume.limitChunks();
    return granted;
  }

  #refusal(): string | undefined {
    const refusal = refusalOf(this.#volume.budget(), this.#key);
    return refusal && this.#standsIn && this.layers !== 'all' ? `${ABSENT_PEERS} ${refusal}` : refusal;
  }
}
