/** Goes through a table once, and keeps what shows whether its rows belong together. Memory does not depend on its length. */
import { setImmediate } from 'node:timers/promises';
import { quantityOf } from '../quantities.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { Layout } from '../text/layout.ts';
import { hasAllColumns, isBlank } from '../text/row-writer.ts';
import { secondsOfDate } from '../text/split-column.ts';
import { type DateOrder, isListed, isMissing, isNullWord, needsOrder, orderOf } from '../text/values.ts';
import { isKey, isPerson, type Sense, senseOf } from './column-sense.ts';
import { type Measure, measureOf } from './resemblance.ts';
import { hashOf, type SampledValue, ValueSample } from './value-sample.ts';

/** Of a wider table, the first and the last columns are examined, and those with a telling name. */
const [FIRST_COLUMNS, LAST_COLUMNS, NAMED_COLUMNS] = [24, 8, 8];
/** The kind of a column is taken from this many rows. */
const HEAD_ROWS = 500;
/** A SHA-512 in hexadecimal digits has this many. */
const MAX_NAME_LENGTH = 128;
/** Names of people have fewer. */
const SENTENCE_WORDS = 6;
/** A label with no more values than this has classes, which have no order. */
const FEW_CLASSES = 10;
const BLOCK_ROWS = 6;

type Kind = 'whole' | 'fraction' | 'date' | 'name' | 'sentence';

interface Column {
  /** As a spec names it: by its name, or else by its number. */
  readonly name: string;
  readonly at: number;
  readonly kind: Kind;
  readonly sense: Sense;
  /** Whether the model would take it. */
  readonly isUsed: boolean;
  /** Whether it has dates whose day and month cannot be told apart. */
  readonly isAmbiguous: boolean;
  readonly numberOf: (cell: string) => number;
}

/** Its rows are numbered from 0 on, in the order of the file. */
export interface SurveyedColumn extends Omit<Column, 'numberOf'> {
  /** Numbers, seconds, or hashes of texts. NaN where a cell is missing. */
  readonly numbers: Float64Array;
  readonly measure: Measure;
  /** Empty unless the column could name groups. */
  readonly values: readonly SampledValue<number>[];
  /** The share of all its values that these are. */
  readonly share: number;
}

export interface RowSurvey {
  /** Of the whole table. */
  readonly rows: number;
  readonly label: SurveyedColumn | undefined;
  readonly others: readonly SurveyedColumn[];
  /** Random runs of rows that follow each other in the file. A small table has all its rows here. */
  readonly blocks: readonly (readonly number[])[];
}

interface Opened {
  readonly source: CellTable;
  readonly layout: Layout;
  readonly wanted: {
    readonly missingValues?: readonly string[] | undefined;
    readonly dialect?: { readonly dates?: DateOrder | undefined } | undefined;
  };
}

interface Row {
  readonly place: number;
  readonly numbers: readonly number[];
}

/** Undefined if the first rows show that no column can have groups or times. @throws DataError */
export async function surveyRows(table: Opened): Promise<RowSurvey | undefined> {
  const { source, layout, wanted } = table;
  const isEmpty = (cell: string): boolean => isMissing(cell) || isListed(cell, wanted.missingValues);
  const head = layout.sample.slice(0, HEAD_ROWS).filter((record) => hasAllColumns(record, layout));
  const cellsAt = (at: number): string[] => head.map(({ cells }) => cells[at] ?? '').filter((cell) => !isEmpty(cell));
  const columns = examined(layout).map((at) => columnOf(at, cellsAt(at), table));
  const others = columns.filter(({ at }) => at !== layout.labelAt);
  const samples = new Map(
    others.filter((one) => mayName(one, cellsAt(one.at))).map((one) => [one, new ValueSample<Row>()]),
  );
  if (samples.size === 0 && !others.some(({ kind, sense }) => kind === 'date' || sense === 'measure')) return undefined;
  const blocks = new ValueSample<Row>();
  const sampled = [...samples];
  let rows = 0;
  for await (const records of source.records()) {
    for (const record of records) {
      if (record.row <= layout.above || isBlank(record) || !hasAllColumns(record, layout)) continue;
      const [{ cells }, place] = [record, rows++];
      let kept: Row | undefined;
      const keep = (): Row => {
        kept ??= {
          place,
          numbers: columns.map(({ at, numberOf }) =>
            isEmpty(cells[at] ?? '') ? Number.NaN : numberOf(cells[at] ?? ''),
          ),
        };
        return kept;
      };
      blocks.add(String(Math.floor(place / BLOCK_ROWS)), place, keep);
      for (const [{ at }, sample] of sampled) if (!isEmpty(cells[at] ?? '')) sample.add(cells[at] ?? '', place, keep);
    }
    // Files are read synchronously, which would keep Ctrl-C waiting.
    await setImmediate();
  }
  return { rows, ...numbered(columns, samples, blocks, layout.labelAt) };
}

function examined({ width, labelAt, names }: Layout): readonly number[] {
  const all = [...Array(width).keys()];
  const isOuter = (at: number): boolean => at < FIRST_COLUMNS || at >= width - LAST_COLUMNS || at === labelAt;
  const isTelling = (at: number): boolean => isKey(senseOf(names?.[at] ?? ''));
  return [...all.filter(isOuter), ...all.filter((at) => !isOuter(at) && isTelling(at)).slice(0, NAMED_COLUMNS)];
}

/** @param cells the first that are not missing */
function columnOf(at: number, cells: readonly string[], { source, layout, wanted }: Opened): Column {
  // In a spec, `last` is always a position.
  const name = layout.names?.[at]?.replace(/^last$/, '') || String(at + 1);
  const named = { name, at, sense: senseOf(name), isUsed: layout.features.includes(at), isAmbiguous: false };
  const present = cells.filter((cell) => !isNullWord(cell));
  const areMost = (isOne: (cell: string) => boolean): boolean => present.filter(isOne).length > 0.9 * present.length;
  const quantity = (cell: string): number => quantityOf(cell, source.dialect.decimal);
  // Longer numbers would lose the digits in which they differ.
  if (areMost((cell) => Math.abs(quantity(cell)) <= Number.MAX_SAFE_INTEGER))
    return {
      ...named,
      kind: areMost((cell) => Number.isInteger(quantity(cell))) ? 'whole' : 'fraction',
      numberOf: quantity,
    };
  const order = wanted.dialect?.dates ?? present.map(orderOf).find((one) => one !== undefined);
  const seconds = (cell: string): number => secondsOfDate(cell, order);
  if (areMost((cell) => !Number.isNaN(seconds(cell))))
    return { ...named, kind: 'date', isAmbiguous: order === undefined && present.some(needsOrder), numberOf: seconds };
  const isName = (cell: string): boolean => cell.length <= MAX_NAME_LENGTH && cell.split(' ').length < SENTENCE_WORDS;
  return { ...named, kind: present.length === 0 || areMost(isName) ? 'name' : 'sentence', numberOf: hashOf };
}

/** A column with a few values that alternate has categories. The first rows of one patient can be many, but they do not alternate. */
function mayName({ kind, sense }: Column, cells: readonly string[]): boolean {
  if (isPerson(sense) || sense === 'thing') return kind !== 'sentence' && (kind !== 'fraction' || isPerson(sense));
  if (kind !== 'whole' && (kind !== 'name' || sense === 'measure')) return false;
  const { size } = new Set(cells);
  return size >= FEW_CLASSES || cells.filter((cell, row) => cell !== cells[row - 1]).length <= size;
}

/** Gives the rows that any sample has kept their numbers. */
function numbered(
  columns: readonly Column[],
  samples: ReadonlyMap<Column, ValueSample<Row>>,
  blocks: ValueSample<Row>,
  labelAt: number,
): Omit<RowSurvey, 'rows'> {
  const valuesOf = new Map([blocks, ...samples.values()].map((sample) => [sample, sample.values]));
  const rows = [...new Set([...valuesOf.values()].flat().flatMap((value) => value.rows))].sort(
    (a, b) => a.place - b.place,
  );
  const numberOfRow = new Map(rows.map((row, number) => [row, number]));
  const renumbered = (sample: ValueSample<Row> | undefined): SampledValue<number>[] =>
    (sample && valuesOf.get(sample))?.map((value) => ({
      ...value,
      rows: value.rows.map((row) => numberOfRow.get(row) as number),
    })) ?? [];
  const all = columns.map((column, i): SurveyedColumn => {
    const numbers = Float64Array.from(rows, (row) => row.numbers[i] as number);
    const isText = column.kind === 'name' || column.kind === 'sentence';
    const hasClasses = column.at === labelAt && new Set(numbers).size <= FEW_CLASSES;
    const sample = samples.get(column);
    const measure = measureOf(numbers, !isText && !hasClasses);
    return { ...column, numbers, measure, values: renumbered(sample), share: sample?.share ?? 1 };
  });
  return {
    label: all.find(({ at }) => at === labelAt),
    others: all.filter(({ at }) => at !== labelAt),
    blocks: renumbered(blocks).map((block) => block.rows),
  };
}
