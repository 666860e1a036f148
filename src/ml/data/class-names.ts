import { DataError } from './errors.ts';
import { Holders } from './few-rows/tally.ts';
import { mapAdvice } from './mapping/advice.ts';
import { classNames, folded, plainText, preview } from './names.ts';
import { looksLikeQuantity, quantityOf } from './quantities.ts';
import { concat, fromData, notData, type SafeText, safe } from './safe-text.ts';
import { OTHER_CLASS } from './schema.ts';
import { MAX_CLASSES } from './schema-shape.ts';
import { SEVERAL_LABELS_ADVICE, severalLabelsIn } from './several-labels.ts';
import { caseNotes } from './text/column-names.ts';
import { escapeInvisible, hasControlCharacter, isGarbled } from './text/control-characters.ts';
import { type Decimal, numberOf } from './text/values.ts';

/** What is known about the classes before the labels are read. */
export interface ClassOptions {
  /** Name of the file, for messages. */
  readonly file: SafeText;
  /** Number of classes; by default, it is inferred from the labels. */
  readonly classes?: number | undefined;
  /** Names of classes 0, 1, 2 ..., if another table defines them. */
  readonly names?: readonly string[] | undefined;
  /** Whether labels must be numbers from 0 on, because they are in the table that defines the classes. */
  readonly areNumbers?: boolean | undefined;
  /** Whether a label may also be the number of a class that has a name. For images. */
  readonly mayBeNumbers?: boolean | undefined;
  /** Whether the spec says where the labels are. */
  readonly isNamed?: boolean | undefined;
  /** See `CellTable.isValidText`. */
  readonly isValidText?: (() => boolean) | undefined;
  /** For an owner's table: the name of the label column, for the advice to map its values. */
  readonly ownColumn?: string | undefined;
  /** Decimal mark of the table; absent: a point. */
  readonly decimal?: Decimal | undefined;
}

/** The classes of a table, after all its labels were read. */
export interface Classes {
  readonly classes: number;
  /** Absent if the labels are class numbers. */
  readonly names?: readonly string[];
  /** The class for each number that `add` returned. */
  readonly relabelled: readonly number[];
  readonly notes: readonly SafeText[];
}

/** The note that a table with these classes gets. Of more than two, some can be too rare to keep their names. */
export function numberingNote(names: readonly string[]): SafeText {
  const note = `Classes are numbered as follows: ${preview(names.map((name, i) => `${name} is ${i}`))}.`;
  return names.length <= 2 ? notData(note) : fromData(note, safe`Classes are numbered as the metadata list them.`);
}

/** With at least this many rows per class, numbers such as 2 and 4 are treated as labels, not as measurements. */
const ROWS_PER_CLASS = 5;

/**
 * Turns labels, which may be numbers or names, into class numbers. Classes are numbered in sorted order after all labels were read,
 * so that every validator gets the same numbers.
 */
export class ClassNames {
  readonly #options: ClassOptions;
  readonly #ids = new Map<string, number>();
  /** Labels that are spelled differently from those in `#ids`, for example with other Unicode characters. */
  readonly #aliases = new Map<string, number>();
  /** Row in which each label occurs first. */
  readonly #rows: number[] = [];
  /** Number of rows with each label. */
  readonly #counts: number[] = [];
  /** Classes by name, in any letter case if that is unambiguous. */
  readonly #known: ClassLookup | undefined;
  /** Who has each label that can only count as OTHER_CLASS. */
  readonly #others = new Map<number, Holders>();
  /** The distinct labels: 1 and 1.0 are the same. */
  readonly #distinct = new Set<string | number>();
  #count = 0;

  constructor(options: ClassOptions) {
    this.#options = options;
    this.#known = options.names && knownBy(options.names, options.mayBeNumbers === true);
  }

  /**
   * Returns a provisional ID for a label; `finish` maps it to a class.
   * @param text the trimmed label
   * @param group that of the row, if rows have groups
   * @throws DataError if there is no such class, or there are too many classes
   */
  add(text: string, row: number, group?: number): number {
    this.#count++;
    const id = this.#ids.get(text) ?? this.#aliases.get(text) ?? this.#register(text, row);
    this.#counts[id] = (this.#counts[id] ?? 0) + 1;
    const others = this.#others.get(id);
    others?.add(group);
    // A frequent label is another spelling, or a class that the model lacks.
    if (others?.areMany() === true) throw this.#unknown(text, id);
    return id;
  }

  /** @throws DataError if the labels do not fit the number of classes */
  finish(): Classes {
    const texts = [...this.#ids.keys()];
    const { names, areNumbers, classes } = this.#options;
    if (names !== undefined) {
      return {
        classes: classes ?? names.length,
        names,
        relabelled: texts.map((text) => this.#known?.(text) ?? names.indexOf(OTHER_CLASS)),
        notes: [],
      };
    }
    if (areNumbers === true || !this.#isQuantity(texts)) return this.#counted(texts);
    if (classes === undefined) throw this.#quantity(texts);
    const found = this.#counted(texts);
    const note = concat(
      safe`The labels look like a quantity, but are used as ${classes} classes because data.classes is set. To predict the quantity, `,
      'set task to regression and remove data.classes.',
    );
    return { ...found, notes: [note, ...found.notes] };
  }

  #isQuantity(texts: readonly string[]): boolean {
    const rowsOf = new Map<number, number>();
    texts.forEach((text, id) => {
      const value = quantityOf(text, this.#options.decimal ?? 'point');
      rowsOf.set(value, (rowsOf.get(value) ?? 0) + (this.#counts[id] ?? 0));
    });
    return looksLikeQuantity(rowsOf);
  }

  #counted(texts: readonly string[]): Classes {
    const { areNumbers, classes } = this.#options;
    const numbers = texts.map(numberIn);
    const given = classes ?? countOf(numbers, this.#distinct.size);
    if (areNumbers === true || numbers.every((value) => isClassNumber(value, given))) {
      return { classes: given, relabelled: numbers.map((value, i) => this.#checked(value, i, given)), notes: [] };
    }
    return this.#named(texts, numbers, given);
  }

  #register(text: string, row: number): number {
    if (isGarbled(text, this.#options.isValidText?.())) {
      throw new DataError(
        'DataMalformed',
        concat(
          safe`Row ${row} of ${this.#options.file} has a label that is not valid UTF-8. Save the file as UTF-8, or set `,
          'data.dialect.encoding to its encoding, such as windows-1252.',
        ),
      );
    }
    if (hasControlCharacter(text)) {
      throw new DataError(
        'DataMalformed',
        safe`Row ${row} of ${this.#options.file} has the label "${fromData(escapeInvisible(text.slice(0, 40)))}" with a control character. Remove this character.`,
      );
    }
    const plain = plainLabel(text, this.#options.decimal);
    if (plain !== text) {
      const same = this.#ids.get(plain) ?? this.#register(plain, row);
      this.#aliases.set(Buffer.from(text).toString(), same);
      return same;
    }
    // Copied, because a part of a long line would keep the whole line in memory.
    const id = this.#ids.size;
    const copy = Buffer.from(text).toString();
    this.#ids.set(copy, id);
    this.#distinct.add(Number.isNaN(numberIn(copy)) ? copy : numberIn(copy));
    this.#rows.push(row);
    if (this.#known === undefined) {
      if (this.#distinct.size > (this.#options.classes ?? MAX_CLASSES)) throw this.#tooMany(text, row);
    } else if (this.#known(text) === undefined) {
      if (this.#known(OTHER_CLASS) === undefined || this.#others.size === MAX_CLASSES) throw this.#unknown(text, id);
      this.#others.set(id, new Holders());
    }
    return id;
  }

  #unknown(text: string, id: number): DataError {
    const { file, names = [] } = this.#options;
    return new DataError(
      'LabelOutOfRange',
      concat(
        safe`Row ${this.#rows[id]} of ${file} has class "${fromData(text.slice(0, 100))}", but the classes of the model's data `,
        safe`are ${fromData(preview(names))}. Fix the row, or add the class to the model's data or data.schema.${this.#mapAdvice(text, names)}`,
      ),
    );
  }

  #mapAdvice(text: string, names: readonly string[]): SafeText {
    const { ownColumn } = this.#options;
    return ownColumn ? safe` ${mapAdvice(ownColumn, [text], names)}` : safe``;
  }

  #checked(value: number, id: number, classes: number): number {
    if (isClassNumber(value, classes)) return value;
    const where = safe`Row ${this.#rows[id]} of ${this.#options.file}`;
    throw new DataError(
      'LabelOutOfRange',
      Number.isNaN(value)
        ? concat(
            safe`${where} has class "${fromData([...this.#ids.keys()][id]?.slice(0, 100))}", but the labels of the `,
            safe`model's data are numbers from 0 to ${classes - 1}. Use these numbers.${this.#mapAdvice([...this.#ids.keys()][id] ?? '', classNames(undefined, classes))}`,
          )
        : concat(
            safe`${where} has label ${fromData(value)}, but with data.classes ${classes}, labels must be whole numbers `,
            safe`from 0 to ${classes - 1}. Fix the row or data.classes.`,
          ),
    );
  }

  /** Classes in alphabetical order, or in numerical order if all labels are numbers. */
  #named(texts: readonly string[], numbers: readonly number[], classes: number): Classes {
    const areNumbers = !numbers.some(Number.isNaN);
    const hasNumbers = numbers.some((value) => !Number.isNaN(value));
    const sorted = areNumbers ? [...new Set(numbers)].sort((a, b) => a - b).map(String) : texts.toSorted();
    const isCounted = this.#options.classes === undefined;
    if (sorted.length === 1 && (areNumbers ? isCounted : this.#options.isNamed !== true))
      throw this.#onlyOne(texts[0] ?? '');
    if (hasNumbers && !(sorted.length === classes && (!areNumbers || this.#areLabels(numbers, classes)))) {
      throw this.#outOfRange(texts, numbers, classes);
    }
    const few =
      sorted.length < classes && !isCounted
        ? [safe`The labels have only ${sorted.length} classes, but data.classes is ${classes}.`]
        : [];
    const several = severalLabelsIn(texts);
    const order = new Map(sorted.map((name, i) => [name, i]));
    return {
      classes,
      names: sorted,
      relabelled: texts.map((text, i) => order.get(areNumbers ? String(numbers[i]) : text) ?? 0),
      notes: [
        ...(several ? [safe`${several}, and each combination is a class of its own. ${SEVERAL_LABELS_ADVICE}`] : []),
        numberingNote(sorted),
        ...few,
        ...caseNotes(safe`Classes`, sorted),
      ],
    };
  }

  /** Whether numbers are labels, not measurements: they are consecutive, or the spec says so, or they occur often. */
  #areLabels(numbers: readonly number[], classes: number): boolean {
    if (!numbers.every(Number.isInteger)) return false;
    const isRun = largest(numbers) - smallest(numbers) === classes - 1;
    const isSigned = classes === 2 && numbers.includes(-1) && numbers.includes(1);
    return isRun || isSigned || this.#options.isNamed === true || this.#count >= ROWS_PER_CLASS * classes;
  }

  #onlyOne(text: string): DataError {
    return new DataError(
      'LabelOutOfRange',
      concat(
        safe`All rows of ${this.#options.file} have the label "${fromData(text.slice(0, 100))}", so there is nothing to learn. If another column has the `,
        'labels, set data.label to its name, its number or first.',
      ),
    );
  }

  #quantity(texts: readonly string[]): DataError {
    const { file, decimal = 'point' } = this.#options;
    const { size } = this.#distinct;
    const areWhole = texts.every((text) => Number.isInteger(quantityOf(text, decimal)));
    const asClasses = areWhole && size <= MAX_CLASSES ? safe`If they are classes, set data.classes to ${size}. ` : '';
    return new DataError(
      'LabelOutOfRange',
      concat(
        safe`The labels of ${file} look like a quantity: ${this.#count} rows have ${size} different numbers, such as `,
        safe`${fromData(texts.slice(0, 3).join(', ').slice(0, 60))}. To predict it, set task to regression. ${asClasses}If another column has the labels, set data.label.`,
      ),
    );
  }

  #outOfRange(texts: readonly string[], numbers: readonly number[], classes: number): DataError {
    const areNumbers = !numbers.some(Number.isNaN);
    if (areNumbers && this.#options.classes === undefined) return this.#quantity(texts);
    const wrong = numbers.findIndex((value) => !isClassNumber(value, classes));
    // Nearly all labels are out of range, so this is not a mistake in one row.
    const isQuantity =
      areNumbers && numbers.filter((value) => isClassNumber(value, classes)).length * 2 < numbers.length;
    return new DataError(
      'LabelOutOfRange',
      concat(
        safe`Row ${this.#rows[wrong]} of ${this.#options.file} has label ${fromData(texts[wrong]?.slice(0, 100))}, but with data.classes ${classes}, labels `,
        safe`must be whole numbers from 0 to ${classes - 1}, or ${classes} names. Fix the row or data.classes. If another column has the `,
        safe`labels, set data.label to its name, its number or first.${isQuantity ? ' If they are a quantity, set task to regression.' : ''}`,
      ),
    );
  }

  #tooMany(text: string, row: number): DataError {
    const { file, classes = MAX_CLASSES } = this.#options;
    const texts = [...this.#ids.keys()];
    const numbers = texts.map(numberIn);
    if (!numbers.some(Number.isNaN)) return this.#outOfRange(texts, numbers, classes);
    if (classes === MAX_CLASSES && this.#isQuantity(texts)) return this.#quantity(texts);
    const several = severalLabelsIn(texts);
    if (several !== undefined) {
      return new DataError(
        'LabelOutOfRange',
        safe`${several}, so ${file} has more than ${classes} classes. ${SEVERAL_LABELS_ADVICE}`,
      );
    }
    return new DataError(
      'LabelOutOfRange',
      concat(
        safe`Row ${row} of ${file} has class "${fromData(text.slice(0, 100))}", but data.classes is ${classes}, and the rows above already have `,
        safe`${classes} classes (${fromData(preview(texts.slice(0, -1)))}). Fix the row or data.classes. If another column has the labels, set data.label to its `,
        'name, its number or first.',
      ),
    );
  }
}

/** The number of classes if the spec does not set it. Labels that are numbers from 0 on may lack some classes. */
function countOf(numbers: readonly number[], distinct: number): number {
  const max = largest(numbers);
  const isFromZero = numbers.includes(0) && numbers.every((value) => Number.isInteger(value) && value >= 0);
  return Math.max(2, isFromZero && max < 2 * distinct ? max + 1 : distinct);
}

/** A label in plain characters. Whole numbers may have other digits, or a decimal comma: 1,0 is 1. */
function plainLabel(text: string, decimal: Decimal = 'point'): string {
  const plain = plainText(text);
  if (!/[^ -~]/.test(plain) && !(decimal === 'comma' && /^[+-]?\d+,0*$/.test(plain))) return plain;
  const value = numberOf(plain, decimal);
  return Number.isInteger(value) ? String(value) : plain;
}

const isClassNumber = (value: number, classes: number): boolean =>
  Number.isInteger(value) && value >= 0 && value < classes;

// Math.max(...numbers) overflows the stack if labels have very many spellings.
const largest = (numbers: readonly number[]): number => numbers.reduce((a, b) => Math.max(a, b), -Infinity);
const smallest = (numbers: readonly number[]): number => numbers.reduce((a, b) => Math.min(a, b), Infinity);
const numberIn = (text: string): number => (text === '' ? Number.NaN : Number(text));
/** 1 and 1.0 are one label. */
const foldedLabel = (name: string): string => {
  const value = numberIn(name);
  return Number.isNaN(value) ? folded(name) : String(value);
};

/** Returns the class of a label, or undefined if it has none. */
type ClassLookup = (label: string) => number | undefined;

/** Finds labels, as the cells of a table spell them, among the names of its classes. */
export function classLookup(names: readonly string[], decimal: Decimal): ClassLookup {
  const classOf = knownBy(names, false);
  return (label) => classOf(plainLabel(label, decimal));
}

function knownBy(names: readonly string[], mayBeNumbers: boolean): ClassLookup {
  const known = new Map<string, number>();
  if (mayBeNumbers && names.every((name) => Number.isNaN(numberIn(name)))) {
    for (const label of names.keys()) known.set(String(label), label);
  }
  const twice = new Set<string>();
  names.forEach((name, i) => {
    const key = foldedLabel(name);
    if (known.has(key)) twice.add(key);
    known.set(key, i);
  });
  for (const key of twice) known.delete(key);
  // An exact match is preferred to one in another letter case.
  for (const [i, name] of names.entries()) known.set(name, i);
  return (label) => known.get(label) ?? known.get(foldedLabel(label));
}
