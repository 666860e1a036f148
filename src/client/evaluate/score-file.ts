/** Has a version predict a labelled file, and keeps a few numbers of each row. */
import {
  type BesideOptions,
  classNames,
  DataError,
  type KnownLabelOptions,
  KnownLabels,
  type LabelsBeside,
  labelsBeside,
} from '../../ml/data/index.ts';
import type { Resampling, ScoredRows } from '../../ml/learning/index.ts';
import { failed, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { plural } from '../numbers.ts';
import { printable } from '../pod/exchange.ts';
import type { Description } from '../predict/describe.ts';
import type { InputFile } from '../predict/input-file.ts';
import type { Answer, InputRecord } from '../predict/instances.ts';
import { ownLabelOf } from '../predict/own-units.ts';
import type { PinnedVersion } from '../predict/pinned-version.ts';
import { predictFile, type Question, type Receiver } from '../predict/predict.ts';
import { withProgress } from '../predict/progress.ts';
import { type Threshold, thresholdAmong } from '../predict/threshold.ts';
import { DependentRows, splitColumnOf } from './dependent-rows.ts';
import { LeftOutRows } from './left-out-rows.ts';
import { type Outputs, RowsBuilder } from './rows-builder.ts';

/** A labelled file, and the version to ask. */
export interface ScoreQuestion extends Omit<Question, 'input' | 'keep' | 'labelled'> {
  readonly input: InputFile;
  /** The column or array with the labels. Default: that of the Model. */
  readonly label?: string | undefined;
  /** Another file with the labels. */
  readonly labels?: InputFile | undefined;
  /** The column whose equal cells make rows a group. Default: the column by which the Model holds out rows, if the file has it. */
  readonly group?: string | undefined;
  readonly threshold?: Threshold | undefined;
}

/** Sees the records that are scored. */
export interface Observer {
  /** The file is started, or started again. @throws CommandError */
  start(description: Description): void;
  add(record: InputRecord): void;
}

export interface ScoredFile {
  readonly version: PinnedVersion;
  readonly outputs: Outputs;
  /** From the unit of the labels and predictions in `rows` to that of the Model. */
  readonly labelFactor: string | undefined;
  readonly rows: ScoredRows;
  readonly resampling: Resampling;
  /** For each of the rows, the index of its record in the file. */
  readonly indexes: readonly number[];
  /** Number of all records. */
  readonly records: number;
  readonly leftOut: LeftOutRows;
  /** Number of scored images in a folder for training. */
  readonly trainingImages: number;
  readonly notes: readonly string[];
}

/** @throws CommandError, also if no row can be scored */
export async function scoreFile(
  pods: readonly string[],
  question: ScoreQuestion,
  io: Pick<ClientIo, 'now' | 'note'>,
  observer?: Observer,
): Promise<ScoredFile> {
  const { model, label, labels } = question;
  let collector: Collector | undefined;
  const receiver: Receiver = {
    start(description) {
      checkStored(description, question);
      observer?.start(description);
      collector = new Collector(question, description, observer);
    },
    add: (part, records) => collector?.add(part, records),
  };
  const reading = {
    isScored: true,
    keep: groupColumn(question),
    labelled: labels === undefined ? { column: label, task: model.spec.task } : undefined,
  };
  const { last, version } = await predictFile(pods, { ...question, ...reading }, withProgress(receiver, io));
  const { notes, ...collected } = (collector as Collector).finish();
  return { ...collected, version, notes: [...(last.notes ?? []), ...notes] };
}

function groupColumn({ model, group }: ScoreQuestion): Question['keep'] {
  const column = splitColumnOf({ model, group })?.name;
  return column === undefined ? undefined : { columns: [column], flag: '--group', isOptional: group === undefined };
}

/** Weights in training change while they answer, so their score would belong to nothing that can be used. @throws CommandError */
function checkStored({ version }: Description, { model, connection }: Question): void {
  if (version !== undefined && 'cid' in version) return;
  const { name } = model.metadata;
  throw failed(
    `The weights in training answer for model ${name}, and only stored versions can be scored.`,
    `Choose one with --version. They are listed by: murmur versions ${name} ${connection.where}`,
  );
}

/** How training has read the labels of this version. */
function labelOptions(
  { model: { spec }, own }: ScoreQuestion,
  { inputs, raw }: Description,
  part: Answer,
  outputs: number,
): KnownLabelOptions {
  const task = outputs === 1 ? 'regression' : 'classification';
  // A pretrained model does not say which unit its labels had.
  const schema = inputs?.schema ?? (task === 'regression' ? undefined : { columns: [] });
  return {
    task,
    classes: task === 'regression' ? undefined : outputs,
    schema: schema && { ...schema, ...(part.classes && { classes: part.classes }) },
    missingValues: spec.data?.missingValues,
    mapped: ownLabelOf(own, inputs ?? { text: raw?.text }),
  };
}

const TRAINING_FOLDER = /(^|\/)train(ing)?\//i;

/** What is known with the first prediction, which shows the number of classes. */
interface Started {
  readonly outputs: Outputs;
  readonly labels: KnownLabels;
  readonly labelFactor: string | undefined;
  readonly builder: RowsBuilder;
  /** Undefined if the records have their labels. */
  readonly beside: LabelsBeside | undefined;
}

/** Takes the predictions of one pass through the file. */
class Collector {
  readonly #question: ScoreQuestion;
  readonly #description: Description;
  readonly #observer: Observer | undefined;
  readonly #leftOut = new LeftOutRows();
  readonly #notes: string[] = [];
  readonly #indexes: number[] = [];
  readonly #dependent: DependentRows;
  #started: Started | undefined;
  #records = 0;
  #trainingImages = 0;

  constructor(question: ScoreQuestion, description: Description, observer: Observer | undefined) {
    this.#question = question;
    this.#description = description;
    this.#observer = observer;
    this.#dependent = new DependentRows(question);
  }

  async add(part: Answer, records: readonly InputRecord[]): Promise<void> {
    for (const [i, record] of records.entries()) {
      const index = this.#records++;
      const outputs = part.predictions[i];
      if (outputs === null || outputs === undefined) {
        this.#leftOut.add('withoutPrediction', record);
        continue;
      }
      this.#started ??= await this.#start(part, record, outputs.length);
      const { labels, builder, beside } = this.#started;
      const cell = beside?.of(record, index) ?? record.label;
      const label = cell === undefined ? 'missing' : labels.read(cell);
      if (label === 'missing') this.#leftOut.add('withoutLabel', record);
      else if (label === 'unknown') this.#leftOut.add('unknownLabel', record, cell?.text);
      else {
        builder.add(outputs, label);
        this.#remember(record, index);
      }
    }
  }

  /** @throws CommandError */
  finish(): Omit<ScoredFile, 'version'> {
    const [started, records, file] = [this.#started, this.#records, this.#fileName];
    const list = started?.beside?.list;
    if (list !== undefined && list.count !== records) {
      throw usageError(
        `${file} has ${plural(records, 'record')}, but ${list.name} has ${plural(list.count, 'label')}.`,
        'Give each record one label.',
      );
    }
    if (started === undefined || this.#indexes.length === 0) {
      const why = this.#leftOut.sentences(started?.outputs.classes ?? []).join(' ');
      throw usageError(
        `No row of ${file} can be scored. ${why}`,
        'If the labels are elsewhere, add --label or --labels.',
      );
    }
    return {
      outputs: started.outputs,
      labelFactor: started.labelFactor,
      rows: started.builder.rows,
      resampling: this.#dependent.resampling(),
      indexes: this.#indexes,
      records,
      leftOut: this.#leftOut,
      trainingImages: this.#trainingImages,
      notes: this.#notes,
    };
  }

  get #fileName(): string {
    const { name } = this.#question.input;
    return name === '-' ? 'the input' : name;
  }

  #remember(record: InputRecord, index: number): void {
    this.#indexes.push(index);
    this.#observer?.add(record);
    if (TRAINING_FOLDER.test(record.file ?? '')) this.#trainingImages++;
    if (record.kept !== undefined) this.#dependent.add(record.kept);
  }

  async #start(part: Answer, record: InputRecord, count: number): Promise<Started> {
    const { threshold } = this.#question;
    const classes = classNames(part.classes, count);
    const outputs = { classes, threshold: threshold && thresholdAmong(classes, threshold) };
    const options = labelOptions(this.#question, this.#description, part, count);
    const beside = record.label === undefined ? await this.#labelsBeside(record, options) : undefined;
    return {
      outputs,
      labelFactor: options.mapped?.factor,
      labels: new KnownLabels(options),
      builder: new RowsBuilder(outputs),
      beside,
    };
  }

  async #labelsBeside(record: InputRecord, known: KnownLabelOptions): Promise<LabelsBeside> {
    const { model, input, label: column, labels } = this.#question;
    if (typeof record.instance === 'string' && labels === undefined) {
      throw usageError(
        `${this.#fileName} has a text on each line, and no labels.`,
        'Give a table, and name its columns with --column and --label. Or give the labels with --labels.',
      );
    }
    const { label, ignore, dialect } = model.spec.data ?? {};
    const onNote = (note: string): void => void this.#notes.push(printable(note));
    const options: BesideOptions = { ...known, label, ignore, dialect, column, labels, onNote };
    try {
      return await labelsBeside({ name: this.#fileName, bytes: input.bytes }, record.file !== undefined, options);
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      throw usageError(error.message.replace(/data\.(labels?)(\.file)?/g, '--$1'));
    }
  }
}
