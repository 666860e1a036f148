/** Counts the cells of a file to predict that the model cannot take as they are, and writes notes on them. Pure. */
import { takesMissing } from '../features.ts';
import type { SourceColumn } from '../schema.ts';
import { quotedCell } from '../text/control-characters.ts';

/** Notes of each kind. Further columns are only counted. */
const MAX_NOTES = 8;

/** A cell that is missing, or has a category or only words that the model does not know. */
export interface GuessedCell {
  readonly kind: 'missing' | 'unknown';
  /** The name of its column, as messages show it. */
  readonly column: string;
  readonly cell: string;
  readonly row: number;
  /** How the model reads the column. */
  readonly source: SourceColumn;
  /** Whether its row gets no prediction. */
  readonly isDropped: boolean;
}

interface Counted {
  readonly first: GuessedCell;
  count: number;
}

export class GuessedCells {
  readonly #byColumn = { unknown: new Map<string, Counted>(), missing: new Map<string, Counted>() };

  add(guessed: GuessedCell): void {
    const columns = this.#byColumn[guessed.kind];
    const counted = columns.get(guessed.column);
    if (counted === undefined) columns.set(guessed.column, { first: guessed, count: 1 });
    else counted.count++;
  }

  /** A note for each column and kind, the most frequent first. @param rows number of all records */
  notes(rows: number): readonly string[] {
    return Object.values(this.#byColumn).flatMap((columns) => {
      const sorted = [...columns.values()].sort((a, b) => b.count - a.count);
      const notes = sorted.slice(0, MAX_NOTES).map((counted) => noteOn(counted, rows));
      const others = sorted.slice(MAX_NOTES);
      const [next] = others;
      if (next === undefined) return notes;
      const cells = others.reduce((sum, { count }) => sum + count, 0);
      return [
        ...notes,
        `Further columns with ${PROBLEMS[next.first.kind]}: ${others.length}, with ${cells} such cells.`,
      ];
    });
  }
}

const PROBLEMS = { missing: 'a missing value', unknown: 'a category that the model does not know' } as const;

function noteOn({ first: { kind, column, cell, row, source, isDropped }, count }: Counted, rows: number): string {
  const example = cell === '' ? `the empty cell in row ${row}` : `${quotedCell(cell)} in row ${row}`;
  const result = isDropped ? 'Such rows get no prediction.' : `Such cells are read as ${readingOf(kind, source)}.`;
  const problem = kind === 'unknown' && source.kind === 'text' ? 'no word that the model knows' : PROBLEMS[kind];
  return `Column ${column} has ${problem} in ${count} of ${rows} rows, such as ${example}. ${result}`;
}

/** What the model makes of a cell. Only validators know the values that they fill in. */
function readingOf(kind: GuessedCell['kind'], source: SourceColumn): string {
  if (kind === 'missing' && source.empty === 'feature') return 'empty, which is a value of its own';
  if (source.kind === 'text') return 'a text without words';
  const isFilled = source.fill !== null && takesMissing(source) && !(kind === 'unknown' && source.open === true);
  if (isFilled) return 'the value that training has filled in';
  if (source.kind === 'category') return 'none of the known categories';
  return source.kind === 'boolean' ? 'neither true nor false' : 'the mean of the training rows';
}
