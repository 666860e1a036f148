/** Collects the problems of a file, so that one refusal names all of them. Pure. */
import { DataError, type DataReason } from './errors.ts';
import { listed } from './names.ts';
import { concat, joined, notData, type SafeText, safe } from './safe-text.ts';

/** One kind of problem in one column, described by its first occurrence. */
export interface Problem {
  /** Default: DataMalformed. */
  readonly reason?: DataReason;
  /** What is wrong, where, and the fix. */
  readonly message: SafeText;
  /** A column that `data.ignore` must leave out. */
  readonly ignore?: SafeText;
  /** The value of `data.missing` that fixes it. */
  readonly missing?: 'drop' | 'drop or fill';
}

interface Group {
  readonly problem: Problem;
  /** The first rows that have it. */
  readonly rows: number[];
  count: number;
}

/** Kinds of problems that are kept, and how many of them the message of the error has. */
const MAX_GROUPS = 100;
const GROUPS_IN_MESSAGE = 10;
const SHOWN_ROWS = 4;
/** The search ends after this many faulty cells or rows, or this many cells below the first of them. */
export const MAX_OCCURRENCES = 100_000;
const MAX_CELLS = 20_000_000;

export class Problems {
  readonly #file: SafeText;
  readonly #groups = new Map<string, Group>();
  #occurrences = 0;
  #cells = 0;
  #isComplete = true;

  constructor(file: SafeText) {
    this.#file = file;
  }

  get isEmpty(): boolean {
    return this.#occurrences === 0;
  }

  /**
   * @param key the column and the kind of the problem
   * @param describe is called for the first occurrence only
   */
  add(key: string, row: number, describe: () => Problem): void {
    this.#occurrences++;
    const group = this.#groups.get(key);
    if (group !== undefined) {
      if (group.count++ < SHOWN_ROWS) group.rows.push(row);
    } else if (this.#groups.size < MAX_GROUPS) {
      this.#groups.set(key, { problem: describe(), rows: [row], count: 1 });
    } else {
      this.#isComplete = false;
    }
  }

  /** Adds a problem of a whole column or file. */
  addOne(problem: Problem): void {
    this.add(String(this.#occurrences), 0, () => problem);
  }

  /** Counts the cells of a row that was checked. @throws DataError if the search has gone on for long enough */
  checked(cells: number): void {
    if (this.#occurrences === 0) return;
    this.#cells += cells;
    if (this.#occurrences < MAX_OCCURRENCES && this.#cells < MAX_CELLS) return;
    this.#isComplete = false;
    throw this.#error();
  }

  /** @throws DataError if there are problems */
  check(): void {
    if (!this.isEmpty) throw this.#error();
  }

  /** The error to throw for one that ended the reading. It also has the problems that were found before. */
  endedBy(error: unknown): unknown {
    if (this.isEmpty || !(error instanceof DataError) || error instanceof Refusal) return error;
    this.addOne(error);
    return this.#error();
  }

  #error(): DataError {
    const groups = [...this.#groups.values()];
    const reason = groups[0]?.problem.reason ?? 'DataMalformed';
    const texts = groups.map((group) => this.#textOf(group));
    if (texts.length === 1) return new Refusal(reason, concat(...texts), []);
    // Validators report only the start of a long message, so it has the fields to set.
    const count = safe`${this.#isComplete ? '' : 'at least '}${groups.length}`;
    const summary = safe`${this.#file} has ${count} problems.${settingsFor(groups.map(({ problem }) => problem))}`;
    return new Refusal(reason, summary, texts);
  }

  #textOf({ problem, rows, count }: Group): SafeText {
    if (count === 1) return problem.message;
    const shown = safe`${notData(rows.join(', '))}${count > rows.length ? ', ...' : '.'}`;
    return safe`${problem.message} ${this.#isComplete ? '' : 'At least '}${count} rows have this problem: ${shown}`;
  }
}

/** A file was refused for the problems that were collected. */
export class Refusal extends DataError {
  /** The start of the message; all of it if there is only one problem. */
  readonly summary: SafeText;
  /** Each of several problems. The message has only the first ones. */
  readonly problems: readonly SafeText[];

  constructor(reason: DataReason, summary: SafeText, problems: readonly SafeText[]) {
    super(
      reason,
      joined([summary, ...problems.slice(0, GROUPS_IN_MESSAGE).map((text, i) => safe`(${i + 1}) ${text}`)], ' '),
    );
    this.summary = summary;
    this.problems = problems;
  }
}

function settingsFor(problems: readonly Problem[]): SafeText {
  const ignored = problems.flatMap(({ ignore }) => ignore ?? []);
  const missing = problems.flatMap((problem) => problem.missing ?? []);
  const settings = [
    ...(ignored.length === 0 ? [] : [safe`add ${listed(ignored)} to data.ignore`]),
    ...(missing.length === 0 ? [] : [safe`set data.missing to ${missing.includes('drop') ? 'drop' : 'drop or fill'}`]),
  ];
  if (settings.length === 0) return safe``;
  const fixed = ignored.length + missing.length;
  return safe` To fix ${fixed === problems.length ? 'them' : safe`${fixed} of them`}, ${joined(settings, ' and ')}.`;
}
