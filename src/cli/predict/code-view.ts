/** Shows the outputs of a Model's own code as they are, since their meaning is not known. Pure. */
import { failed } from '../../client/errors.ts';
import { measure } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Answer, CodeValue } from '../../client/predict/instances.ts';
import type { Cell } from '../../ml/data/index.ts';
import { layoutOf, rowFields, rowsOf } from '../render/answer.ts';
import { csvNumber, csvText } from '../render/csv.ts';
import { builtInView, type View } from './view.ts';

/** The place in the file, the kept cells, and the outputs. Undefined: the row has no such output. */
type Row = readonly (Cell | undefined)[];

/** Joins the keys that lead to a value. Unlike `_`, it is not in names, so that `a_0` and the first item of `a` stay apart. */
const STEP = '\0';

function addValues(value: CodeValue, path: string, into: Map<string, Cell>): void {
  if (typeof value !== 'object' || value === null) into.set(path, value);
  else for (const [key, item] of Object.entries(value)) addValues(item, `${path}${STEP}${key}`, into);
}

/** For each row, its single values by their paths. */
const valuesOf = ({ outputs = [], predictions }: Answer): readonly ReadonlyMap<string, Cell>[] =>
  outputs.map((output, at) => {
    const values = new Map<string, Cell>();
    if (predictions[at] === null) return values;
    const isNamed = typeof output === 'object' && output !== null && !Array.isArray(output);
    for (const [name, value] of Object.entries(isNamed ? output : { output })) addValues(value, name, values);
    return values;
  });

/** Gives the names that `others` has too a prefix, as often as it takes. */
function apartFrom(others: readonly string[], names: readonly string[], prefix: string): readonly string[] {
  const reserved = new Set(others.map((name) => name.toLowerCase()));
  const taken = new Set([...reserved, ...names.map((name) => name.toLowerCase())]);
  return names.map((name) => {
    let free = name;
    if (reserved.has(name.toLowerCase())) while (taken.has(free.toLowerCase())) free = prefix + free;
    return free;
  });
}

function textCell(cell: Cell | undefined): string {
  if (typeof cell === 'number' && !Number.isInteger(cell)) return measure(cell);
  return cell === undefined ? '-' : printable(String(cell ?? Number.NaN));
}

/** Whole numbers can be ids, and float64 has more digits, so only fractions in float32 are rounded. */
function csvCell(cell: Cell | undefined): string {
  if (typeof cell !== 'number') return csvText(String(cell ?? ''));
  return Math.fround(cell) === cell && !Number.isInteger(cell) ? csvNumber(cell) : String(cell);
}

/** @param first has a column for each value that one of its rows has */
export function codeView(first: Answer): View<Row> {
  const layout = layoutOf(first);
  const paths = new Set<string>();
  for (const values of valuesOf(first)) for (const path of values.keys()) paths.add(path);
  const place = layout.hasFiles ? 'file' : 'row';
  const outputs = apartFrom(
    [place],
    [...paths].map((path) => path.replaceAll(STEP, '_')),
    'output_',
  );
  const names = [place, ...apartFrom([place, ...outputs], layout.kept, 'input_'), ...outputs];
  /** @throws CommandError */
  const rows = (part: Answer): readonly Row[] => {
    const all = valuesOf(part);
    return rowsOf(part, layout).map(({ row, file, kept }, at) => {
      const values = all[at] ?? new Map<string, Cell>();
      const further = [...values.keys()].find((path) => !paths.has(path));
      if (further !== undefined)
        throw failed(
          printable(
            `The output for ${file || `row ${row}`} has ${further.replaceAll(STEP, '_')}, for which the printed rows have no column.`,
          ),
          'For outputs that differ in length, use -o json.',
        );
      return [layout.hasFiles ? printable(file) : row, ...kept, ...[...paths].map((path) => values.get(path))];
    });
  };
  return {
    ...builtInView(layout),
    columns: names.map((name, at) => ({ head: printable(name).toUpperCase(), cell: (row) => textCell(row[at]) })),
    rows,
    csv: (part) => [names, ...rows(part)].map((cells) => cells.map(csvCell).join(',')),
    rowFields: (part) => ({ ...rowFields(part, layout), predictions: part.outputs ?? [] }),
  };
}
