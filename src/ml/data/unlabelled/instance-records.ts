/** The instances of a request in JSON as records. They are sent as they are, and the validator checks them. Pure. */
import { isRecord } from '../../../lib/base/index.ts';
import { isReplaced, widthOf, writeCell } from '../features.ts';
import type { Instance } from '../instances.ts';
import { folded } from '../names.ts';
import type { SafeText } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import { nameOfColumn } from '../text/column-names.ts';
import { GuessedCells } from './guessed-cells.ts';
import { keptColumns } from './kept-cells.ts';
import type { UnlabelledOptions, UnlabelledRecord } from './model-inputs.ts';

/** Notes say which cells the validator will fill. @throws DataError if a column to keep does not exist */
export function* instanceRecords(
  instances: readonly Instance[],
  file: SafeText,
  { schema, keep, onNote }: Pick<UnlabelledOptions, 'schema' | 'keep' | 'onNote'>,
): Generator<UnlabelledRecord> {
  const columns = schema?.columns ?? [];
  const modelNames = columns.map(({ name = '' }) => name);
  const [first = []] = instances;
  const names = isRecord(first) ? Object.keys(first) : modelNames;
  const width = Object.keys(first).length;
  const kept = keptColumns(keep, { file, names: names.some(Boolean) ? names : undefined, width });
  const buffer = new Float32Array(columns.reduce((most, column) => Math.max(most, widthOf(column)), 1));
  const guessed = new GuessedCells();
  const mayBeFilled = columns.some(({ fill }) => fill !== undefined);
  for (const [i, instance] of instances.entries()) {
    const row = i + 1;
    for (const [at, cell] of (mayBeFilled ? cellsOf(instance, modelNames) : []).entries()) {
      const source = columns[at];
      const kind = source && guessOf(cell.trim(), source, buffer);
      if (source && kind) guessed.add({ kind, column: nameOfColumn({ names: modelNames }, at), cell, row, source });
    }
    yield { row, instance, ...(keep && kept.of(cellsOf(instance, names))) };
  }
  for (const note of guessed.notes(instances.length)) onNote(note);
}

/** The values of an instance as text. Those of an object are found by name, as validators do it. */
function cellsOf(instance: Instance, names: readonly string[]): readonly string[] {
  if (!isRecord(instance)) return instance.map((value) => String(value ?? ''));
  const valueFor = (name: string): unknown =>
    Object.hasOwn(instance, name)
      ? instance[name]
      : Object.entries(instance).find(([key]) => folded(key) === folded(name))?.[1];
  return names.map((name) => String(valueFor(name) ?? ''));
}

/** Why a validator fills a cell; undefined if it takes or refuses it. */
function guessOf(cell: string, column: SourceColumn, buffer: Float32Array): 'missing' | 'unknown' | undefined {
  if (column.fill === undefined) return undefined;
  const problem = writeCell(cell, column, 'point', buffer, 0);
  if (problem === undefined || !isReplaced(problem, column)) return undefined;
  return problem === 'invalid' ? 'unknown' : problem;
}
