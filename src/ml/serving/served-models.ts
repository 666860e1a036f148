import type { CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';
import type { BaseModel, ModelDescription } from '../learning/index.ts';
import { isReceiptVerb, signsAlways } from './receipts/signable.ts';
import { type Selection, withoutBase } from './selection.ts';
import { ServedModel, type ServedModelOptions } from './served-model.ts';
import type { Call } from './types.ts';
import { isUnstored, noSuchVersion } from './version-names.ts';

/** Of the models without requests, this many load a version at a time, which limits the memory after a start. */
const MAX_PREPARING = 4;

export const isPretrained = ({ spec }: CharterModel): boolean => spec.architecture.pretrained !== undefined;

/** The ServedModels of a validator. A model has one for answers with receipts, and one for the others. */
export class ServedModels {
  readonly #options: ServedModelOptions;
  /** By uid. */
  readonly #plain = new Map<string, ServedModel>();
  readonly #signing = new Map<string, ServedModel>();

  constructor(options: ServedModelOptions) {
    this.#options = options;
  }

  /** Whether no model has been asked lately, or has loaded a version in advance. */
  get isIdle(): boolean {
    return this.#all().every(({ isResting }) => isResting);
  }

  /** Why the base or the served version cannot be loaded for calls that do not ask for a receipt. */
  problem(model: CharterModel): ProblemReport | undefined {
    return (signsAlways(model) ? this.#signing : this.#plain).get(model.uid)?.problem;
  }

  whyNotLoaded({ uid }: CharterModel): string | undefined {
    return this.#plain.get(uid)?.whyNotLoaded;
  }

  /** Whether the base of a pretrained model is here, but has never been loaded. */
  isUnchecked(model: CharterModel): boolean {
    return (signsAlways(model) ? this.#signing : this.#plain).get(model.uid)?.isUnchecked === true;
  }

  /** Whether a model has been asked lately, which keeps its weights loaded. */
  isInUse(model: CharterModel): boolean {
    return (signsAlways(model) ? this.#signing : this.#plain).get(model.uid)?.isIdle === false;
  }

  select(model: CharterModel, call: Pick<Call, 'verb' | 'version' | 'cid' | 'needsReceipt'>): Selection {
    if (isUnstored(model, call)) {
      const { store } = this.#options;
      const message = noSuchVersion(model.name, call.version ?? '', store.list(model.uid));
      const isPending = store.hasHadVersion(model) === undefined;
      return { kind: 'unavailable', status: 404, message, isTransient: false, isPending };
    }
    // Only calls that were checked may be signed, also if the spec has changed while they waited.
    const isSigning = call.needsReceipt === true || (!isReceiptVerb(call.verb) && signsAlways(model));
    const served = this.#served(model, isSigning);
    if (typeof served === 'string') return withoutBase(served, call.cid);
    if (call.verb !== 'status') served.markAsked();
    return served.select(model, call);
  }

  /** Whether the data in training have other columns than a version. */
  hasOtherColumns(model: CharterModel, version: ModelDescription): boolean {
    return this.#plain.get(model.uid)?.hasOtherColumns(model, version) === true;
  }

  /** Follows new versions and frees unused ones. */
  refresh(models: readonly CharterModel[]): void {
    const announced = new Set<ServedModel | string>();
    for (const model of models) {
      if (signsAlways(model)) remove(this.#plain, model.uid);
      // Bases and served versions are loaded without a request.
      announced.add(this.#served(model, signsAlways(model)));
      if (this.#signing.has(model.uid)) this.#served(model, true);
    }
    const byUid = new Map(models.map((model) => [model.uid, model]));
    let preparing = this.#all().filter(({ isPreparing }) => isPreparing).length;
    for (const known of [this.#plain, this.#signing]) {
      for (const [uid, served] of known) {
        const model = byUid.get(uid);
        const wasPreparing = served.isPreparing;
        if (model !== undefined) served.refresh(model, announced.has(served) && preparing < MAX_PREPARING);
        else remove(known, uid);
        if (served.isPreparing && !wasPreparing) preparing += 1;
      }
    }
  }

  close(): void {
    for (const served of this.#all()) served.unload();
  }

  #all(): readonly ServedModel[] {
    return [...this.#plain.values(), ...this.#signing.values()];
  }

  /** A text says why the model cannot answer here. */
  #served(model: CharterModel, isSigning: boolean): ServedModel | string {
    const all = isSigning ? this.#signing : this.#plain;
    const known = all.get(model.uid);
    const elsewhere = this.#options.whyElsewhere?.(model, isSigning);
    if (elsewhere !== undefined) {
      // Requests that began before a selector was changed go on.
      if (known?.isIdle === true || known?.problem !== undefined) remove(all, model.uid);
      return elsewhere;
    }
    const base = isPretrained(model) ? this.#base(model, isSigning) : undefined;
    if (typeof base !== 'string' && known?.fits(model, base) === true) return known;
    remove(all, model.uid);
    if (typeof base === 'string') return base;
    const served = new ServedModel(model, this.#options, base, isSigning);
    all.set(model.uid, served);
    return served;
  }

  #base(model: CharterModel, isSigning: boolean): BaseModel | string {
    const { base, engineOf } = this.#options.pretrained;
    return isSigning && !engineOf(model).hasExactArithmetic
      ? `The engine of model "${model.name}" has no exact arithmetic, and gives no receipts. Ask without a receipt.`
      : base(model.uid);
  }
}

function remove(all: Map<string, ServedModel>, uid: string): void {
  all.get(uid)?.unload();
  all.delete(uid);
}
