/** Has the validators of a model predict a file, with one version: the next validator is asked if one cannot answer. */

import { specOf } from '../../api/index.ts';
import { hasRules, rowMappingOf, type UnlabelledOptions } from '../../ml/data/index.ts';
import { mappingNote, type OwnMapping } from '../cluster/own-mapping.ts';
import { failed, usageError, withSource } from '../errors.ts';
import { printable } from '../pod/exchange.ts';
import { batchesOf, joined } from './batches.ts';
import { codeRecords } from './code/records.ts';
import type { Description } from './describe.ts';
import { type InputFile, recordsOf, withDecimalFlag } from './input-file.ts';
import type { Answer, InputRecord, ReceiptReader } from './instances.ts';
import { inOwnUnit, ownLabelOf } from './own-units.ts';
import { type Asking, PinnedVersion, VersionUnavailable } from './pinned-version.ts';
import { type RawSource, rawRecords } from './raw-inputs.ts';
import { type NextPods, podsToAsk } from './restart.ts';
import { type UnknownPolicy, UnknownValues } from './unknown-values.ts';

/** A file is started again on the same validator once, if another version begins to answer. */
const ATTEMPTS = 2;

export interface PredictOptions {
  readonly column?: readonly string[];
  /** The CID or the number of a certified version, or `base`. */
  readonly version?: string;
  readonly sheet?: string;
  /** That of a CSV file. It replaces `data.dialect.decimal`. */
  readonly decimal?: 'point' | 'comma';
  /** Whether a row is predicted although a closed column has a value that the model does not know. */
  readonly allowUnknown?: boolean;
}

/** What to ask, and how. */
export interface Question extends Asking, Pick<UnlabelledOptions, 'keep' | 'labelled'> {
  readonly input: RawSource;
  readonly options: PredictOptions;
  /** With it, tables and predicted quantities are those of the owner. */
  readonly own?: OwnMapping | undefined;
  /** Whether the predictions are compared with labels, and not used. */
  readonly isScored?: boolean;
  /** Without it, a pod that is being replaced is not waited for. */
  readonly nextPods?: NextPods;
}

/** Takes the predictions for a file, batch after batch. */
export interface Receiver {
  /** The file is started, or started again with this version. What was added before no longer counts. */
  start(description: Description): Promise<void> | void;
  /** The next batch is not read before this has finished. */
  add(part: Answer, records: readonly InputRecord[]): Promise<void> | void;
  /** Whether predictions have been passed on, so that the file cannot be started again. */
  readonly isCommitted?: boolean;
}

/** The end of a file. */
export interface Finished<Receipt = unknown> {
  /** The answer to the last batch, with the notes on the whole file. */
  readonly last: Answer;
  /** Can answer further batches. */
  readonly version: PinnedVersion<Receipt>;
}

/**
 * Passes the predictions for a file to a receiver. All that count are from one version.
 * @param reader with it, only signed answers are accepted
 * @throws CommandError
 */
export async function predictFile<Receipt>(
  pods: readonly string[],
  question: Question,
  receiver: Receiver,
  reader?: ReceiptReader<Receipt>,
): Promise<Finished<Receipt>> {
  const byPod = new Map<string, string>();
  for await (const pod of podsToAsk(pods, question.nextPods)) {
    const result = await startAt(pod, pods, question, receiver, reader);
    if (typeof result !== 'string') return result;
    byPod.set(pod, withSource(pod, result));
  }
  const refusals = [...byPod.values()];
  const { connection, model, options } = question;
  throw failed(
    `No validator answered for model ${model.metadata.name}. ${refusals.join('; ')}.`,
    options.version === undefined && !refusals.some((refusal) => refusal.endsWith('--version'))
      ? `Check the validators: murmur status ${connection.where}`
      : `List the versions: murmur versions ${model.metadata.name} ${connection.where}`,
  );
}

/** All predictions for a file, in memory. With a `ReceiptReader`, it has the receipts of all requests. @throws CommandError */
export async function wholeAnswer<Receipt>(
  pods: readonly string[],
  question: Question,
  reader?: ReceiptReader<Receipt>,
): Promise<Answer & { readonly receipts?: readonly Receipt[] }> {
  const parts: Answer[] = [];
  const receiver: Receiver = { start: () => void parts.splice(0), add: (part) => void parts.push(part) };
  const { last, version } = await predictFile(pods, question, receiver, reader);
  return { ...joined(parts, last), ...(reader && { receipts: version.receipts }) };
}

/** Predicts the file with the version of this validator, or returns why that is not possible. */
async function startAt<Receipt>(
  pod: string,
  pods: readonly string[],
  question: Question,
  receiver: Receiver,
  reader: ReceiptReader<Receipt> | undefined,
): Promise<Finished<Receipt> | string> {
  const { input, options, own } = question;
  const file = 'name' in input ? input.name : '-';
  for (let attempt = 1; ; attempt++) {
    const version = await PinnedVersion.at(pod, { ...question, pods, wanted: options.version, file, reader });
    if (typeof version === 'string') return version;
    await receiver.start(version.description);
    const { inputs, raw } = version.description;
    const factor = ownLabelOf(own, inputs ?? { text: raw?.text })?.factor;
    const notes =
      own === undefined
        ? []
        : [
            mappingNote(
              own,
              factor === undefined ? 'The input is read' : 'The input is read, and quantities are given,',
            ),
          ];
    const records = recordsFor(question, version.description, (note) => notes.push(note));
    const unknown = new UnknownValues(inputs?.schema, unknownPolicyOf(question), file);
    let last: Answer | undefined;
    try {
      for await (const batch of batchesOf(records, () => version.maxRows)) {
        checkKept(question, batch);
        last = inOwnUnit(unknown.judged(await version.predict(batch)), factor);
        await receiver.add(last, batch);
      }
    } catch (error) {
      if (!(error instanceof VersionUnavailable) || receiver.isCommitted) throw error;
      // A validator that has answered before may only have removed the version.
      const mayHaveAnother = error.failure.blames === 'version' || last !== undefined;
      if (mayHaveAnother && attempt < ATTEMPTS) continue;
      return error.failure.refusal;
    }
    if (last === undefined) throw usageError(`${file === '-' ? 'The input' : file} has no rows or images.`);
    return {
      last: {
        ...last,
        notes: [...notes, ...unknown.notes, ...version.notes, ...version.truncationNotes].map(printable),
      },
      version,
    };
  }
}

/** Scores include such rows: leaving them out would flatter the model, and refusing the file would hide what they cost. */
function unknownPolicyOf({ model, options, isScored }: Question): UnknownPolicy {
  if (options.allowUnknown === true) return 'allow';
  if (model.spec.data?.missing === 'drop') return 'drop';
  return isScored === true ? 'allow' : 'refuse';
}

function recordsFor(
  question: Question,
  { inputs, raw }: Description,
  onNote: (note: string) => void,
): AsyncIterable<InputRecord> {
  const { model, input, options, keep, own } = question;
  if (model.spec.code !== undefined) return codeRecords(input, { ...options, keep, onNote });
  const { label, ignore, missing, missingValues, dialect, classLabels } = specOf(model).data ?? {};
  const ownLabel = own?.label === label ? undefined : own?.label;
  const labelled = question.labelled && { ...question.labelled, column: question.labelled.column ?? ownLabel };
  const mapping = hasRules(own?.mapping) ? own?.mapping : undefined;
  const written = { label, dialect, ...(own && { label: own.label, dialect: own.dialect, mapping }) };
  const reading = {
    ...written,
    ...(options.decimal && { dialect: { ...written.dialect, decimal: options.decimal } }),
    ignore: [...(ignore ?? []), ...(inputs?.schema?.ignored ?? [])],
    missing,
    missingValues,
    classLabels,
    sheet: options.sheet,
    keep,
    labelled,
    onNote: (note: string) => onNote(withDecimalFlag(note)),
  };
  const ofRequests = own && rowMappingOf({ ...own, dialect: reading.dialect }, model.spec.data);
  return inputs !== undefined
    ? recordsOf(tableOf(question), inputs, reading, ofRequests)
    : rawRecords(input, { ...reading, modality: 'text', ...raw, columns: options.column }, ofRequests);
}

/** The file for a model that is not pretrained. @throws CommandError */
function tableOf({ input, options, model }: Question): InputFile {
  if ('name' in input && options.column === undefined) return input;
  throw usageError(
    `--text and --column are for pretrained models, and model ${model.metadata.name} is not one.`,
    'Give --file a table with the columns of its data.',
  );
}

/** Arrays, images and lines of text have no columns. @throws CommandError */
function checkKept({ keep }: Question, [record]: readonly InputRecord[]): void {
  if (keep === undefined || keep.isOptional || record?.kept !== undefined) return;
  throw usageError(`${keep.flag} needs a table with columns, and the input is not one.`, `Leave out ${keep.flag}.`);
}
