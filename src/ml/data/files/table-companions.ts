/** Finds the files in an archive that belong to a table whose labels and names are in separate files, as in UCI's human activity data. Pure. */
import { defined } from '../../../lib/base/index.ts';

/** Paths of the files that together are one table. */
export interface SplitTable {
  readonly records: string;
  /** One label for each record. */
  readonly labels: string;
  /** Names of the columns, one per line, possibly after their numbers. */
  readonly columns?: string;
  /** Names of the classes, each after its label. */
  readonly classes?: string;
}

const RECORDS = /^x[-_ ]?train(?=\.)/i;
const COLUMNS = /^(features?|feature[-_ ]names|columns?|column[-_ ]names)\.(txt|csv|dat)$/i;
const CLASSES = /^(activity[-_ ]labels|class[-_ ](labels|names)|classes|label[-_ ]names)\.(txt|csv|dat)$/i;

/** The training table whose records are in `X_train` and whose labels are in `y_train`; undefined if there is none, or several. */
export function splitTableIn(paths: readonly string[]): SplitTable | undefined {
  const inLowerCase = (folder: string, name: string): string => `${folder}/${name.toLowerCase()}`;
  // Reversed, so that the first of several spellings is found.
  const byName = new Map(paths.toReversed().map((path) => [inLowerCase(...splitPath(path)), path]));
  const found = paths.flatMap((records) => {
    const [folder, name] = splitPath(records);
    if (!RECORDS.test(name)) return [];
    const labels = byName.get(inLowerCase(folder, name.replace(/^x/i, 'y')));
    return labels === undefined ? [] : [{ records, labels, folder }];
  });
  const [first, second] = found;
  if (first === undefined || second !== undefined) return undefined;
  const { folder, ...split } = first;
  const columns = nearest(paths, folder, COLUMNS);
  const classes = nearest(paths, folder, CLASSES);
  return defined({ ...split, columns, classes });
}

/** A file in a folder, or else in its parent. */
function nearest(paths: readonly string[], folder: string, name: RegExp): string | undefined {
  const [parent] = splitPath(folder);
  return [folder, parent]
    .map((place) => paths.find((path) => splitPath(path)[0] === place && name.test(splitPath(path)[1])))
    .find((path) => path !== undefined);
}

/** Folder and name of a path. */
function splitPath(path: string): readonly [string, string] {
  const end = path.lastIndexOf('/');
  return [path.slice(0, Math.max(0, end)), path.slice(end + 1)];
}

/** Names in a file of columns: `1 tBodyAcc-mean()-X` or only the name. */
export function columnNamesIn(lines: readonly string[]): readonly string[] {
  const isNumbered = lines.every((line, i) => Number.parseInt(line, 10) === i + 1);
  return isNumbered
    ? lines.map((line) => line.replace(/^\s*\d+[\s,;.]*/, '').trim())
    : lines.map((line) => line.trim());
}

/** Names of classes by their labels, from lines such as `1 WALKING`. Empty if a line has another format. */
export function classNamesIn(lines: readonly string[]): ReadonlyMap<string, string> {
  const pairs = lines.map((line) => /^([^\s,;]+)[\s,;]+([^\s,;].*)$/.exec(line.trim()));
  return new Map(pairs.every((pair) => pair !== null) ? pairs.map(([, label = '', name = '']) => [label, name]) : []);
}
