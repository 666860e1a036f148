/** Decides whether a file is a new export for the Model that has its name. A Model is never replaced. Pure. */

import {
  countsEpochsAnew,
  fieldAt,
  isTraining,
  type Model,
  specOf,
  splitWayOf,
  type TrainingSpec,
} from '../../api/index.ts';
import { type CommandError, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Description } from '../../client/predict/describe.ts';
import { quoted } from '../../client/repeated-flags.ts';
import { OTHER_CLASS } from '../../ml/data/index.ts';
import { takesOtherWidth } from '../../ml/learning/index.ts';
import { fitsFlags, heldOutText } from './held-out.ts';
import type { FileInspection, InspectFlags } from './inspect.ts';
import { type LoraFlags, loraFieldsOf, withLoraFlags } from './lora-flags.ts';

const SHOWN_NAMES = 8;

export const nameTaken = ({ metadata: { name, namespace } }: Model, why: string): CommandError =>
  usageError(
    `The Model ${name} exists, and ${why}`,
    `Choose another --name, or delete the Model with all its versions: kubectl delete mdl ${name} -n ${namespace}`,
  );

/** @throws CommandError */
export function checkNotDeleted({ metadata }: Model): void {
  if (metadata.deletionTimestamp !== undefined)
    throw usageError(
      `The Model ${metadata.name} is being deleted.`,
      'Wait until it is gone, or choose another --name.',
    );
}

type Flags = InspectFlags & LoraFlags & { readonly network?: string; readonly testRows?: number };

/** The spec of a Model that can go on with these flags. @throws CommandError */
export function specToContinue(model: Model, flags: Flags): TrainingSpec {
  const [spec, { metadata }] = [specOf(model), model];
  if (spec.code !== undefined) throw nameTaken(model, 'trains with code, which reads its own rows.');
  if (spec.data?.partition === 'own') {
    const budget = spec.learning.privacy === undefined ? '' : ' Creating it again would reset its privacy budget.';
    throw usageError(
      `The Model ${metadata.name} learns from each validator's own data, but train sends a file to all of them.${budget}`,
      `Give the file to one validator: murmur own-data ${metadata.name} FILE. For another Model, choose another --name.`,
    );
  }
  checkNotDeleted(model);
  if (!isTraining(spec) || spec.data.source.upload === undefined)
    throw nameTaken(model, 'does not get its data from murmur train.');
  const way = splitWayOf(spec.data.split);
  if (!fitsFlags(way, flags))
    throw nameTaken(model, `holds out ${heldOutText(way)}. Another split would hold out rows that it was trained on.`);
  if (flags.chatTemplate !== undefined && flags.chatTemplate !== spec.architecture.pretrained?.chatTemplate)
    throw nameTaken(model, 'has another chat template.');
  const fixed = [
    ['--task', flags.task, spec.task ?? 'classification'],
    ['--base', flags.base, spec.architecture.pretrained?.hub],
    ['--network', flags.network, spec.network],
    ['--label', flags.label, spec.data.label],
    ['--text', flags.text, spec.data.text],
    ['--words', hasWords(spec, flags.words) ? undefined : flags.words, spec.data.words],
    ['--column-encoding', flags.columnEncoding, spec.data.columnEncoding ?? 'basic'],
    ['--test-rows', flags.testRows, model.spec.data?.split.testRows ?? model.status?.heldOut?.testRows],
    ...loraFieldsOf(flags)
      .filter(({ path }) => !path.startsWith('learning.') || spec.architecture.pretrained?.lora === undefined)
      .map(({ flag, path, value }) => [flag, value, fieldAt(spec, path)] as const),
  ] as const;
  for (const [flag, wanted, present] of fixed) {
    if (wanted === undefined || String(wanted).toLowerCase() === String(present).toLowerCase()) continue;
    throw nameTaken(model, present === undefined ? `has no ${flag}.` : `has ${flag} ${present}.`);
  }
  return spec;
}

/** The Model can have further columns of words, since `--keep` adds those that are texts. */
const hasWords = ({ data }: TrainingSpec, columns: readonly string[] = []): boolean =>
  columns.every((column) => data.words?.some((one) => one.toLowerCase() === column.toLowerCase()));

/** With audits and a schedule, epochs count from a Model's first step, so a new file would not be learned without more. @throws CommandError */
export function checkAuditedEpochs(model: Model, upload: string, { epochs = 0 }: LoraFlags): void {
  const [spec, { metadata, status }] = [specOf(model), model];
  const before = spec.learning.epochs;
  if (before === undefined || countsEpochsAnew(spec.learning)) return;
  if (epochs > before || !status?.updates || spec.data?.source.upload?.cid === upload) return;
  throw usageError(
    `The Model ${metadata.name} has learning.audit and a schedule, so its --epochs ${before} count from its first step.`,
    'Remove learning.audit or learning.optimizer.schedule from the Model, or train a new one with another --name.',
  );
}

/** The merge patch for `spec.learning`. Epochs replace early stopping, as in a new Model. Who has set both keeps both. */
export function learningChanges(
  { spec: { learning } }: Model,
  flags: LoraFlags & { readonly workers?: boolean },
): object | undefined {
  const isReplaced = flags.epochs !== undefined && learning.epochs === undefined;
  const changes = withLoraFlags({ learning: isReplaced ? { earlyStopping: null } : undefined }, flags).learning;
  return flags.workers
    ? { ...changes, workers: { admit: learning.workers?.admit ?? 'Invited', rollback: {} } }
    : changes;
}

/**
 * Says how training goes on.
 * @param served what its version takes, if it has one
 * @throws CommandError if the file is about something else
 */
export function continuation(model: Model, found: FileInspection, served: Description | 'lost' | undefined): string {
  const { architecture, data, task } = specOf(model);
  const takesImages = architecture.pretrained !== undefined && task !== 'generation' && data?.text === undefined;
  const takesTables = architecture.preset === 'tabular' || data?.text !== undefined;
  if (found.kind === 'images' ? takesTables : takesImages) throw nameTaken(model, 'learns from another kind of file.');
  if (served === 'lost') return 'is trained again, since its version is lost';
  if (model.status?.version === undefined) return 'exists, and has no version yet';
  const { inputs, raw } = served ?? {};
  if (inputs !== undefined)
    checkColumns(model, inputs.schema?.columns.map(({ name = '' }) => name) ?? [], found.columns ?? []);
  const classes = inputs?.schema?.classes ?? raw?.classes ?? found.classes;
  if (classes.length > 0 && !found.classes.some((name) => classes.includes(name)))
    throw nameTaken(model, printable(`has other classes, such as ${classes[0]}.`));
  if (inputs !== undefined) checkWidth(model, inputs.columns, found);
  // Only validators know which classes of the file are too rare for a name of their own.
  const added = classes.includes(OTHER_CLASS) ? [] : without(found.classes, classes);
  const changed = [
    ...added.map((name) => `with the new class ${name}`),
    ...without(classes, [...found.classes, OTHER_CLASS]).map((name) => `without the class ${name}`),
  ];
  return ['goes on from its trained weights', ...changed.slice(0, SHOWN_NAMES)].join(', ');
}

function without(names: readonly string[], others: readonly string[]): readonly string[] {
  const known = new Set(others.map((name) => name.toLowerCase()));
  return names.filter((name) => name !== '' && !known.has(name.toLowerCase())).map(printable);
}

/** Presets for tables take any number of features. A schema or a pulled model fixes it, whichever categories the file has. */
function checkWidth(model: Model, before: number, { kind, shape, classes }: FileInspection): void {
  const { architecture, data, task } = specOf(model);
  const columns = kind === 'table' && shape?.length === 1 ? shape[0] : undefined;
  if (columns === undefined || columns === before || (architecture.from ?? data?.schema) !== undefined) return;
  if (takesOtherWidth({ task, architecture, columns, classes: data?.classes ?? classes.length })) return;
  throw nameTaken(
    model,
    `would lose its weights: they are for ${before} features, and the categories of the file give ${columns}.`,
  );
}

function checkColumns(model: Model, before: readonly string[], now: readonly string[]): void {
  const [lost, added] = [without(before, now), without(now, before)];
  if (lost.length > 0) throw nameTaken(model, `needs other columns: ${lost.slice(0, SHOWN_NAMES).join(', ')}.`);
  if (added.length === 0) return;
  throw usageError(
    `The file has columns that the Model ${model.metadata.name} does not know.`,
    `Go on with --ignore ${quoted(added.join(','))}, or train a new Model with another --name.`,
  );
}
