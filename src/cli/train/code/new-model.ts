/** The Model for a script or a Flower app, and what a later run changes in it. Pure. */
import { basename } from 'node:path';
import {
  API_VERSION,
  type CodeBest,
  DEFAULT_NETWORK,
  isChosenByLoss,
  isNameOfScore,
  Model,
  type ModelCode,
  specOf,
} from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import type { PackedUpload } from '../../../client/upload/pack.ts';
import { defined } from '../../../lib/base/index.ts';
import { checkNotDeleted, nameTaken } from '../earlier-model.ts';
import { isTrialNetwork } from '../fleet.ts';
import { modelNameOf, NO_GATE, SHARD_REPLICAS } from '../new-model.ts';
import { isAgreedCode } from './agreed.ts';
import { mergeNodeConfigs, type NodeConfig, nodeConfigWords } from './node-config.ts';
import { type PrivacyFlags, privacyOfFlags } from './privacy.ts';
import type { CodeSource } from './source.ts';

/** The flags of `train` that are only for code. */
export interface CodeFlags extends PrivacyFlags {
  readonly rounds?: number;
  readonly config?: Readonly<Record<string, string>>;
  readonly nodeConfig?: NodeConfig | undefined;
  readonly best?: CodeBest;
  readonly root?: string;
  readonly runtime?: string;
  readonly localSteps?: number;
  readonly bits?: number;
  readonly asynchronous?: boolean;
  readonly processes?: number;
  /** Milliseconds. */
  readonly roundTimeout?: number;
  readonly loss?: string;
  readonly ignoreStrategy?: boolean;
  /** Whether the Model has `learning.secureSum`, without which a Flower app that asks for secure aggregation is refused. */
  readonly secureSum?: boolean;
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
  /** Absent for that of the runtime. */
  readonly image?: string | undefined;
  readonly command: readonly string[];
  readonly upload: PackedUpload['source'];
}

/** Many projects have a `train.py`, so such a script is named after its folder. */
export const codeNameOf = ({ file, folder }: CodeSource): string =>
  modelNameOf(['train.py', 'main.py'].includes(file) ? basename(folder) : file);

/** `--loss accuracy` can only mean that the highest accuracy is the best. @throws CommandError if `--best` says otherwise */
export function withScoreAsBest<Flags extends CodeFlags>(flags: Flags): Flags {
  const { loss, ...others } = flags;
  if (loss === undefined || !isNameOfScore(loss)) return flags;
  if (flags.best !== undefined)
    throw usageError(
      `--loss ${loss} names a score, of which more is better.`,
      `Leave it out. --best max:${loss} chooses by it.`,
    );
  return { ...others, best: { mode: 'max', metric: loss } } as Flags;
}

export const bestText = ({ mode, metric }: CodeBest): string => (metric === undefined ? mode : `${mode}:${metric}`);

/** The fields of `learning` that the flags set. @throws CommandError */
export const learningOf = (flags: Pick<CodeFlags, 'localSteps' | 'bits' | 'asynchronous' | 'privacy'>): object =>
  defined({
    localSteps: flags.localSteps,
    compression: flags.bits && { bits: flags.bits },
    commonRounds: flags.asynchronous && { asynchronous: true },
    privacy: privacyOfFlags(flags),
  });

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
      shards: validators < SHARD_REPLICAS ? { replicas: validators } : undefined,
      serving: gate ? undefined : NO_GATE,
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
    throw nameTaken(
      model,
      isTrialNetwork(network) ? 'trains with other validators.' : `has --network ${model.spec.network}.`,
    );
  return code;
}

/** The merge patch for the spec. It has only what the command line sets, so edits and earlier flags stay. */
export function codeChanges(options: CodeModelOptions, before?: ModelCode): object {
  const { runtime, image, upload, command, config, rounds, loss, ignoreStrategy, roundTimeout } = options;
  const learning = learningOf(options);
  const timeoutSeconds = roundTimeout && Math.ceil(roundTimeout / 1000);
  const nodeConfig = options.nodeConfig && mergeNodeConfigs(before?.nodeConfig, options.nodeConfig);
  const best = options.best && { ...(before?.best?.metric !== undefined && { metric: null }), ...options.best };
  const ofRun = { config, nodeConfig, rounds, timeoutSeconds, loss, best, ignoreStrategy };
  return defined({
    code: defined({ runtime, image, upload, command, ...ofRun }),
    learning: Object.keys(learning).length === 0 ? undefined : learning,
  });
}

/** Whether `--best` now names a metric which the gate of `train` would overrule, since that compares losses. A gate with settings is the user's own. */
export function endsGate(model: Model, best: CodeBest | undefined): boolean {
  const spec = specOf(model);
  const gate = spec.serving?.gate;
  const isOfTrain = gate !== undefined && (gate.promotion ?? gate.minLead) === undefined;
  return isOfTrain && isChosenByLoss(spec.code?.best) && !isChosenByLoss(best);
}

/** The flags of this run, together with those that the Model keeps from earlier ones. */
export function withEarlierFlags(before: ModelCode | undefined, flags: CodeFlags): CodeFlags {
  const { rounds, loss, best, ignoreStrategy, config, nodeConfig } = before ?? {};
  return {
    ...defined({ rounds, loss, best, ignoreStrategy }),
    ...flags,
    config: { ...config, ...flags.config },
    nodeConfig: mergeNodeConfigs(nodeConfig, flags.nodeConfig),
  };
}

/** What a Model keeps although the command line does not have it, such as `--rounds 3`. */
export function keptFlags(before: ModelCode, flags: CodeFlags): readonly string[] {
  const settings = Object.entries(before.config ?? {}).filter(([name]) => flags.config?.[name] === undefined);
  return [
    ...(before.rounds !== undefined && (flags.rounds ?? before.tensors) === undefined
      ? [`--rounds ${before.rounds}`]
      : []),
    ...settings.map(([name, value]) => `--config ${name}=${value}`),
    ...nodeConfigWords(flags.nodeConfig ? [] : before.nodeConfig).map((word) => `--node-config ${word}`),
    ...(before.best !== undefined && (flags.best ?? before.tensors) === undefined
      ? [`--best ${bestText(before.best)}`]
      : []),
    ...(before.timeoutSeconds !== undefined && flags.roundTimeout === undefined
      ? [`--round-timeout ${before.timeoutSeconds}s`]
      : []),
    ...(before.loss !== undefined && flags.loss === undefined ? [`--loss ${before.loss}`] : []),
    ...(before.ignoreStrategy && !flags.ignoreStrategy ? ['--ignore-strategy'] : []),
  ];
}
