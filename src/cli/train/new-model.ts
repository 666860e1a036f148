/** The Model for a file. Pure. */
import { basename } from 'node:path';
import { API_VERSION, DEFAULT_NETWORK, Model, NAME_MAX } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { PackedUpload } from '../../client/upload/pack.ts';
import { defined } from '../../lib/base/index.ts';
import { CHAT_MODEL } from '../data/conversations.ts';
import { basesFor } from '../data/texts/bases.ts';
import { type ClassWeightFlags, classWeightFields } from './class-weights.ts';
import { splitFieldsOf } from './held-out.ts';
import type { FileInspection } from './inspect.ts';
import { asksForLora, inLoraFlags, type LoraFlags, loraFieldsOf, withLoraFlags } from './lora-flags.ts';

const PHOTO_MODEL = 'facebook/dinov2-small';
/** Images up to this height and width, such as digits, are learned from their pixels. */
const MAX_ICON_SIDE = 48;
export const SHARD_REPLICAS = 3;
export const NO_GATE = { gate: { enabled: false } } as const;

export interface NewModelOptions extends LoraFlags, ClassWeightFlags {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly network?: string | undefined;
  readonly base?: string | undefined;
  /** A mirror of the hub. */
  readonly endpoint?: string | undefined;
  readonly testRows?: number | undefined;
  readonly workers?: boolean;
  /** Default: true. */
  readonly gate?: boolean;
  /** Default: true. */
  readonly findGroups?: boolean;
  /** How many will train it, if that is known. */
  readonly validators?: number;
}

/** `Sales 2024.csv.gz` gives `sales-2024`. */
export function modelNameOf(path: string): string {
  const stem = basename(path).replace(/(\.[a-z][a-z0-9]{1,6}){1,3}$/i, '');
  const words =
    stem
      .normalize('NFKD')
      .replaceAll(/\p{M}/gu, '')
      .toLowerCase()
      .match(/[a-z0-9]+/g) ?? [];
  return (/^[a-z]/.test(words[0] ?? '') ? words : ['model', ...words]).join('-').slice(0, NAME_MAX).replace(/-$/, '');
}

/** Checks the value of --name. @throws CommandError */
export function checkName(name: string | undefined): void {
  if (name !== undefined && (name.length > NAME_MAX || !/^[a-z]([-a-z0-9]*[a-z0-9])?$/.test(name)))
    throw usageError(
      `"${name}" is not a valid name for a Model.`,
      `Use lower-case letters, digits and "-": --name ${modelNameOf(name)}`,
    );
}

/** The pretrained model to start from, if any. @throws CommandError */
export function baseOf(
  { kind, shape = [], texts = [] }: FileInspection,
  given: string | undefined,
): string | undefined {
  if (kind === 'conversations') return given ?? CHAT_MODEL;
  if (kind === 'texts') return given ?? basesFor(texts).usual.hub;
  if (kind === 'images') return given ?? (Math.max(...shape) > MAX_ICON_SIDE ? PHOTO_MODEL : undefined);
  if (given === undefined) return undefined;
  throw usageError('A pretrained model reads texts or images, but the file has numbers.', 'Leave out --base.');
}

/**
 * A step of a language model takes about a second, and a few dozen chats are learned in one pass. So a small file gets a version sooner than
 * after the default of 100 steps.
 */
const loraEveryAge = (rows: number): number | undefined =>
  rows < 475 ? Math.max(20, 10 * Math.round(rows / 50)) : undefined;

/** It has only the fields that differ from the defaults. @throws CommandError if the API server would refuse it */
export function newModel(found: FileInspection, upload: PackedUpload['source'], options: NewModelOptions) {
  const { kind, task, rows, shape = [] } = found;
  const { name, namespace, network, endpoint, validators = SHARD_REPLICAS } = options;
  const hub = baseOf(found, options.base);
  const [first] = loraFieldsOf(options);
  if (hub === undefined && first !== undefined)
    throw usageError(
      `${first.flag} is for pretrained models, and this file is learned without one.`,
      /^learning\.(batchSize|optimizer)/.test(first.path)
        ? `Leave it out. To set ${first.path}, print the Model with --dry-run, edit and apply it, and run the command that it names.`
        : 'Leave it out.',
    );
  const isLora = kind === 'conversations' || asksForLora(options);
  const { testRows } = options;
  if (testRows !== undefined && 2 * testRows > rows)
    throw usageError(`--test-rows is more than half of the ${rows} rows.`, 'Lower it, or leave it out.');
  const split = {
    ...(testRows && { testRows }),
    ...splitFieldsOf(found.splitWay),
    ...(options.findGroups === false && { findGroups: false }),
  };
  const learning = {
    ...classWeightFields(options, found),
    ...(options.workers && { workers: { admit: 'Invited', rollback: {} } }),
  };
  const everyAge = isLora ? loraEveryAge(rows) : undefined;
  const model = {
    apiVersion: API_VERSION,
    kind: 'Model',
    metadata: defined({ name, namespace }),
    spec: withLoraFlags(
      defined({
        network: network === DEFAULT_NETWORK ? undefined : network,
        task: task === 'classification' ? undefined : task,
        architecture:
          hub === undefined
            ? (found.architecture ?? { preset: shape.length > 1 ? 'cnn' : 'mlp' })
            : { pretrained: defined({ hub, endpoint, lora: isLora ? { rank: 8 } : undefined }) },
        data: { source: { upload }, ...found.data, ...(Object.keys(split).length > 0 && { split }) },
        learning: Object.keys(learning).length > 0 ? learning : undefined,
        versions: everyAge && { everyAge },
        shards: validators < SHARD_REPLICAS ? { replicas: validators } : undefined,
        serving: options.gate === false ? NO_GATE : undefined,
      }),
      options,
    ),
  };
  const [issue] = Model.safeParse(model).error?.issues ?? [];
  if (issue === undefined) return model;
  throw usageError(
    `The Model would be invalid at ${issue.path.join('.')}: ${inLoraFlags(issue.message)}`,
    'See murmur train --help',
  );
}
