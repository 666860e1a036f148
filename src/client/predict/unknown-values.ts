/** Decides what becomes of the rows of a file in which the validator has found a value that the model does not know. Pure. */
import { expectedCategory, GuessedCells, type TableSchema } from '../../ml/data/index.ts';
import { usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';
import type { Answer } from './instances.ts';

/** For closed columns. `drop`: the row gets no prediction. */
export type UnknownPolicy = 'refuse' | 'allow' | 'drop';

export class UnknownValues {
  readonly #columns: ReadonlyMap<string, TableSchema['columns'][number]>;
  readonly #policy: UnknownPolicy;
  readonly #file: string;
  readonly #guessed = new GuessedCells();
  #rows = 0;

  /** @param file its name; `-` is standard input */
  constructor(schema: TableSchema | undefined, policy: UnknownPolicy, file: string) {
    this.#columns = new Map(schema?.columns.map((column, at) => [column.name ?? String(at + 1), column]));
    this.#policy = policy;
    this.#file = file === '-' ? 'the input' : file;
  }

  /** On all parts so far. */
  get notes(): readonly string[] {
    return this.#guessed.notes(this.#rows);
  }

  /** The part without the predictions that are dropped. @throws CommandError */
  judged(part: Answer): Answer {
    this.#rows += part.predictions.length;
    const dropped = new Set<number>();
    for (const { row, column, value } of part.unknown ?? []) {
      const source = this.#columns.get(column) ?? { kind: 'category' };
      const policy = source.open === true ? 'allow' : this.#policy;
      if (policy === 'refuse') {
        throw usageError(
          printable(
            `Row ${row} of ${this.#file} has "${value}" in column ${column}, ${expectedCategory(source.categories)}.`,
          ),
          'Correct it. To have all such rows predicted without knowing their value, add --allow-unknown.',
        );
      }
      if (policy === 'drop') dropped.add(row);
      this.#guessed.add({
        kind: 'unknown',
        column: printable(column),
        cell: value,
        row,
        source,
        isDropped: policy === 'drop',
      });
    }
    if (dropped.size === 0) return part;
    const isAnswered = ({ row }: { readonly row: number }): boolean => !dropped.has(row);
    return {
      ...part,
      predictions: part.predictions.map((outputs, at) => (dropped.has(part.rows?.[at] ?? -1) ? null : outputs)),
      filled: part.filled?.filter(isAnswered),
      unknown: part.unknown?.filter(isAnswered),
    };
  }
}
