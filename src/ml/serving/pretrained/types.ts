import type { Clock, Random } from '../../../lib/base/index.ts';
import type { CharterModel } from '../../../network/membership/index.ts';
import type { BaseInfo, Engine } from '../../inference/index.ts';
import type { BaseModel } from '../../learning/index.ts';
import type { Call, Opened } from '../types.ts';

/** Counts for metrics, by the name of the model. */
export interface Usage {
  tokens(model: string, input: number, output: number): void;
  firstToken(model: string, seconds: number): void;
}

/** What is needed to serve pretrained models. */
export interface PretrainedOptions {
  /** The base of a model, or a sentence that says why it is not on this validator. */
  readonly base: (uid: string) => BaseModel | string;
  readonly engineOf: (model: CharterModel) => Engine;
  readonly usage: Usage;
  readonly random: Random;
}

/** A call, and all that is needed to answer it. */
export interface Answering extends Opened, Pick<PretrainedOptions, 'usage' | 'random'> {
  /** Name of the Model. */
  readonly name: string;
  /** For the field `model` of OpenAI's answers: the name, with the version if the request has one. */
  readonly id: string;
  readonly call: Call;
  readonly info: BaseInfo;
  readonly clock: Clock;
  /** Monotonic milliseconds, before the base was loaded. */
  readonly startedAt: number;
}
