/** Turns the cells of one column of an owner's table into those that the Model expects. Pure. */
import type { MappedColumn } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { folded } from '../names.ts';
import { notData, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import { splitUnit } from '../text/units.ts';
import { type Decimal, isListed, isMissing, isNullWord, numberOf, plainNumber } from '../text/values.ts';
import { mappingFlags } from './flags.ts';

export interface CellOptions {
  readonly decimal: Decimal;
  readonly missingValues?: readonly string[] | undefined;
  /** What the Model has in this column, if that is known. Classes count as categories. */
  readonly expected?: Pick<SourceColumn, 'kind' | 'categories' | 'unit'> | undefined;
}

interface Rule {
  readonly flag: string;
  readonly from: readonly string[];
  /** Empty for a missing cell. */
  readonly to: string;
}

/** A product of decimal numbers has errors in the digits beyond these. */
const DIGITS = 15;

/** 3 for 3.0, as programs write whole numbers in a column that has missing cells. */
export const withoutZeros = (cell: string): string => /^(-?\d+)[.,]0{1,2}$/.exec(cell)?.[1] ?? cell;

export class ColumnCells {
  readonly #column: MappedColumn;
  readonly #options: CellOptions;
  readonly #exact = new Map<string, Rule>();
  /** By number, or else by text in lower case. Null if rules with different results have it. */
  readonly #alike = new Map<string | number, Rule | null>();
  readonly #unused = new Set<string>();
  readonly #factorFlag: string;
  /** The categories of the Model by their spelling without zeros; undefined if they are not known yet. */
  readonly #categories: ReadonlyMap<string, readonly string[]> | undefined;

  /** @throws DataError if the rules contradict each other or the Model */
  constructor(column: MappedColumn, options: CellOptions) {
    this.#column = column;
    this.#options = options;
    const { name, unknown = [], values = [], factor } = column;
    const { kind = 'number', categories } = options.expected ?? {};
    for (const value of unknown) this.#add({ flag: mappingFlags.unknown(name, value), from: [value], to: '' });
    for (const { from, to } of values) {
      const isNumber = options.expected?.kind === 'number' && !Number.isNaN(plainNumber(to));
      this.#add({ flag: mappingFlags.map(name, from, to), from, to: isNumber ? this.#written(Number(to)) : to });
    }
    this.#categories = categories && Map.groupBy(categories, withoutZeros);
    this.#factorFlag = mappingFlags.factor(name, factor ?? '1');
    if (factor === undefined) return;
    this.#unused.add(this.#factorFlag);
    if (kind !== 'number')
      throw new DataError(
        'DataMalformed',
        safe`The mapping has ${notData(this.#factorFlag)}, but the model has no numbers in that column. Use ${notData(mappingFlags.factor(name, '1'))} to remove it.`,
      );
  }

  /** The flags that have matched no cell so far. */
  get unused(): readonly string[] {
    return [...this.#unused];
  }

  /** @throws DataError for a value in a column that is said to be absent */
  of(cell: string): string {
    if (this.#column.absent === true) return this.#checkedEmpty(cell);
    const rule = this.#ruleFor(cell);
    if (rule !== undefined) {
      this.#unused.delete(rule.flag);
      return this.#spelled(rule.to);
    }
    const { factor } = this.#column;
    if (isListed(cell, this.#options.missingValues)) return cell;
    return factor === undefined ? this.#spelled(cell) : this.#multiplied(cell, Number(factor));
  }

  /** Whether `--unknown` or `--map` names the cell. */
  hasRuleFor(cell: string): boolean {
    return this.#ruleFor(cell) !== undefined;
  }

  #checkedEmpty(cell: string): string {
    if (isMissing(cell) || isNullWord(cell) || isListed(cell, this.#options.missingValues)) return '';
    const { name } = this.#column;
    throw new DataError(
      'DataShapeMismatch',
      safe`The mapping has ${notData(mappingFlags.absent(name))}, but the file has values in that column. To read them, use ${notData(mappingFlags.rename(name, name))}.`,
    );
  }

  #add(rule: Rule): void {
    this.#unused.add(rule.flag);
    for (const value of rule.from) {
      const other = this.#exact.get(value);
      if (other !== undefined && other.to !== rule.to)
        throw new DataError(
          'DataMalformed',
          safe`The mapping has both ${notData(other.flag)} and ${notData(rule.flag)}. Remove one.`,
        );
      this.#exact.set(value, rule);
      const key = keyOf(value, 'point');
      const similar = this.#alike.get(key);
      this.#alike.set(key, similar === undefined || similar?.to === rule.to ? rule : null);
    }
  }

  #ruleFor(cell: string): Rule | undefined {
    if (this.#exact.size === 0) return undefined;
    return this.#exact.get(cell) ?? this.#alike.get(keyOf(cell, this.#options.decimal)) ?? undefined;
  }

  /** 3.0 and 3 are one category, unless the Model has both. */
  #spelled(cell: string): string {
    if (this.#options.expected?.kind !== 'category') return cell;
    if (this.#categories === undefined) return withoutZeros(cell);
    const [only = cell, other] = this.#categories.get(withoutZeros(cell)) ?? [];
    return other === undefined ? only : cell;
  }

  /** Cells that are no numbers are left to the reader, which refuses them or takes them as missing. */
  #multiplied(cell: string, factor: number): string {
    const value = numberOf(splitUnit(cell)?.number ?? cell, this.#options.decimal);
    if (Number.isNaN(value)) return cell;
    this.#unused.delete(this.#factorFlag);
    return this.#written(Number((value * factor).toPrecision(DIGITS)));
  }

  #written(value: number): string {
    const { decimal, expected } = this.#options;
    const text = decimal === 'point' ? String(value) : String(value).replace('.', ',');
    return expected?.unit === '%' ? `${text}%` : text;
  }
}

function keyOf(cell: string, decimal: Decimal): string | number {
  const value = numberOf(cell, decimal);
  // Codes with more digits than a number holds are compared as text.
  return Math.abs(value) <= Number.MAX_SAFE_INTEGER ? value : folded(cell);
}
