import { writeFile } from 'node:fs/promises';

/** A measured figure as written to the JSON file, with the result of the program it is compared with, if any. */
export interface Figure<Name extends string> {
  readonly name: Name;
  readonly value: number;
  readonly unit: string;
  readonly peer?: string;
  readonly peerValue?: number;
  /** value / peerValue, or the figure itself if it is a ratio. */
  readonly ratio?: number;
}

/** A figure with additional information for readers. */
export interface Row<Name extends string> extends Figure<Name> {
  /** Free text: percentiles, number of rounds, what was counted. */
  readonly detail: string;
}

/** The goal for a figure; empty if there is none. `below` is exclusive, `least` and `most` are inclusive. */
export interface Goal {
  readonly least?: number;
  readonly below?: number;
  readonly most?: number;
}

/** Creates a row, with the result of the other program if given. */
export function row<Name extends string>(
  name: Name,
  value: number,
  unit: string,
  detail: string,
  peer?: { readonly name: string; readonly value: number },
): Row<Name> {
  const beside = peer && { peer: peer.name, peerValue: round(peer.value), ratio: round(value / peer.value) };
  return { name, value: round(value), unit, ...beside, detail };
}

/** Whether a value reaches its goal, undefined if there is no goal. */
function isReached(value: number, { least, below, most }: Goal = {}): boolean | undefined {
  if (least !== undefined) return value >= least;
  if (below !== undefined) return value < below;
  return most === undefined ? undefined : value <= most;
}

/** The `q` quantile of the values (nearest rank). */
export function quantile(values: readonly number[], q: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)] ?? Number.NaN;
}

export const median = (values: readonly number[]): number => quantile(values, 0.5);

/** `p50 3.1, p95 7.0, p99 9.2` */
export const spread = (values: readonly number[], digits = 1): string =>
  [50, 95, 99].map((p) => `p${p} ${quantile(values, p / 100).toFixed(digits)}`).join(', ');

/** A number with three significant digits. */
export const round = (value: number): number => Number(value.toPrecision(3));

/** Columns of a table by title, from left to right. */
export type Columns<R> = Readonly<Record<string, (row: R) => string>>;

/** The first columns of all benchmarks. */
export const measured = {
  figure: ({ name }) => name,
  measured: ({ value, unit }) => `${value} ${unit}`,
} as const satisfies Columns<Figure<string>>;

/** The columns for the goal and whether it was reached. @param of returns the number that the goal is for */
export const judged = <Name extends string>(
  goals: Readonly<Record<Name, Goal>>,
  of: (row: Row<Name>) => number = ({ value }) => value,
): Columns<Row<Name>> => ({
  goal: ({ name }) => formatGoal(goals[name]),
  reached: (row) => {
    const reached = isReached(of(row), goals[row.name]);
    return reached === undefined ? '' : reached ? 'yes' : 'NO';
  },
});

function formatGoal({ least, below, most }: Goal = {}): string {
  if (least !== undefined) return `>= ${least}`;
  if (below !== undefined) return `< ${below}`;
  return most === undefined ? '' : `<= ${most}`;
}

/** Formats rows as a Markdown table. */
export function table<R>(rows: readonly R[], columns: Columns<R>): string {
  const cells = rows.map((row) => Object.values(columns).map((cell) => cell(row)));
  return grid(Object.keys(columns), cells);
}

/** Formats any cells as a Markdown table. */
export function grid(head: readonly string[], cells: readonly (readonly string[])[]): string {
  const widths = head.map((title, at) => Math.max(title.length, ...cells.map((row) => row[at]?.length ?? 0)));
  const line = (row: readonly string[]): string =>
    `| ${row.map((cell, at) => (at === row.length - 1 ? cell : cell.padEnd(widths[at] ?? 0))).join(' | ')} |`;
  return [line(head), line(head.map((title) => '-'.repeat(title.length))), ...cells.map(line)].join('\n');
}

/** Writes figures as a JSON array, without `detail`. */
export async function writeFigures(file: string, rows: readonly Row<string>[]): Promise<void> {
  const figures = rows.map(({ detail: _, ...figure }): Figure<string> => figure);
  await writeFile(file, `${JSON.stringify(figures, null, 2)}\n`);
}
