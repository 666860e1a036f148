/** Guesses the task of a table from a sample, and reads that sample as validators will read all rows. */
import { defined } from '../../../lib/base/index.ts';
import { suggestArchitecture } from '../bins/suggest-bins.ts';
import { MAX_CODES } from '../codes/code-survey.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { readTextExamples } from '../examples/text-examples.ts';
import { sampleTexts } from '../examples/text-sample.ts';
import { listedInFull } from '../names.ts';
import { SEVERAL_LABELS_ADVICE, severalLabelsIn } from '../several-labels.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { columnFor, indexOfColumn } from '../text/column-names.ts';
import { type CsvOptions, noRows, openedTable, readCells } from '../text/csv.ts';
import type { Layout } from '../text/layout.ts';
import { isPlace } from '../text/text-columns.ts';
import { columnsIn, guessLabel, leaks, namesOf, type SampledColumn, SENTENCE_WORDS } from './column-roles.ts';
import { dependenceNotes } from './dependent-rows.ts';
import { hasOverlookedHeader } from './doubtful-headers.ts';
import { taskNotes } from './doubtful-task.ts';
import { classNames, type Inspection, type InspectOptions } from './inspection.ts';
import { checkListLabel, listLabelNotes } from './list-labels.ts';
import { notesBesideReview, RowReview } from './review-table.ts';
import { sampleTable } from './sample-table.ts';
import { splitNotes } from './split-notes.ts';
import { besideTextNotes, constantNotes } from './unused-columns.ts';

const TITLE_WORDS = 3;
/** A table with more features than this besides its texts is learned from those. */
const MAX_BESIDE_TEXTS = 3;
const MAX_DROPPED_SHARE = 0.1;

type Guess = Pick<Inspection, 'task' | 'data' | 'leaks' | 'notes'>;

/** @throws DataError */
export async function inspectTable(
  table: CellTable,
  given: CsvOptions,
  options: InspectOptions,
  context: ReadContext,
): Promise<Inspection> {
  checkListLabel(table, given.label);
  const found = await inspectWithHeader(table, given, options, context);
  const { columnEncoding } = given;
  if (columnEncoding !== 'extended' || options.isSettled === true || found.kind !== 'table') return found;
  if (found.architecture !== undefined) return { ...found, data: { ...found.data, columnEncoding } };
  // Only preset tabular goes on from its weights if the first empty cell of a column adds a feature.
  const spec = { ...options.spec, columnEncoding: undefined };
  const basic = await inspectWithHeader(table, { ...given, columnEncoding: undefined }, { ...options, spec }, context);
  return {
    ...basic,
    notes: [
      ...basic.notes,
      'The table has too many features for data.columnEncoding extended, and gets the basic encoding.',
    ],
  };
}

async function inspectWithHeader(
  table: CellTable,
  given: CsvOptions,
  options: InspectOptions,
  context: ReadContext,
): Promise<Inspection> {
  if (options.isSettled === true || given.beside !== undefined || !hasOverlookedHeader(table, given))
    return inspectRows(table, given, options, context);
  const dialect = { ...options.spec.dialect, header: 'present' } as const;
  const found = await inspectRows(table, { ...given, dialect }, options, context);
  const note = 'The first row is read as a header. If it is a record, set data.dialect.header to absent.';
  return { ...found, data: { ...found.data, dialect }, notes: [...found.notes, note] };
}

async function inspectRows(
  table: CellTable,
  given: CsvOptions,
  options: InspectOptions,
  context: ReadContext,
): Promise<Inspection> {
  // A separate file of labels is matched with the rows by position, so these cannot be sampled.
  const isWhole = given.beside !== undefined;
  const isSettled = options.isSettled === true || isWhole;
  const label = given.label ?? (isSettled ? undefined : await labelOf(table, given, context));
  const present = options.isSettled === true && given.ignore ? { ignore: stillIgnored(table, given, context) } : {};
  const { source, layout } = openedTable(table, { ...given, ...present, label }, context);
  const review = new RowReview(table, layout, given);
  const { rows, records } = await sampleTable(source, layout, context, (record) => review.add(record));
  const isSampled = !isWhole && records.length < rows;
  const guess: Guess = isSettled
    ? { task: given.task === 'regression' ? given.task : 'classification', data: present, notes: [] }
    : guessSettings(table, layout, records, { ...options, share: isSampled ? records.length / rows : 1 });
  const wanted = { ...given, ...guess.data, task: guess.task };
  const sample = isSampled
    ? {
        ...table,
        async *records() {
          yield records;
        },
      }
    : table;
  const read = await (wanted.text === undefined ? readCells : readTextExamples)(sample, wanted, context);
  const texts = 'digests' in read ? await sampleTexts(read) : undefined;
  let ofSplit: readonly string[];
  try {
    ofSplit = splitNotes('digests' in read ? read.digests : read, { ...options, rows });
  } finally {
    read.close();
  }
  const isRandom = given.splitWay === undefined && !isSettled;
  return {
    ...guess,
    kind: wanted.text === undefined ? 'table' : 'texts',
    rows: isSampled ? Math.round((rows * read.rows) / records.length) : read.rows,
    classes: classNames(read.classes, read.schema?.classes),
    columns: wanted.text ?? read.schema?.columns.map(({ name = '' }) => name) ?? [],
    ...('shape' in read && { shape: read.shape, ...suggestArchitecture(read) }),
    ...(texts && { texts }),
    notes: review.before([
      ...(given.label === undefined && !isSettled ? [`To predict another column than ${label}, set data.label.`] : []),
      ...listLabelNotes(layout),
      ...guess.notes,
      ...ofSplit,
      ...(isRandom
        ? dependenceNotes(layout, columnsIn(table, layout, records, given.missingValues), guess.task, options)
        : []),
      ...besideTextNotes(table, wanted, context, stepsToColumns(options)),
      ...(isSampled ? [`A sample of ${records.length} rows was checked. Validators check all.`] : []),
      ...notesBesideReview(read),
      // A sample lacks the repeated headers that these tell of.
      ...source.notes,
    ]),
  };
}

/** What it takes to learn from columns instead of texts. A Model that exists keeps its kind of input. */
const stepsToColumns = ({ spec, isPretrained, isSettled }: InspectOptions): readonly string[] => [
  ...(spec.text !== undefined && isSettled !== true ? ['leave out data.text'] : []),
  ...(isPretrained === true ? ['leave out --base'] : []),
  'choose a new --name',
];

/** A new export need not have the columns that were left out. */
function stillIgnored(
  table: CellTable,
  { ignore = [], ...given }: CsvOptions,
  context: ReadContext,
): string[] | undefined {
  const { names = [] } = openedTable(table, { ...given, label: given.label ?? 'last' }, context).layout;
  const left = ignore.filter((name) => isPlace(name) || indexOfColumn(names, name) >= 0);
  return left.length === 0 ? undefined : left;
}

async function labelOf(table: CellTable, given: CsvOptions, context: ReadContext): Promise<string> {
  const opened = openedTable(table, { ...given, label: 'last' }, context);
  const { layout } = opened;
  if (layout.sample.length === 0) throw await noRows(opened);
  const others =
    given.text === undefined
      ? [...layout.features, layout.labelAt]
      : [...Array(layout.width).keys()].filter((at) => !layout.features.includes(at));
  return guessLabel(table.name, others.map(columnsIn(table, layout, layout.sample))).name;
}

/** @param options `share` is that of the table's rows which are among the records */
function guessSettings(
  table: CellTable,
  layout: Layout,
  records: readonly TableRecord[],
  options: InspectOptions & { readonly share: number },
): Guess {
  const { spec, keep = [], isPretrained, share } = options;
  const columnAt = columnsIn(table, layout, records, spec.missingValues);
  const label = columnAt(layout.labelAt);
  const isRegression =
    spec.task === undefined ? spec.classes === undefined && label.isQuantity : spec.task === 'regression';
  const task = isRegression ? 'regression' : 'classification';
  if (!isRegression && spec.task === undefined && label.isUnique(0.9) && label.isFreeText) {
    const several = label.hasWords(SENTENCE_WORDS) ? undefined : severalLabelsIn([...new Set(label.cells)]);
    throw new DataError(
      'LabelOutOfRange',
      `Nearly every row of ${table.name} has another text in column ${label.name}, so these are no classes. ` +
        (several === undefined ? 'Set data.label to another column.' : `${several}. ${SEVERAL_LABELS_ADVICE}`),
    );
  }
  const doubts = (spec.task ?? spec.classes) === undefined ? taskNotes(label, isRegression) : [];
  const kept = keep.map((name) => columnFor(name, '--keep', { ...layout, file: table.name }));
  const features = layout.features.filter((at) => !kept.includes(at)).map(columnAt);
  const firstRowsAt = columnsIn(table, layout, layout.sample);
  const identifiers = layout.features
    .map(firstRowsAt)
    .filter((one) => one.isIdentifier)
    .map(({ name }) => name);
  const textual = features
    .filter(({ name }) => !spec.categories?.includes(name))
    .filter((one) => one.isFreeText || (identifiers.includes(one.name) && one.isUnique(0.9)));
  const sentences = features.filter((one) => one.hasWords(SENTENCE_WORDS));
  const others = layout.features.length - new Set([...textual, ...sentences]).size;
  const isExtended = spec.columnEncoding === 'extended';
  const coded = isExtended ? codedAmong(textual, share) : [];
  const hasOnlyCodes =
    coded.some((one) => one.isOpaque) &&
    textual.every((one) => one.isOpaque || identifiers.includes(one.name) || (coded.includes(one) && !one.hasWords(2)));
  const isText =
    isPretrained === true || (sentences.length > 0 ? others <= MAX_BESIDE_TEXTS : others === 0 && !hasOnlyCodes);
  const text = spec.text ?? (isText ? textColumns(table.name, features) : undefined);
  if (text !== undefined)
    return { task, data: { label: label.name, text: [...text], missing: spec.missing ?? 'drop' }, notes: doubts };

  const unused = textual.filter((one) => !coded.includes(one));
  const used = features.filter((one) => !unused.includes(one));
  const codes = used.filter((one) => one.hasMixedCodes && !spec.categories?.includes(one.name));
  const categories = extended(spec.categories, codes);
  const missing = spec.missing ?? (isExtended ? 'fill' : missingFor(table.name, label, used));
  return {
    task,
    data: defined({ label: label.name, ignore: extended(spec.ignore, unused), categories, missing }),
    leaks: namesOf(used.filter((one) => leaks(one, label, isRegression))),
    notes: [
      ...doubts,
      ...(unused.length === 0
        ? []
        : [`Left out as identifiers, or as texts with too many values: ${listedInFull(namesOf(unused))}.`]),
      ...(coded.length === 0 || options.isForInvitation === true
        ? []
        : [`Used as codes, by the labels that each has in the training rows: ${listedInFull(namesOf(coded))}.`]),
      ...sentences.slice(0, 1).map(({ name }) => `To learn from the texts instead, set data.text to ${name}.`),
      ...(codes.length === 0
        ? []
        : [
            `Used as categories, since they have words among their numbers: ${listedInFull(namesOf(codes))}. ` +
              'If a word means a missing number, add it to data.missingValues.',
          ]),
      ...(share < 1 ? [] : constantNotes(used)),
    ],
  };
}

/** The columns with codes, without those that have more of them than validators take. */
function codedAmong(columns: readonly SampledColumn[], share: number): readonly SampledColumn[] {
  const coded = columns.filter((one) => one.hasCodes(share));
  return coded.filter((one) => one.valuesInTable(share) <= MAX_CODES / coded.length);
}

/** With `fill`, later exports and rows to predict may have gaps too. A label cannot be filled. @throws DataError if `drop` loses much */
function missingFor(file: string, label: SampledColumn, features: readonly SampledColumn[]): 'fill' | 'drop' {
  const labelled = [...label.cells.keys()].filter((row) => label.cells[row] !== '');
  if (labelled.length === label.cells.length) return 'fill';
  const present = features.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const lost = labelled.filter((row) => present.some(({ cells }) => cells[row] === '')).length;
  if (lost <= MAX_DROPPED_SHARE * labelled.length) return 'drop';
  throw new DataError(
    'DataMalformed',
    `Some rows of ${file} have no ${label.name}. Remove them. Or set data.missing to drop, which also leaves out the ` +
      `${Math.round((100 * lost) / labelled.length)} % of the others that have missing cells.`,
  );
}

/** A list of the spec with further columns. It must not be empty. */
const extended = (given: string[] | undefined, columns: readonly SampledColumn[]): string[] | undefined =>
  columns.length === 0 ? given : [...new Set([...(given ?? []), ...namesOf(columns)])];

/** Those with several words, such as subject and body, or else those with any. @throws DataError if there is none */
function textColumns(file: string, features: readonly SampledColumn[]): readonly string[] {
  for (const words of [TITLE_WORDS, 1]) {
    const found = features.filter((one) => one.hasWords(words) && !one.isIdentifier);
    if (found.length > 0) return namesOf(found);
  }
  throw new DataError(
    'DataMalformed',
    `${file} has no column of texts for a pretrained model. If it has, set data.text to its name.`,
  );
}
