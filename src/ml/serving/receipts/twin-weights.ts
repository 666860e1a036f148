import { encode } from '../../../lib/codec/index.ts';
import { manifestCid } from '../../../network/chunks/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import type { ProblemReport } from '../../../network/overlay/index.ts';
import type { BaseModel } from '../../learning/index.ts';
import type { LoadedVersion, StoredWeights } from '../loaded-versions.ts';
import type { ModelWeights } from '../model-weights.ts';
import type { Call, Servable, Training, TwinServable, VersionName } from '../types.ts';
import { inTrainingMessage, servesTraining } from './signable.ts';

export const UNDESCRIBED =
  'its manifest has format 1, which does not fix schema and scaling, so it gives no receipts. Serve a version that this release has certified';

/**
 * The weights that give receipts: two copies of a certified version. Each is read from the chunks and checked against their CIDs by
 * itself, so a bit that flips in one of them makes the answers differ. Weights in training never answer.
 */
export class TwinWeights implements ModelWeights {
  readonly #first: ModelWeights;
  readonly #second: ModelWeights;
  readonly #onMismatch: () => void;

  /** @param create makes weights that compute with exact arithmetic, and share nothing with those of another number */
  constructor(create: (copy: number) => ModelWeights, onMismatch: () => void) {
    this.#first = create(0);
    this.#second = create(1);
    this.#onMismatch = onMismatch;
  }

  get problem(): ProblemReport | undefined {
    return this.#first.problem;
  }

  get isUnchecked(): boolean | undefined {
    return this.#first.isUnchecked;
  }

  fits(model: CharterModel, base: BaseModel | undefined): boolean {
    return this.#first.fits(model, base) && this.#second.fits(model, base);
  }

  named(call: Pick<Call, 'version' | 'cid'>): TwinServable | undefined {
    const [first, second] = [this.#first.named?.(call), this.#second.named?.(call)];
    return first && second && this.#twin(first, second);
  }

  /** The base of a pretrained model, if it answers alone. */
  servable(_training: Training | undefined, model: CharterModel): TwinServable | undefined {
    if (servesTraining(model)) return undefined;
    const [first, second] = [this.#first.servable(undefined, model), this.#second.servable(undefined, model)];
    return first && second && this.#twin(first, second);
  }

  whyNone(model: CharterModel): string {
    return servesTraining(model)
      ? inTrainingMessage(model.name)
      : `Model "${model.name}" has no certified version yet, and only those give receipts. Try again later.`;
  }

  description(): never {
    throw new Error(UNDESCRIBED);
  }

  async load(stored: StoredWeights): Promise<LoadedVersion> {
    const first = await this.#first.load(checked(stored));
    try {
      const second = await this.#second.load(checked(await stored.readAgain()));
      return {
        servable: this.#twin(first.servable, second.servable),
        isLoaded: () => first.isLoaded() && second.isLoaded(),
        unload: () => {
          first.unload();
          second.unload();
        },
      };
    } catch (error) {
      first.unload();
      throw error;
    }
  }

  check(): void {
    this.#first.check?.();
  }

  async refresh(_training: Training | undefined, answering: VersionName | undefined): Promise<void> {
    await Promise.all([this.#first.refresh(undefined, answering), this.#second.refresh(undefined, answering)]);
  }

  unload(): void {
    this.#first.unload();
    this.#second.unload();
  }

  #twin(first: Servable, second: Servable): TwinServable {
    if ('copies' in first || 'copies' in second) throw new TypeError('a copy has copies itself');
    if ('compute' in first || 'compute' in second) throw new TypeError('code gives no receipts');
    return { version: first.version, copies: [first, second], onMismatch: this.#onMismatch };
  }
}

/** Both copies get their schema and scaling from one manifest in memory, so it is hashed again. Answers name its age. */
function checked(stored: StoredWeights): StoredWeights {
  const { version, manifest } = stored;
  if (manifestCid(encode(manifest)).toString() === version.cid && manifest.age === version.age) return stored;
  throw new Error(
    'its manifest has changed in memory, or has fields of a later release. Restart or upgrade the validator',
  );
}
