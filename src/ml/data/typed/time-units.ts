/** Programs store the same duration in different units. A model keeps those of its table, and other files are converted. Pure. */
import { folded, listed } from '../names.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import { type TableSchema, TIME_UNITS, type TimeUnit, type TimeUnits } from '../schema.ts';
import { type CellTable, mapRecords } from '../text/cell-table.ts';
import { escapeInvisible } from '../text/control-characters.ts';

/** The units of time that `data.schema` gives. */
export const declaredTimeUnits = (schema: TableSchema | undefined): TimeUnits =>
  new Map(
    schema?.columns.flatMap(({ name = '', unit }) =>
      TIME_UNITS.filter((one) => one === unit).map((one) => [name, one] as const),
    ),
  );

/** A table with its durations in the wanted units. Columns for which either unit is unknown stay as they are. */
export function inTimeUnits(table: CellTable, wanted: TimeUnits | undefined): CellTable {
  const { timeUnits: stored, head, dialect } = table;
  if (!stored?.size || !wanted?.size) return table;
  const byName = new Map([...wanted].map(([name, unit]) => [folded(name), unit]));
  const timeUnits = new Map([...stored].map(([name, unit]) => [name, byName.get(folded(name)) ?? unit]));
  const digits = (unit: TimeUnit = 's'): number => 3 * TIME_UNITS.indexOf(unit);
  const exponents = head[0]?.cells.map((name) => digits(timeUnits.get(name)) - digits(stored.get(name))) ?? [];
  if (exponents.every((exponent) => exponent === 0)) return table;
  const converted = (cell: string, at: number): string => {
    if (cell === '' || !exponents[at]) return cell;
    const text = String(Number(`${cell.replace(',', '.')}e${exponents[at]}`));
    return dialect.decimal === 'point' ? text : text.replace('.', ',');
  };
  return mapRecords(
    table,
    (record) => (record.row === 0 ? record : { ...record, cells: record.cells.map(converted) }),
    {
      timeUnits,
    },
  );
}

export function timeUnitNotes({ timeUnits }: CellTable): readonly SafeText[] {
  const each = [...(timeUnits ?? [])].map(
    ([name, unit]) => safe`${notData(escapeInvisible(name.slice(0, 30)))} in ${unit}`,
  );
  return each.length === 0
    ? []
    : [safe`Times are read as numbers: ${listed(each)}. Training and predictions need the same unit.`];
}
