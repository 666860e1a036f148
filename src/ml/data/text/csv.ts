import type { ModelData, OwnReading, SplitWay } from '../../../api/index.ts';
import { defined } from '../../../lib/base/index.ts';
import { elementsOf } from '../../../lib/codec/index.ts';
import { columnsOf, type Dataset, type ReadContext, TableBuilder } from '../dataset.ts';
import { DataError, NoRowsError } from '../errors.ts';
import { featuresIn, needsEffects } from '../features.ts';
import { acceptingRare } from '../few-rows/unlisted-values.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { hasOverlookedHeader } from '../inspect/doubtful-headers.ts';
import { type LabelOptions, labelReader } from '../label-reader.ts';
import { Problems } from '../problems.ts';
import { concat, notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn, TimeUnits } from '../schema.ts';
import { declaredTimeUnits, inTimeUnits, timeUnitNotes } from '../typed/time-units.ts';
import { WordLists } from '../words/word-lists.ts';
import type { CellTable } from './cell-table.ts';
import type { Separator, TableRecord } from './cells.ts';
import { nameOfColumn } from './column-names.ts';
import { leadingZeroNotes, leakNotes, numberedDateNotes } from './column-notes.ts';
import {
  type Dialect,
  type DialectSpec,
  decimalShownBy,
  declaredSeparator,
  dialectOf,
  type Lines,
  recordsIn,
} from './dialect.ts';
import { type TextFormat, WESTERN } from './encoding.ts';
import { inferColumns } from './infer-columns.ts';
import { expectedNames, type Layout, layoutOf } from './layout.ts';
import { headOf, recordsOf } from './records.ts';
import { headerIn, withoutRepeatedHeader } from './repeated-header.ts';
import { rivalOfBlanks } from './rival-separator.ts';
import { RowWriter } from './row-writer.ts';
import type { SeparateLabels } from './separate-labels.ts';
import { splitColumnOf } from './split-column.ts';
import { isListed, kindOf } from './values.ts';

/** What the spec says about a table. All fields are optional. */
export interface CsvOptions extends LabelOptions {
  /** Label column: its name, `first`, `last` or its number from 1 on. */
  readonly label?: string | undefined;
  /** Shape of a record; absent: a flat row. */
  readonly shape?: readonly number[] | undefined;
  /** Columns with raw text. Then they are the only features. */
  readonly text?: readonly string[] | undefined;
  /** Columns to leave out. */
  readonly ignore?: readonly string[] | undefined;
  /** Columns that are features, whatever they look like. */
  readonly keep?: readonly string[] | undefined;
  /** How rows are held out; absent: by their content. */
  readonly splitWay?: SplitWay | undefined;
  /** `findGroups` is true for all new Models. */
  readonly split?: Pick<ModelData['split'], 'findGroups'> | undefined;
  /** See TableSpec for these three. */
  readonly isWayFound?: boolean | undefined;
  readonly groupColumn?: string | undefined;
  readonly alsoIgnored?: readonly string[] | undefined;
  /** Numeric columns that are categorical. */
  readonly categories?: readonly string[] | undefined;
  /** Columns with free text, whose words are features. */
  readonly words?: readonly string[] | undefined;
  /** How rows with missing cells are handled; absent: `refuse`. */
  readonly missing?: 'refuse' | 'drop' | 'fill' | undefined;
  /** How columns become features, unless `schema` says it; absent: `basic`. */
  readonly columnEncoding?: ModelData['columnEncoding'];
  /** Texts that mean a missing cell; absent: the usual ones. */
  readonly missingValues?: readonly string[] | undefined;
  readonly dialect?: DialectSpec | undefined;
  /** Whether `schema` is that of `data.schema`. */
  readonly isDeclared?: boolean | undefined;
  /** Present for an owner's file. Messages then advise the flags of a mapping. */
  readonly own?: OwnReading | undefined;
  /** Those of the model's table, if this is a different one. */
  readonly timeUnits?: TimeUnits | undefined;
  /** The labels, if they are in another file. */
  readonly beside?: SeparateLabels | undefined;
  /** Names of the columns, if they are in another file. A header overrides them. */
  readonly columnNames?: readonly string[] | undefined;
}

const SEPARATORS: Readonly<Record<NonNullable<DialectSpec['separator']>, Separator>> = {
  comma: ',',
  semicolon: ';',
  tab: '\t',
  pipe: '|',
  blanks: 'blanks',
};
const PLURALS = { ',': 'commas', ';': 'semicolons', '\t': 'tabs', '|': 'vertical bars', blanks: 'blanks' } as const;
const NUMBER: SourceColumn = { kind: 'number' };

/** A table whose first lines have been examined. */
interface Opened {
  readonly source: CellTable;
  readonly dialect: Dialect;
  readonly layout: Layout;
  readonly wanted: CsvOptions;
  readonly context: ReadContext;
  readonly problems: Problems;
}

/**
 * Reads a table of any format. Its columns are detected from the first rows, unless the spec sets them. Tables of numbers are read
 * once, others twice. In messages about a text table, "row" is the number of a line of the file.
 * @throws DataError that names all problems, each with its first rows and the fix
 */
export async function readCells(source: CellTable, wanted: CsvOptions, context: ReadContext): Promise<Dataset> {
  const opened = openedTable(source, wanted, context);
  if (opened.layout.sample.length === 0) throw await noRows(opened);
  // The schema of arrays and images does not describe columns: any table with the same number of numeric columns fits.
  const described = wanted.schema?.columns.length === 0 ? undefined : wanted.schema?.columns;
  const columns = described ?? (isOfNumbers(opened) ? numbersOf(opened) : undefined);
  if (columns !== undefined) return readRows(opened, columns);
  const surveyed = await inferColumns(opened, wanted, {
    file: source.name,
    decimal: source.dialect.decimal,
    dates: wanted.dialect?.dates,
    isFilled: wanted.missing === 'fill',
    isExtended: wanted.columnEncoding === 'extended',
    missingValues: wanted.missingValues,
    isValidText: source.isValidText,
    // A spec that says what to do with missing cells may mean `-`. A note then says that it is read as missing.
    hasSigns: (wanted.missing ?? 'refuse') === 'refuse',
  });
  return readRows({ ...opened, layout: surveyed.layout }, surveyed.columns);
}

/** Detects the format of a text table. @throws DataError if it is empty or ambiguous */
export async function openCsv(
  source: ByteSource,
  spec: DialectSpec | undefined,
  context: ReadContext,
): Promise<CellTable> {
  const { form, lines } = await headOf(source, context, spec?.encoding);
  const { name: file } = source;
  if (lines.length === 0) {
    throw new NoRowsError(safe`${file} is empty. Use a CSV file with one record per row.`);
  }
  const { separator, decimal } = spec ?? {};
  const hints = { separator: separator && SEPARATORS[separator], decimal };
  const detected = dialectOf(lines, file, hints);
  const rival = separator === undefined && detected.separator === 'blanks' ? rivalOfBlanks(lines) : undefined;
  const dialect = rival === undefined ? detected : { ...detected, rival };
  const declared = declaredSeparator(lines[0]?.text) === undefined ? 0 : (lines[0]?.row ?? 0);
  return {
    name: file,
    dialect,
    head: recordsIn(declared > 0 ? lines.slice(1) : lines, dialect.separator),
    hasNames: false,
    above: declared,
    get notes() {
      return notesOn(form, dialect);
    },
    written: () => ({
      separator: separatorName(dialect.separator),
      decimal: dialect.decimal,
      encoding: form.isAssumed ? WESTERN : form.encoding,
    }),
    contrary: () => ({
      ...(separator !== undefined && otherSeparator(lines, dialect, file)),
      ...(spec?.encoding !== undefined && form.encoding === 'utf-8' && form.isDamaged && { encoding: WESTERN }),
    }),
    isValidText: () => form.isDamaged !== true,
    records: () => recordsOf(source, form, dialect.separator, context),
  };
}

/** The detected separator and decimal mark, if that separator splits the first line and the stated one does not. */
function otherSeparator(lines: Lines, stated: Dialect, file: SafeText): DialectSpec {
  const start = lines.slice(declaredSeparator(lines[0]?.text) === undefined ? 0 : 1);
  const splits = (separator: Separator): boolean => (recordsIn(start, separator)[0]?.cells.length ?? 0) > 1;
  const { separator } = dialectOf(lines, file, { decimal: stated.decimal });
  if (separator === 'blanks' || splits(stated.separator) || !splits(separator)) return {};
  const decimal = decimalShownBy(recordsIn(start, separator)) ?? stated.decimal;
  return { separator: separatorName(separator), ...(decimal !== stated.decimal && { decimal }) };
}

/** Finds header, features and label. @throws DataError */
export function openedTable(table: CellTable, wanted: CsvOptions, context: ReadContext): Opened {
  const { name: file, dialect } = table;
  const { schema, text, missingValues, timeUnits = declaredTimeUnits(schema) } = wanted;
  const unlisted = ({ head }: CellTable) => head.map((record) => withoutListed(record, missingValues));
  const classes = wanted.task === 'regression' ? undefined : wanted.classes;
  // Stored Models keep a header that they have taken for a record.
  const isOverlooked = wanted.split?.findGroups === true && !table.hasNames && hasOverlookedHeader(table, wanted);
  const stated = isOverlooked ? 'present' : wanted.dialect?.header;
  const expected = { header: stated, classes, label: wanted.label, names: expectedNames({ schema, text }) };
  const source = withoutRepeatedHeader(
    inTimeUnits(table, timeUnits),
    headerIn({ ...table, head: unlisted(table) }, expected),
  );
  const records = unlisted(source);
  const header = source.hasNames ? 'present' : stated;
  const found = layoutOf(records, dialect, file, {
    ...wanted,
    header,
    classes,
    hasLabelsBeside: wanted.beside !== undefined,
  });
  const layout = {
    ...found,
    above: Math.max(found.above, source.above),
  };
  if (layout.features.length < 1 && layout.sample.length > 0) {
    throw new DataError(
      'DataMalformed',
      safe`${file} has one column, but a label column and at least one feature column are needed. Separate columns by commas, semicolons, tabs or blanks.`,
    );
  }
  return { source, dialect, layout, wanted, context, problems: new Problems(file) };
}

/** Empties the texts that are stated to mean a missing cell, so that they are not taken for names of columns. */
export function withoutListed(record: TableRecord, texts: readonly string[] | undefined): TableRecord {
  if (texts === undefined) return record;
  return {
    ...record,
    cells: record.cells.map((cell) => (isListed(cell, texts) && kindOf(cell, 'point') === 'text' ? '' : cell)),
  };
}

/** The error for a table without records. The reason can be an unclosed quote, for which `recordsOf` throws. */
export async function noRows({ source }: Opened): Promise<DataError> {
  for await (const records of source.records()) for (const _ of records);
  return new DataError(
    'DataMalformed',
    safe`${source.name} has a header but no rows. Use a CSV file with one record per row.`,
  );
}

/** How `data.dialect.separator` calls a separator. */
export const separatorName = (separator: Separator): DialectSpec['separator'] =>
  Object.entries(SEPARATORS).find(([, one]) => one === separator)?.[0] as DialectSpec['separator'];

function notesOn(
  { isAssumed }: TextFormat,
  { separator, decimal, rival, isDecimalGuessed }: Dialect,
): readonly SafeText[] {
  const between =
    rival === undefined
      ? safe`Cells are separated by ${PLURALS[separator]}.`
      : safe`Cells are read as separated by blanks, but ${PLURALS[rival]} would fit too. If these separate them, set data.dialect.separator to ${separatorName(rival)}.`;
  return [
    ...(separator === ',' ? [] : [between]),
    ...(decimal === 'comma' ? [safe`Numbers have a decimal comma.`] : []),
    ...(isDecimalGuessed
      ? [
          safe`Three digits follow each ${decimal}, which is read as a decimal mark. If it separates thousands, set data.dialect.decimal to ${decimal === 'point' ? 'comma' : 'point'}.`,
        ]
      : []),
    ...(isAssumed
      ? [safe`The text is not Unicode and is read as ${WESTERN}. If that is wrong, set data.dialect.encoding.`]
      : []),
  ];
}

/** Whether all features of the first records are numbers. Then no extra pass is needed to infer the column types. */
function isOfNumbers({ layout, wanted, dialect }: Opened): boolean {
  if (wanted.missing === 'fill' || (wanted.categories ?? wanted.words ?? wanted.missingValues) !== undefined)
    return false;
  // Shorter records are reported later, with their row.
  const whole = layout.sample.filter(({ cells }) => cells.length >= layout.width);
  return layout.features.every((at) => {
    let hasNumber = false;
    for (const { cells } of whole) {
      const kind = kindOf(cells[at] ?? '', dialect.decimal);
      if (kind === 'number') hasNumber = true;
      // A word among numbers is reported later, as an error in its row.
      else if (kind !== 'missing' && !hasNumber) return false;
    }
    return hasNumber;
  });
}

function numbersOf({ layout: { features, names }, wanted }: Opened): readonly SourceColumn[] {
  const number = wanted.columnEncoding === 'extended' ? { ...NUMBER, fill: null } : NUMBER;
  return features.map((at) => (names?.[at] ? { name: names[at], ...number } : number));
}

/** Reads the rows. If a column has numbers that float32 cannot distinguish, they are read again with an offset subtracted. */
async function readRows(opened: Opened, columns: readonly SourceColumn[]): Promise<Dataset> {
  const { schema, missing = 'refuse' } = opened.wanted;
  const isRefusing = schema !== undefined && missing === 'refuse';
  const writer = await rowsOf(opened, isRefusing ? await acceptingRare(opened, columns) : columns);
  const shifted = schema === undefined ? writer.shifted() : undefined;
  if (shifted === undefined) return finished(opened, columns, writer);
  writer.discard();
  return finished(opened, shifted, await rowsOf(opened, shifted));
}

async function rowsOf(opened: Opened, columns: readonly SourceColumn[]): Promise<RowWriter> {
  const { source, dialect, layout, wanted, context, problems } = opened;
  const { name: file } = source;
  const count = featuresIn(columns);
  // Without the columns that have problems, the shape means nothing. The rows are only checked.
  const arranged = problems.isEmpty ? (wanted.shape ?? [count]) : [Math.max(1, count)];
  if (columnsOf(arranged, file, context.limits) !== count && problems.isEmpty) {
    throw new DataError(
      'DataShapeMismatch',
      concat(
        safe`${file} has ${count} feature columns, but data.shape [${notData(arranged.join(', '))}] needs `,
        safe`${elementsOf(arranged)}. Set data.shape to the shape of a record, or remove it.`,
      ),
    );
  }
  const { task, classes } = wanted;
  const labels = labelReader(file, wanted, {
    decimal: dialect.decimal,
    isValidText: wanted.beside === undefined ? source.isValidText : undefined,
    isNamed: wanted.beside !== undefined || (wanted.label !== undefined && wanted.label !== 'last'),
    ownColumn: wanted.own && layout.names?.[layout.labelAt],
  });
  const split = await splitColumnOf(opened);
  const builder = new TableBuilder({ file, shape: arranged, classes: classes ?? 0, task, kind: 'float32' }, context);
  const texts = columns.filter((column) => column.kind === 'text' && needsEffects(column)).length;
  const writer = new RowWriter({
    file,
    layout,
    columns,
    decimal: dialect.decimal,
    missing: wanted.missing,
    missingValues: wanted.missingValues,
    isInferred: wanted.schema === undefined,
    isOwn: wanted.own !== undefined,
    areQuantities: task === 'regression',
    classes: wanted.schema?.classes,
    builder,
    labels,
    problems,
    split,
    beside: wanted.beside,
    wordLists: texts === 0 ? undefined : new WordLists(file, texts, context),
  });
  try {
    for await (const records of source.records()) {
      for (const record of records) if (record.row > layout.above) writer.add(record);
    }
    return writer;
  } catch (error) {
    writer.discard();
    throw problems.endedBy(error);
  }
}

function finished({ source, layout, wanted }: Opened, columns: readonly SourceColumn[], writer: RowWriter): Dataset {
  const label = layout.names?.[layout.labelAt] || wanted.schema?.label;
  const ignored = wanted.schema === undefined ? wanted.alsoIgnored : wanted.schema.ignored;
  const labelAt = wanted.schema === undefined ? labelPlace(layout) : wanted.schema.labelAt;
  const table = writer.finish({ columns, ...defined({ ignored, label, labelAt }) }, [
    ...source.notes,
    ...timeUnitNotes(source),
    ...layout.notes,
  ]);
  if (wanted.schema !== undefined) return table;
  const nameOf = (i: number): SafeText => nameOfColumn(layout, layout.features[i] as number);
  const whole = layout.sample.filter(({ cells }) => cells.length >= layout.width);
  const numeric = columns.flatMap(({ kind }, i) => (kind === 'number' ? [layout.features[i] as number] : []));
  // First, because a report has room for a few notes only.
  const warnings = [
    ...leakNotes(table, nameOf),
    ...leadingZeroNotes(layout, numeric, whole),
    ...numberedDateNotes(layout, numeric, whole),
  ];
  return {
    ...table,
    ...(warnings.length > 0 && { notes: [...warnings, ...(table.notes ?? [])] }),
    ...(source.timeUnits?.size ? { timeUnits: source.timeUnits } : {}),
  };
}

/** Index of the label among the columns that are used; undefined if it is the last, or in another file. */
function labelPlace({ features, labelAt }: Layout): number | undefined {
  const place = features.filter((at) => at < labelAt).length;
  return labelAt < 0 || place === features.length ? undefined : place;
}
