/** Labels that are quantities: parses them for regression, and recognises them among labels that are read as classes. Pure. */
import { DataError } from './errors.ts';
import { fromData, notData, type SafeText, safe } from './safe-text.ts';
import { escapeInvisible } from './text/control-characters.ts';
import { splitUnit } from './text/units.ts';
import { type Decimal, numberOf } from './text/values.ts';

/** A number with or without a currency or percent sign; NaN for anything else. */
export function quantityOf(cell: string, decimal: Decimal): number {
  const value = numberOf(cell, decimal);
  return Number.isNaN(value) ? numberOf(splitUnit(cell)?.number ?? '', decimal) : value;
}

export interface QuantityOptions {
  /** Name of the file, for messages. */
  readonly file: SafeText;
  readonly decimal?: Decimal | undefined;
  /** The unit of the labels in the model's table, empty for none. Absent if this is the model's table. */
  readonly unit?: string | undefined;
}

/** Parses the labels of a regression. All must have the same unit, but a currency sign may be left out. */
export class Quantities {
  readonly #options: QuantityOptions;
  /** Undefined before the first label. */
  #unit: string | undefined;
  #first: number | undefined;
  #isConstant = true;

  constructor(options: QuantityOptions) {
    this.#options = options;
    this.#unit = options.unit;
  }

  /** The value of a trimmed label. @throws DataError if it is not a number, or has another unit than the labels above */
  add(text: string, row: number): number {
    const { file, decimal = 'point' } = this.#options;
    const value = quantityOf(text, decimal);
    if (Number.isNaN(value) || !this.#acceptUnit(splitUnit(text)?.unit ?? '')) {
      const fix = Number.isNaN(value)
        ? 'Fix or remove the row. If the labels are classes, set task to classification. If another column has the labels, set data.label.'
        : 'Use the same unit in all rows.';
      const expected = this.#unit ? safe`a number with ${notData(this.#unit)}` : 'a number';
      throw new DataError(
        'DataMalformed',
        safe`Row ${row} of ${file} has the label "${fromData(escapeInvisible(text.slice(0, 40)))}", but with task regression it must be ${expected}. ${fix}`,
      );
    }
    this.#first ??= value;
    if (value !== this.#first) this.#isConstant = false;
    return value;
  }

  finish(): { readonly classes: 0; readonly unit?: string; readonly notes: readonly SafeText[] } {
    const unit = this.#unit;
    const isShared = this.#options.unit === undefined;
    const notes = [
      ...(unit ? [safe`The labels are numbers with ${notData(unit)}, which are used without it.`] : []),
      ...(isShared && this.#isConstant
        ? [
            safe`All labels are ${fromData(this.#first)}, so there is nothing to learn. If another column has them, set data.label.`,
          ]
        : []),
    ];
    return { classes: 0, ...(unit ? { unit } : {}), notes };
  }

  #acceptUnit(unit: string): boolean {
    const known = this.#unit ?? unit;
    // Without a percent sign, 0.05 could mean 5 %.
    if (unit !== known && (unit === '%' || known === '%' || (unit !== '' && known !== ''))) return false;
    this.#unit = known || unit;
    return true;
  }
}

/** More different numbers than this are rarely classes, unless they count from 0 or 1. */
const MANY_VALUES = 20;
/** Fewer different numbers than this may be classes, even if each occurs once. */
const FEW_VALUES = 8;
/** A value in fewer rows than this is rare. */
const RARE_ROWS = 5;

/**
 * Whether numeric labels look like measurements rather than classes.
 * @param rowsOf the number of rows with each value
 */
export function looksLikeQuantity(rowsOf: ReadonlyMap<number, number>): boolean {
  const values = [...rowsOf.keys()];
  const counts = [...rowsOf.values()];
  if (values.some(Number.isNaN)) return false;
  if (!values.every(Number.isInteger)) return values.length >= FEW_VALUES;
  const isNumbering =
    (rowsOf.has(0) || rowsOf.has(1)) && values.every((value) => value >= -1 && value < 2 * values.length);
  const rows = counts.reduce((sum, count) => sum + count, 0);
  if (!isNumbering) return values.length > MANY_VALUES || (values.length >= FEW_VALUES && 2 * values.length > rows);
  // Counts start at 0 or 1 too, but they have a long tail of rare values.
  const isBalanced = counts.every((count) => count > 1 && count === counts[0]);
  return (
    values.length > MANY_VALUES && !isBalanced && 4 * counts.filter((count) => count < RARE_ROWS).length > values.length
  );
}
