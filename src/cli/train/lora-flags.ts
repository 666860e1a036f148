/** The flags of `train` for fine-tuning, and the fields that they set. Pure. */
import { fieldAt, withValue } from '../../api/index.ts';

export interface LoraFlags {
  readonly adapter?: string | undefined;
  /** The CID that takes the place of `adapter`, if that is a folder. */
  readonly adapterUpload?: string;
  /** On the command line it is a file, and afterwards the text of that. */
  readonly chatTemplate?: string;
  readonly rank?: number;
  readonly alpha?: number;
  readonly targetModules?: readonly string[];
  readonly maxLength?: number;
  readonly quantize?: string;
  readonly quantizedBase?: boolean;
  readonly epochs?: number;
  readonly batchSize?: number;
  readonly gradientAccumulationSteps?: number;
  readonly learningRate?: string;
  readonly warmupSteps?: number;
  readonly schedule?: string;
}

const FIELDS: Readonly<Record<keyof LoraFlags, string>> = {
  adapter: 'architecture.pretrained.adapter.hub',
  adapterUpload: 'architecture.pretrained.adapter.upload.cid',
  chatTemplate: 'architecture.pretrained.chatTemplate',
  rank: 'architecture.pretrained.lora.rank',
  alpha: 'architecture.pretrained.lora.alpha',
  targetModules: 'architecture.pretrained.lora.targetModules',
  maxLength: 'architecture.pretrained.lora.maxLength',
  quantize: 'architecture.pretrained.quantize',
  quantizedBase: 'architecture.pretrained.lora.quantizedBase',
  epochs: 'learning.epochs',
  batchSize: 'learning.batchSize',
  gradientAccumulationSteps: 'learning.gradientAccumulationSteps',
  learningRate: 'learning.optimizer.learningRate',
  warmupSteps: 'learning.optimizer.warmupSteps',
  schedule: 'learning.optimizer.schedule',
};

const flagOf = (name: string): string =>
  name === 'adapterUpload' ? '--adapter' : `--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`;

/** The flags that are given. */
export const loraFieldsOf = (flags: LoraFlags): readonly { flag: string; path: string; value: unknown }[] =>
  Object.entries(FIELDS).flatMap(([name, path]) => {
    const value = fieldAt(flags, name);
    return value === undefined ? [] : { flag: flagOf(name), path, value };
  });

/** A head on a frozen model can be quantized too. */
export const asksForLora = (flags: LoraFlags): boolean => loraFieldsOf(flags).some(({ flag }) => flag !== '--quantize');

export const withLoraFlags = <Spec extends Readonly<Record<string, unknown>>>(spec: Spec, flags: LoraFlags): Spec =>
  loraFieldsOf(flags).reduce((changed, { path, value }) => withValue(changed, path, value) as Spec, spec);

/** Replaces the fields in a message with the flags that set them. */
export const inLoraFlags = (message: string): string =>
  Object.entries(FIELDS).reduce((text, [name, path]) => text.replaceAll(path, flagOf(name)), message);
