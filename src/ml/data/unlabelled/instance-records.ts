/** The instances of a request in JSON as records. They get the site's mapping, and the validator checks them. Pure. */
import { isRecord } from '../../../lib/base/index.ts';
import { takesMissing } from '../features.ts';
import type { Instance } from '../instances.ts';
import { MappedRows, type RowMapping } from '../mapping/mapped-rows.ts';
import { folded } from '../names.ts';

import { isEmptyCell } from '../read-rows.ts';
import type { SafeText } from '../safe-text.ts';

import { nameOfColumn } from '../text/column-names.ts';
import { GuessedCells } from './guessed-cells.ts';
import { keptColumns } from './kept-cells.ts';
import type { UnlabelledOptions, UnlabelledRecord } from './model-inputs.ts';

/** Notes say which cells the validator will fill. @throws DataError if a column to keep does not exist; BadInputError */
export function* instanceRecords(
  instances: readonly Instance[],
  file: SafeText,
  { schema, keep, onNote }: Pick<UnlabelledOptions, 'schema' | 'keep' | 'onNote'>,
  mapping?: RowMapping,
): Generator<UnlabelledRecord> {
  const columns = schema?.columns ?? [];
  const modelNames = columns.map(({ name = '' }) => name);
  const [first = []] = instances;
  const names = isRecord(first) ? Object.keys(first) : modelNames;
  const width = Object.keys(first).length;
  const kept = keptColumns(keep, { file, names: names.some(Boolean) ? names : undefined, width });
  const mapped = mapping && schema && new MappedRows(mapping, schema);
  const guessed = new GuessedCells();
  const mayBeFilled = columns.some(takesMissing);
  for (const [i, given] of instances.entries()) {
    const [row, instance] = [i + 1, (mapped?.of(given, i) ?? given) as Instance];
    for (const [at, cell] of (mayBeFilled ? cellsOf(instance, modelNames) : []).entries()) {
      const source = columns[at];
      if (source && takesMissing(source) && isEmptyCell(cell.trim(), source))
        guessed.add({
          kind: 'missing',
          column: nameOfColumn({ names: modelNames }, at),
          cell,
          row,
          source,
          isDropped: false,
        });
    }
    yield { row, instance, ...(keep && kept.of(cellsOf(given, names))) };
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
