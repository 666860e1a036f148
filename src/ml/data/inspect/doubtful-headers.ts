/**
 * In a table of words, a header looks like a record. The readers keep their decision, on which the rows of stored Models depend.
 * What they may get wrong gets a note here, and a new Model gets `data.dialect.header`. Pure.
 */
import { listed } from '../names.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { escapeInvisible } from '../text/control-characters.ts';
import type { DialectSpec } from '../text/dialect.ts';
import { isSameName } from '../text/header.ts';
import { LIKELY_NAME } from '../text/label-column.ts';
import { type ColumnOptions, expectedNames, type Layout } from '../text/layout.ts';
import { headerIn } from '../text/repeated-header.ts';
import { isPlace } from '../text/text-columns.ts';
import { kindOf } from '../text/values.ts';

const TEXT_NAME =
  /^(id|texts?|sentence|review|comment|message|body|title|subject|content|description|tweet|sentiment)$/i;
/** Names of columns rarely have this many words. */
const SENTENCE_WORDS = 4;
const MAX_NAME_LENGTH = 100;
const ROWS_PER_HEADER = 5;

const isUsualName = (cell: string): boolean => LIKELY_NAME.test(cell) || TEXT_NAME.test(cell);

const shown = ({ row, cells }: TableRecord): string => `Row ${row} (${escapeInvisible(listed(cells))})`;

const hasOnlyWords = ({ cells }: TableRecord, { dialect }: CellTable): boolean =>
  cells.every((cell) => !['number', 'date'].includes(kindOf(cell, dialect.decimal)));

/** For a new Model that gets `data.dialect.header`. */
export const HEADER_NOTE = 'The first row is read as a header. If it is a record, set data.dialect.header to absent.';

/** Whether the first row is a header although the readers take it for a record, as `text,spam` above the classes ham and spam. */
export function hasOverlookedHeader(
  table: CellTable,
  given: ColumnOptions & { readonly dialect?: DialectSpec | undefined },
): boolean {
  if (given.dialect?.header !== undefined) return false;
  const { names, below } = headerIn(table, { classes: given.classes, names: expectedNames(given) });
  const [first] = below;
  if (names !== undefined || first === undefined || !hasOnlyWords(first, table)) return false;
  const { label = 'last' } = given;
  if (!isPlace(label) && first.cells.some((cell) => isSameName(label, cell))) return true;
  const others = below.filter(({ cells }) => !first.cells.every((cell, at) => isSameName(cell, cells[at])));
  const isAlone = (at: number): boolean => !others.some(({ cells }) => isSameName(first.cells[at] ?? '', cells[at]));
  // Files that were appended to each other. A rare class would hardly be in the first row, and always with the same cells.
  const copies = below.length - others.length;
  if (copies > 1 && others.length >= ROWS_PER_HEADER * copies && isAlone(first.cells.length - 1)) return true;
  return first.cells.some((cell, at) => isUsualName(cell) && isAlone(at));
}

/** Says how the first row of a table of words is read, if the spec leaves that open and its names do not show it. */
export function firstRowNotes(
  table: CellTable,
  layout: Layout,
  { dialect }: { readonly dialect?: DialectSpec | undefined },
): readonly string[] {
  const { names, above, sample } = layout;
  const [first] = sample;
  if (table.hasNames || dialect?.header !== undefined || first === undefined || !hasOnlyWords(first, table)) return [];
  if (names === undefined)
    return [`${shown(first)} is read as a record. If it is a header, set data.dialect.header to present.`];
  if (above === 0 || names.some(isUsualName) || names.every((name) => name.split(' ').length < SENTENCE_WORDS))
    return [];
  const header = shown({ row: above, cells: names });
  return [`${header} is read as a header. If it is a record, set data.dialect.header to absent.`];
}

/** A name without the quotes, marks and separators in which exports differ. */
const bare = (name: string): string => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');

interface Found {
  first?: TableRecord;
  count: number;
}

/** Finds further headers that are not left out, since they differ from the first: in their order, a name or a separator at the end. */
export class FurtherHeaders {
  readonly #isName: (cell: string) => boolean;
  /** Rows in which most cells are names. */
  readonly #mostly: Found = { count: 0 };
  /** Rows in which half of the cells are. They are records if a class is called like its column. */
  readonly #half: Found = { count: 0 };
  #rows = 0;

  constructor(names: readonly string[] | undefined) {
    const known = new Set(names?.map(bare).filter((name) => /\p{L}/u.test(name)));
    this.#isName = names === undefined ? isUsualName : (cell) => known.has(bare(cell));
  }

  add({ row, cells }: TableRecord): void {
    if (this.#rows++ === 0) return;
    const used = cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1);
    if (used.length < 2 || used.some((cell, at) => (cell === '' ? at > 0 : !Number.isNaN(Number(cell))))) return;
    const names = new Set(used.filter((cell) => cell.length <= MAX_NAME_LENGTH && this.#isName(cell))).size;
    if (2 * names < used.length) return;
    const found = 2 * names > used.length ? this.#mostly : this.#half;
    found.first ??= { row, cells: used };
    found.count++;
  }

  notes(): readonly string[] {
    const isRare = this.#mostly.count > 0 && 3 * this.#mostly.count <= this.#rows;
    const { first, count } = isRare ? this.#mostly : this.#half;
    if (first === undefined || (!isRare && count > 1)) return [];
    const more = count > 1 ? `, and so are ${count - 1} more` : '';
    return [
      `${shown(first)} looks like a further header, but is read as a record${more}. Remove such rows, and check that the ` +
        'rows below them have the same columns in the same order.',
    ];
  }
}
