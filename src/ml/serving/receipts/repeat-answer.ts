import type { Clock, Log } from '../../../lib/base/index.ts';
import type { NamedTensor } from '../../../lib/codec/index.ts';
import type { Receipt, Repetition } from '../../../network/audit/index.ts';
import { type Manifest, updatesOf } from '../../../network/chunks/index.ts';
import { BadInputError } from '../../data/index.ts';
import { type BaseUse, ModelCache, PretrainedCache, type TrainedWeights } from '../../inference/index.ts';
import { type BaseModel, descriptionOf } from '../../learning/index.ts';
import { trainedUse } from '../pretrained/pretrained-weights.ts';
import type { SingleServable } from '../types.ts';
import { repeatableAnswer } from './answer-twice.ts';
import { exactLayers } from './exact-layers.ts';
import { checkRepeatable } from './signable.ts';
import { transcribed } from './stream-receipt.ts';
import { UNDESCRIBED } from './twin-weights.ts';

/** The weights of a receipt's version. The caller has checked them against their CIDs. */
export interface RepeatedVersion {
  /** Absent if the version is the base of a pretrained model. */
  readonly trained?: { readonly manifest: Manifest; readonly tensors: readonly NamedTensor[] } | undefined;
  readonly base?: BaseModel | undefined;
}

type Asked = Pick<Receipt, 'model' | 'version' | 'verb'>;

interface Loaded {
  readonly servable: SingleServable;
  readonly unload: () => void;
}

/** Repeats signed answers of one version and verb outside of a validator, in a worker thread. */
export class Repeater implements AsyncDisposable {
  readonly #asked: Asked;
  readonly #clock: Clock;
  readonly #layers: ModelCache;
  readonly #pretrained: PretrainedCache;
  #loaded: Loaded | undefined;
  #loads = 0;

  constructor(asked: Asked, { clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.#asked = asked;
    this.#clock = clock;
    this.#layers = new ModelCache({ backend: 'wasm', clock, log });
    this.#pretrained = new PretrainedCache({ backend: 'wasm', clock, log });
  }

  /** Replaces the weights, and shares no memory with the earlier ones. @throws BadInputError, and what the predictor throws */
  async load(version: RepeatedVersion): Promise<void> {
    this.#loaded?.unload();
    this.#loaded = undefined;
    this.#loaded = await this.#load(version);
  }

  /** The body or transcript of the right answer. @throws BadInputError if no validator would sign one, and what the predictor throws */
  async answer(body: string, signal: AbortSignal, repetition?: Repetition): Promise<string> {
    const { model, verb } = this.#asked;
    const servable = this.#loaded?.servable;
    if (servable === undefined) throw new TypeError('no weights are loaded');
    if ('open' in servable) checkRepeatable({ verb, body });
    const answer = await repeatableAnswer(
      servable,
      { verb, body, signal, ...repetition },
      { name: model, clock: this.#clock },
    );
    if (answer.status !== 200) throw new BadInputError(`The version gives no answer: ${answer.body}`);
    return (await transcribed(answer)).body;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#layers.close(), this.#pretrained.close()]);
  }

  async #load({ trained, base }: RepeatedVersion): Promise<Loaded> {
    const { model, version: cid, verb } = this.#asked;
    const isText = verb === 'completions' || verb === 'chat';
    if (trained === undefined) {
      if (base === undefined) throw new TypeError('there are no weights');
      const output = isText ? 'text' : verb === 'predict' ? 'logits' : 'embeddings';
      return this.#opened({ cid, age: 0, updates: 0 }, { base, output });
    }
    const { manifest, tensors } = trained;
    const description = descriptionOf(manifest);
    if (description === undefined) throw new BadInputError(`The version cannot be used: ${UNDESCRIBED}.`);
    const { task, architecture } = description;
    if (task === 'generation' ? !isText : verb !== 'predict')
      throw new BadInputError(`The version has the task ${task}, and does not answer ${verb}.`);
    const version = { cid, age: manifest.age, updates: updatesOf(manifest) };
    if (architecture.pretrained === undefined) {
      const { predict, unload } = await exactLayers(this.#layers).load({ name: model, description, tensors });
      return { servable: { version, description, predict }, unload };
    }
    if (base === undefined) throw new TypeError('the base is missing');
    const { quantize } = architecture.pretrained;
    return this.#opened(
      version,
      { base, output: isText ? 'text' : 'embeddings', quantize, ...trainedUse(description) },
      { description, tensors },
    );
  }

  async #opened(version: SingleServable['version'], use: BaseUse, trained?: TrainedWeights): Promise<Loaded> {
    const predictor = this.#pretrained.predictor({ ...use, isExact: true, copy: this.#loads++ }, trained);
    const opened = { version, description: trained?.description, predictor, info: await predictor.load() };
    return { servable: { version, open: async () => opened, onUnusable: () => undefined }, unload: predictor.unload };
  }
}
