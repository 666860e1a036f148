/** Reads what decides whether a row is held out: its group, its time, or the file that it came from. */
import type { SplitWay } from '../../../api/index.ts';
import type { Dataset } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { repeatNotes } from '../given-split.ts';
import { folded } from '../names.ts';
import type { Problems } from '../problems.ts';
import { GrowingArray } from '../row-arrays.ts';
import { keyOfText } from '../row-keys.ts';
import { concat, type SafeText, safe } from '../safe-text.ts';
import type { CellTable } from './cell-table.ts';
import type { TableRecord } from './cells.ts';
import { columnFor, nameOfColumn } from './column-names.ts';
import { quotedCell } from './control-characters.ts';
import type { Layout } from './layout.ts';
import {
  type DateOrder,
  type Decimal,
  dateOf,
  isListed,
  isMissing,
  isNullWord,
  needsOrder,
  numberOf,
  orderOf,
} from './values.ts';

const YEAR_AND_MONTH = /^\d{4}-\d{2}$/;
/** The time of a row that has none, so that it is trained on. */
const EARLIEST = -Number.MAX_SAFE_INTEGER;

interface SplitSource {
  readonly source: CellTable;
  readonly layout: Layout;
  readonly problems: Problems;
  readonly wanted: {
    readonly splitWay?: SplitWay | undefined;
    readonly isWayFound?: boolean | undefined;
    readonly groupColumn?: string | undefined;
    readonly split?: { readonly findGroups?: boolean | undefined } | undefined;
    readonly missing?: string | undefined;
    readonly missingValues?: readonly string[] | undefined;
    readonly dialect?: { readonly dates?: DateOrder | undefined } | undefined;
  };
}

/** Undefined if rows are held out by their content, and have no groups. @throws DataError if the column has the labels, or the order of day and month is in doubt */
export async function splitColumnOf(table: SplitSource): Promise<SplitColumn | undefined> {
  const { splitWay, groupColumn, dialect } = table.wanted;
  if ((splitWay ?? groupColumn) === undefined) return undefined;
  const { layout } = table;
  const { labelAt, splitAt } = layout;
  if (splitWay !== undefined && splitAt === labelAt) {
    throw new DataError(
      'DataMalformed',
      safe`Column ${nameOfColumn(layout, labelAt)} has the labels. Set data.split.${splitWay.kind} or data.label to another column.`,
    );
  }
  return new SplitColumn(table, splitWay?.kind, dialect?.dates ?? (await dateOrderOf(table)));
}

/** The order that the first date with a day above 12 shows. */
async function dateOrderOf({ source, layout, wanted }: SplitSource): Promise<DateOrder | undefined> {
  const { splitAt: at, sample } = layout;
  if (at === undefined || !sample.some(({ cells }) => needsOrder(cells[at] ?? ''))) return undefined;
  for await (const records of source.records()) {
    for (const { cells } of records) {
      const order = orderOf(cells[at] ?? '');
      if (order !== undefined) return order;
    }
  }
  if (wanted.splitWay?.kind !== 'time') return undefined;
  throw new DataError(
    'DataMalformed',
    concat(
      safe`Column ${nameOfColumn(layout, at)} of ${source.name} has no day above 12, so the order of its dates is not clear. `,
      'Set data.dialect.dates to dayFirst or monthFirst.',
    ),
  );
}

/** A date in seconds since 1970, also a month such as 2024-03; NaN for anything else. */
export const secondsOfDate = (cell: string, order: DateOrder | undefined): number =>
  dateOf(YEAR_AND_MONTH.test(cell) ? `${cell}-01` : cell, order);

/** Exports spell a group differently: `M07` and `m07`, or `7` and `7.0`. Stored splits refer to these keys, so they must never change. */
export function keyOfGroup(cell: string, decimal: Decimal, order: DateOrder | undefined): number {
  const number = numberOf(cell, decimal);
  // Longer numbers would lose the digits in which they differ.
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return keyOfText(String(number));
  const seconds = secondsOfDate(cell, order);
  return keyOfText(Number.isNaN(seconds) ? folded(cell) : `date ${seconds}`);
}

/** Collects `Dataset.splitBy` and `groups`. Call `read` for each record, and then `keep` if it has become a row. */
export class SplitColumn {
  readonly #table: SplitSource;
  readonly #kind: SplitWay['kind'] | undefined;
  readonly #groupAt: number | undefined;
  readonly #groups = new GrowingArray();
  #group = 0;
  readonly #order: DateOrder | undefined;
  readonly #values = new GrowingArray();
  #value = 0;
  #emptyRows = 0;
  /** The first time decides, since dates and numbers cannot be compared. */
  #hasDates: boolean | undefined;

  constructor(table: SplitSource, kind: SplitWay['kind'] | undefined, order: DateOrder | undefined) {
    const { source, layout, wanted } = table;
    this.#table = table;
    this.#kind = kind;
    this.#order = order;
    this.#groupAt =
      wanted.groupColumn === undefined
        ? undefined
        : columnFor(wanted.groupColumn, 'data.split.group', { ...layout, file: source.name });
  }

  /** @returns false if the record has no usable value, and is left out or reported */
  read({ cells, row }: TableRecord): boolean {
    const { source, layout, wanted } = this.#table;
    if (this.#groupAt !== undefined) this.#group = this.#groupOf(cells, this.#groupAt);
    if (layout.splitAt === undefined) {
      this.#value = source.setOf?.(row) ?? 0;
      return true;
    }
    const cell = cells[layout.splitAt] ?? '';
    const isKept = wanted.isWayFound === true || (wanted.split?.findGroups === true && wanted.missing === 'fill');
    if (!isKept && this.#isEmpty(cell, this.#kind)) {
      if ((wanted.missing ?? 'refuse') !== 'refuse') this.#emptyRows++;
      else this.#report(row, safe`no ${this.#kind}`, safe`Fix or remove the row, or set data.missing to drop.`);
      return false;
    }
    this.#value = this.#kind === 'group' ? this.#groupOf(cells, layout.splitAt) : this.#timeOf(cell);
    if (Number.isNaN(this.#value) && wanted.isWayFound === true) this.#value = EARLIEST;
    if (!Number.isNaN(this.#value)) return true;
    const fix = safe`All times must be dates such as 2024-01-31, or all must be numbers. Fix them, or set data.split.time to another column.`;
    this.#report(row, quotedCell(cell), fix);
    return false;
  }

  /** The group of the record that was read last; undefined if rows have none. */
  get group(): number | undefined {
    return this.#kind === 'group' ? this.#value : this.#groupAt === undefined ? undefined : this.#group;
  }

  keep(): void {
    if (this.#kind !== undefined) this.#values.push(this.#value);
    if (this.#groupAt !== undefined) this.#groups.push(this.#group);
  }

  /** @throws DataError if no row is left because the column is empty */
  checkNotEmpty(): void {
    if (this.#values.length > 0 || this.#emptyRows === 0) return;
    throw new DataError(
      'DataMalformed',
      safe`Column ${this.#name} of ${this.#table.source.name} is empty. Set data.split.${this.#kind} to another column.`,
    );
  }

  /** The table with the values of its rows. Can be called once. */
  finish(read: Dataset): Dataset {
    const table = this.#groupAt === undefined ? read : { ...read, groups: this.#groups.finish() };
    if (this.#kind === undefined) return table;
    const values = this.#values.finish();
    const empty = safe`Rows without a ${this.#kind} in column ${this.#name} are left out: ${this.#emptyRows}.`;
    const notes = [
      ...(this.#emptyRows === 0 ? [] : [empty]),
      ...(this.#kind === 'given' ? repeatNotes(table, values) : []),
      ...(table.notes ?? []),
    ];
    return { ...table, splitBy: { kind: this.#kind, values }, ...(notes.length > 0 && { notes }) };
  }

  get #name(): SafeText {
    const { layout } = this.#table;
    return nameOfColumn(layout, layout.splitAt ?? 0);
  }

  #isEmpty(cell: string, kind: SplitWay['kind'] | undefined): boolean {
    const { missingValues } = this.#table.wanted;
    if (cell === '' || isListed(cell, missingValues)) return true;
    return kind === 'time' ? isMissing(cell) || isNullWord(cell) : missingValues === undefined && isMissing(cell);
  }

  /** A row without a group is a group of its own. */
  #groupOf(cells: readonly string[], at: number): number {
    const { source, layout } = this.#table;
    const cell = cells[at] ?? '';
    if (!this.#isEmpty(cell, 'group')) return keyOfGroup(cell, source.dialect.decimal, this.#order);
    return keyOfText(layout.features.map((feature) => cells[feature]).join('\n'));
  }

  #timeOf(cell: string): number {
    if (this.#isEmpty(cell, 'time')) return EARLIEST;
    const { decimal } = this.#table.source.dialect;
    this.#hasDates ??= Number.isNaN(numberOf(cell, decimal));
    return this.#hasDates ? secondsOfDate(cell, this.#order) : numberOf(cell, decimal);
  }

  #report(row: number, what: SafeText, fix: SafeText): void {
    const { source, problems } = this.#table;
    const message = () => safe`Row ${row} of ${source.name} has ${what} in column ${this.#name}. ${fix}`;
    problems.add(`split ${fix}`, row, () => ({ message: message() }));
  }
}
