/** Finds which rows of a scored file depend on each other: those of one group, or of one period. Pure. */
import type { Model } from '../../api/index.ts';
import { type KeptCells, splitValuesOf } from '../../ml/data/index.ts';
import { BY_ROW, type Resampling, resamplingBy } from '../../ml/learning/index.ts';
import { printable } from '../pod/exchange.ts';

/** Fewer periods, such as the one of an export with only its month, could show no clear difference at all. */
const MIN_PERIODS = 6;

export interface DependenceOptions {
  readonly model: Pick<Model, 'spec' | 'status'>;
  /** The column whose equal cells make rows a group. Default: `data.split.group` or the periods of `data.split.time`, if the file has it. */
  readonly group?: string | undefined;
}

/** The column that the flag names, or else the one by which the Model holds out rows. */
export function splitColumnOf({
  model,
  group,
}: DependenceOptions): { readonly kind: 'group' | 'time'; readonly name: string } | undefined {
  const split = { ...model.status?.heldOut, ...model.spec.data?.split };
  const name = group ?? split.group;
  if (name !== undefined) return { kind: 'group', name };
  return split.time === undefined ? undefined : { kind: 'time', name: split.time };
}

/** Collects the cells of that column, for each scored row. */
export class DependentRows {
  readonly #options: DependenceOptions;
  /** Each different cell is kept once. */
  readonly #numberOfCell = new Map<string, number>();
  readonly #numbers: number[] = [];
  #decimal: KeptCells['decimal'] | undefined;

  constructor(options: DependenceOptions) {
    this.#options = options;
  }

  add({ cells: [cell = ''], decimal }: KeptCells): void {
    const number = this.#numberOfCell.get(cell) ?? this.#numberOfCell.size;
    this.#numberOfCell.set(cell, number);
    this.#numbers.push(number);
    this.#decimal = decimal;
  }

  resampling(): Resampling {
    const kind = splitColumnOf(this.#options)?.kind;
    if (kind === undefined || this.#numbers.length === 0) return BY_ROW;
    const dialect = { decimal: this.#decimal, dates: this.#options.model.spec.data?.dialect?.dates };
    const values = splitValuesOf(kind, [...this.#numberOfCell.keys()], dialect);
    // Rows without a time come before all others.
    const known = values.map((value) => (Number.isNaN(value) ? Number.NEGATIVE_INFINITY : value));
    const resampling = resamplingBy(
      kind,
      this.#numbers.map((number) => known[number] as number),
    );
    return kind === 'time' && new Set(resampling.groups).size < MIN_PERIODS ? BY_ROW : resampling;
  }
}

/** Warns if rows are taken as independent, although the Model says that they are not. */
export function independenceWarnings(options: DependenceOptions, { unit }: Resampling): readonly string[] {
  const column = splitColumnOf(options);
  if (column === undefined || unit !== 'row') return [];
  const name = printable(column.name);
  const consequence = 'The intervals take the rows as independent, and may be too narrow.';
  return [
    column.kind === 'group'
      ? `The Model holds out whole groups, but the file lacks their column "${name}". ${consequence} If another column has the groups, name it with --group.`
      : `The Model holds out the newest rows, but the file has no column "${name}" with times for ${MIN_PERIODS} periods. ${consequence}`,
  ];
}
