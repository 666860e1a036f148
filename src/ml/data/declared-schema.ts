/** Turns `data.schema` into the schema and scaling of a table. They depend on no file, so all validators get the same. Pure. */
import type { DataSchema, ModelData } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { DataError } from './errors.ts';
import { cellValue, expectedValue } from './features.ts';
import { plainText } from './names.ts';
import { notData, type SafeText, safe } from './safe-text.ts';
import type { SourceColumn, TableSchema } from './schema.ts';
import type { InputScaling } from './split.ts';
import { isPlace } from './text/text-columns.ts';

type Column = NonNullable<DataSchema['columns']>[number];
type Reading = Partial<Pick<ModelData, 'label' | 'missing' | 'missingValues' | 'dialect' | 'columnEncoding'>>;

/** An offset of more standard deviations than this is subtracted before numbers are rounded to float32. */
const MAX_OFFSET_DEVIATIONS = 100;

/** @throws DataError if a name occurs twice, or a fill value does not fit its column */
export function declaredSchema({ columns = [], classes }: DataSchema, reading: Reading): TableSchema {
  const { label = 'last' } = reading;
  const names = columns.map(({ name }) => name);
  if (names.includes(label) && !isPlace(label))
    throw invalid(safe`columns has "${notData(label)}", which is data.label. Remove it there.`);
  distinct(names, safe`columns`);
  return {
    columns: columns.map((column) => columnOf(column, reading)),
    ...(isPlace(label) ? {} : { label }),
    ...(label === 'first' ? { labelAt: 0 } : {}),
    ...(classes && { classes: distinct(classes, safe`classes`) }),
  };
}

/** The offset and factor of each feature. */
export function declaredScaling(columns: readonly Column[]): InputScaling {
  const each = (value: (column: Column) => string): readonly number[] =>
    columns.flatMap((column) => new Array<number>(column.categories?.length ?? 1).fill(Number(value(column))));
  return { offset: each(({ offset = '0' }) => offset), factor: each(({ factor = '1' }) => factor) };
}

function columnOf(declared: Column, { missing, missingValues, dialect, columnEncoding }: Reading): SourceColumn {
  const { name, categories, unit, fill, offset = '0', factor = '1' } = declared;
  const kind = declared.kind ?? (categories === undefined ? 'number' : 'category');
  if (unit !== undefined && kind !== 'number')
    throw invalid(safe`column "${notData(name)}" has a unit, but is a ${kind}. Remove the unit.`);
  const isFar = Math.abs(Number(offset) * Number(factor)) > MAX_OFFSET_DEVIATIONS;
  const column: SourceColumn = {
    name,
    kind,
    ...(categories && { categories: distinct(categories, safe`categories of "${notData(name)}"`) }),
    ...(categories && declared.open === true && { open: true }),
    ...defined({ unit, missingValues }),
    ...(kind === 'date' && dialect?.dates !== undefined ? { dates: dialect.dates } : {}),
    ...(isFar ? { origin: Number(offset) } : {}),
  };
  if (columnEncoding === 'extended') {
    const mean = { number: Number(offset), date: Number(offset), boolean: 0.5, category: undefined }[kind];
    return { ...column, fill: null, ...(missing === 'fill' && { empty: 'feature', ...defined({ mean }) }) };
  }
  return fill === undefined ? column : { ...column, fill: fillOf(fill, column) };
}

function fillOf(fill: string, { unit, ...column }: SourceColumn): number | string {
  if (column.categories?.includes(plainText(fill)) === true) return plainText(fill);
  const value = column.categories === undefined ? cellValue(fill, column, 'point') : Number.NaN;
  if (Number.isFinite(Math.fround(value))) return value;
  throw invalid(
    safe`column "${notData(column.name ?? '')}" has the fill value "${notData(fill)}", which must be ${expectedValue(column, notData)}. Correct it.`,
  );
}

/** The names in plain characters, as cells are compared with them. */
function distinct(names: readonly string[], what: SafeText): readonly string[] {
  const seen = new Set<string>();
  for (const name of names.map(plainText)) {
    if (seen.has(name)) throw invalid(safe`has "${notData(name)}" twice among the ${what}. Remove one.`);
    seen.add(name);
  }
  return [...seen];
}

const invalid = (what: SafeText): DataError => new DataError('DataMalformed', safe`data.schema ${what}`);
