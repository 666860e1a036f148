/** Guesses the task of a table from a sample, and reads that sample as validators will read all rows. */
import { suggestArchitecture } from '../bins/suggest-bins.ts';
import type { ReadContext } from '../dataset.ts';
import { readTextExamples } from '../examples/text-examples.ts';
import { sampleTexts } from '../examples/text-sample.ts';
import { classNames } from '../names.ts';
import type { CellTable } from '../text/cell-table.ts';
import { indexOfColumn } from '../text/column-names.ts';
import { type CsvOptions, noRows, openedTable, readCells } from '../text/csv.ts';
import { namesBelowMerged } from '../text/header.ts';
import { isBlank } from '../text/row-writer.ts';
import { isPlace } from '../text/text-columns.ts';
import { countClassRows, LabelCounts } from './class-rows.ts';
import { columnsIn, guessLabel } from './column-roles.ts';
import { HEADER_NOTE, hasOverlookedHeader } from './doubtful-headers.ts';
import { type Guess, guessSettings } from './guess-settings.ts';
import type { Inspection, InspectOptions } from './inspection.ts';
import { checkListLabel, listLabelNotes } from './list-labels.ts';
import { notesBesideReview, RowReview } from './review-table.ts';
import { orderNotes } from './row-order.ts';
import { sampleTable } from './sample-table.ts';
import { splitNotes } from './split-notes.ts';
import { refuseEmptyColumns } from './unfit-columns.ts';
import { besideTextNotes } from './unused-columns.ts';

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
  if ((found.architecture ?? given.words) !== undefined) return { ...found, data: { ...found.data, columnEncoding } };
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
  return { ...found, data: { ...found.data, dialect }, notes: [...found.notes, HEADER_NOTE] };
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
  const labels = new LabelCounts();
  const { rows, records } = await sampleTable(source, layout, context, (record) => {
    review.add(record);
    labels.add(record.cells[layout.labelAt] ?? '');
  });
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
  // `data.classes` can be more than the classes that have a name.
  const classes = classNames(read.schema?.classes, read.schema?.classes?.length ?? read.classes);
  const classRows = isSampled
    ? labels.ofClasses(classes, table.dialect.decimal)
    : countClassRows(read.labels, read.classes);
  let ofSplit: readonly string[];
  try {
    if (!isSettled && !('digests' in read)) refuseEmptyColumns(read, table.name);
    ofSplit = splitNotes('digests' in read ? read.digests : read, { ...options, rows });
  } finally {
    read.close();
  }
  const isRandom = given.splitWay === undefined && !isSettled;
  return {
    ...guess,
    kind: wanted.text === undefined ? 'table' : 'texts',
    rows: isSampled ? Math.round((rows * read.rows) / records.length) : read.rows,
    classes,
    classRows,
    columns: wanted.text ?? read.schema?.columns.map(({ name = '' }) => name) ?? [],
    ...('shape' in read && { shape: read.shape, ...suggestArchitecture(read) }),
    ...(texts && { texts }),
    notes: review.before([
      ...(given.label === undefined && !isSettled ? [`To predict another column than ${label}, set data.label.`] : []),
      ...listLabelNotes(layout),
      ...guess.notes,
      ...ofSplit,
      ...(isRandom ? orderNotes(layout, columnsIn(table, layout, records, given.missingValues), guess.task) : []),
      ...besideTextNotes(table, wanted, context, stepsToColumns(options)),
      ...(isSampled ? [`A sample of ${records.length} rows was checked. Validators check all.`] : []),
      ...notesBesideReview(read),
      // A sample lacks the repeated headers that these tell of.
      ...source.notes,
    ]),
  };
}

/** What it takes to learn from columns as well as texts. A Model that exists keeps its kind of input. */
const stepsToColumns = ({ spec, isPretrained, isSettled }: InspectOptions): readonly string[] => [
  ...(spec.text !== undefined && isSettled !== true ? ['leave out data.text'] : []),
  ...(isPretrained === true ? ['leave out --base'] : []),
  ...(spec.columnEncoding === 'basic' ? ['leave out data.columnEncoding'] : []),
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
  // A label that is named below merged cells makes that row the header.
  const last = namesBelowMerged(
    table.head.filter((record) => !isBlank(record)),
    { dialect: table.dialect, header: given.dialect?.header },
  )?.at(-1);
  const opened = openedTable(table, { ...given, label: last || 'last' }, context);
  const { layout } = opened;
  if (layout.sample.length === 0) throw await noRows(opened);
  const others =
    given.text === undefined
      ? [...layout.features, layout.labelAt]
      : [...Array(layout.width).keys()].filter((at) => !layout.features.includes(at));
  return guessLabel(table.name, others.map(columnsIn(table, layout, layout.sample))).name;
}
