/** The Model for a script or a Flower app, and what a later run changes in it. Pure. */
import { basename } from 'node:path';
import { API_VERSION, DEFAULT_NETWORK, Model, type ModelCode } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import type { PackedUpload } from '../../../client/upload/pack.ts';
import { defined } from '../../../lib/base/index.ts';
import type { RoundsFlags } from '../../common-rounds/choice.ts';
import { checkNotDeleted, nameTaken } from '../earlier-model.ts';
import { modelNameOf, SHARD_REPLICAS } from '../new-model.ts';
import { isAgreedCode } from './agreed.ts';
import type { CodeSource } from './source.ts';

/** The flags of `train` that are only for code. */
export interface CodeFlags extends RoundsFlags {
  readonly rounds?: number;
  readonly config?: Readonly<Record<string, string>>;
  readonly runtime?: string;
  readonly localSteps?: number;
  readonly processes?: number;
  /** Milliseconds. */
  readonly roundTimeout?: number;
  readonly loss?: string;
  readonly ignoreStrategy?: boolean;
  readonly python?: string;
  /** The words after `--`. Undefined if there is no `--`. */
  readonly scriptArguments?: readonly string[] | undefined;
}

export interface CodeModelOptions extends Omit<CodeFlags, 'runtime' | 'python' | 'processes' | 'scriptArguments'> {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly network?: string | undefined;
  /** How many will train it, if that is known. */
  readonly validators?: number | undefined;
  /** Default: true. */
  readonly gate?: boolean | undefined;
  readonly runtime: string;
  readonly command: readonly string[];
  readonly upload: PackedUpload['source'];
}

/** Many projects have a `train.py`, so such a script is named after its folder. */
export const codeNameOf = ({ file, folder }: CodeSource): string =>
  modelNameOf(['train.py', 'main.py'].includes(file) ? basename(folder) : file);

/** It has only the fields that differ from the defaults. @throws CommandError if the API server would refuse it */
export function newCodeModel(options: CodeModelOptions) {
  const { name, namespace, network, validators = SHARD_REPLICAS, gate = true } = options;
  const model = {
    apiVersion: API_VERSION,
    kind: 'Model',
    metadata: defined({ name, namespace }),
    spec: defined({
      network: network === DEFAULT_NETWORK ? undefined : network,
      ...codeChanges(options),
      ...(options.commonRounds && { learning: defined({ localSteps: options.localSteps, commonRounds: {} }) }),
      shards: validators < SHARD_REPLICAS ? { replicas: validators } : undefined,
      serving: gate ? { gate: {} } : undefined,
    }),
  };
  const [issue] = Model.safeParse(model).error?.issues ?? [];
  if (issue === undefined) return model;
  throw usageError(
    `The Model would be invalid at ${issue.path.join('.')}: ${issue.message}`,
    'See murmur train --help',
  );
}

/** The code of a Model that can go on with an upload. @throws CommandError */
export function codeToContinue(model: Model, network: string | undefined): ModelCode {
  const { code } = model.spec;
  checkNotDeleted(model);
  if (code === undefined || (code.upload === undefined && !isAgreedCode(model)))
    throw nameTaken(model, 'does not get its code from murmur train.');
  if (network !== undefined && network !== model.spec.network)
    throw nameTaken(model, `has --network ${model.spec.network}.`);
  return code;
}

/** The merge patch for the spec. It has only what the command line sets, so edits and earlier flags stay. */
export function codeChanges(options: CodeModelOptions): object {
  const { runtime, upload, command, config, rounds, loss, ignoreStrategy, localSteps, roundTimeout } = options;
  const timeoutSeconds = roundTimeout && Math.ceil(roundTimeout / 1000);
  return defined({
    code: defined({ runtime, upload, command, config, rounds, timeoutSeconds, loss, ignoreStrategy }),
    learning: localSteps === undefined ? undefined : { localSteps },
  });
}

/** The flags of this run, together with those that the Model keeps from earlier ones. */
export function withEarlierFlags(before: ModelCode | undefined, flags: CodeFlags): CodeFlags {
  const { rounds, loss, ignoreStrategy, config } = before ?? {};
  return { ...defined({ rounds, loss, ignoreStrategy }), ...flags, config: { ...config, ...flags.config } };
}

/** What a Model keeps although the command line does not have it, such as `--rounds 3`. */
export function keptFlags(before: ModelCode, flags: CodeFlags): readonly string[] {
  const settings = Object.entries(before.config ?? {}).filter(([name]) => flags.config?.[name] === undefined);
  return [
    ...(before.rounds !== undefined && (flags.rounds ?? before.tensors) === undefined
      ? [`--rounds ${before.rounds}`]
      : []),
    ...settings.map(([name, value]) => `--config ${name}=${value}`),
    ...(before.timeoutSeconds !== undefined && flags.roundTimeout === undefined
      ? [`--round-timeout ${before.timeoutSeconds}s`]
      : []),
    ...(before.loss !== undefined && flags.loss === undefined ? [`--loss ${before.loss}`] : []),
    ...(before.ignoreStrategy && !flags.ignoreStrategy ? ['--ignore-strategy'] : []),
  ];
}
