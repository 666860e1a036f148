import type { ModelData } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import { BadInputError } from './errors.ts';
import { expectedValue, featuresIn, widthOf, writeCell, writeFill, writeUnknown } from './features.ts';
import { folded } from './names.ts';
import { notData } from './safe-text.ts';
import type { SourceColumn, TableSchema } from './schema.ts';
import { isPlace } from './text/text-columns.ts';
import { isMissing } from './text/values.ts';
import { ignoring } from './typed/typed-table.ts';

/** Maximum number of records in one call of `predict`. */
export const MAX_INSTANCES = 4096;

/** One value of a record for `predict`. */
export type Cell = number | string | boolean | null;
/** A record for `predict`: a list of values in the order of the table's features, or an object with column names as keys. */
export type Instance = readonly Cell[] | Readonly<Record<string, Cell>>;

/** What `predict` expects of a record. */
export interface InstanceShape {
  /** Name of the model, for messages. */
  readonly model: string;
  /** Number of features in a record. */
  readonly columns: number;
  /** Number of tokens, if features are token ids. */
  readonly vocabulary: number | undefined;
  /** Columns of the model's table, if they have names or kinds. */
  readonly schema?: TableSchema | undefined;
}

/**
 * Converts the records of a `predict` call into rows of features. `readRows` has refused the unknown values that are not allowed.
 * @throws BadInputError that says which record is wrong and what is expected
 */
export function featuresOf(instances: readonly Instance[], shape: InstanceShape): Float32Array {
  const { columns } = shape;
  if (!Array.isArray(instances) || instances.length === 0) {
    throw new BadInputError('instances must be a list of at least one record: {"instances": [[...], ...]}.');
  }
  if (instances.length > MAX_INSTANCES) {
    throw new BadInputError(
      `${instances.length} instances are too many for one request: send at most ${MAX_INSTANCES}.`,
    );
  }
  const features = new Float32Array(instances.length * columns);
  const source = shape.schema?.columns ?? [];
  // Plain numbers need no schema.
  const isPlain = source.every(
    ({ kind, origin, fill, missingValues }) =>
      kind === 'number' && origin === undefined && fill === undefined && missingValues === undefined,
  );
  const areNumbers = isPlain || featuresIn(source) !== columns;
  // Requests have numbers without the sign of their unit.
  const bare = areNumbers ? [] : source.map((column) => (column.unit === undefined ? column : withoutUnit(column)));
  instances.forEach((instance: unknown, i) => {
    const into = features.subarray(i * columns, (i + 1) * columns);
    const values = isRecord(instance) ? valuesByName(instance, i, shape) : instance;
    if (areNumbers) writeNumbers(values, i, shape, into);
    else writeValues(values, i, shape, bare, into);
  });
  return features;
}

const withoutUnit = ({ unit: _, ...column }: SourceColumn): SourceColumn => column;

/** The message for an instance that overflows when it is scaled, or in a layer of the model. */
export const overflowMessage = (i: number, { model }: InstanceShape): string =>
  `Instance ${i} has values so large that model ${model} overflows float32. Send values in the range of its training data.`;

/** What a spec says about the columns that are not features. */
export type UnusedColumnsSpec = Pick<ModelData, 'ignore' | 'schema'>;

/**
 * Gives a function that removes from a record the columns that training leaves out, so that a row can be sent as it was in the file. A
 * version from before a change of the spec may still take such a column, and keeps it.
 */
export function withoutUnused(
  spec: UnusedColumnsSpec | undefined,
  schema: TableSchema | undefined,
): (instance: unknown) => unknown {
  const names = schema?.columns.flatMap(({ name }) => name ?? []) ?? [];
  const ignore = [...(spec?.ignore ?? []), ...(schema?.ignored ?? [])];
  // In these two cases the spec does not have their names.
  const isAnyOther = spec?.schema?.columns !== undefined || ignore.some(isPlace);
  if (names.length === 0 || (ignore.length === 0 && !isAnyOther)) return (instance) => instance;
  const [isTaken, isIgnored] = [ignoring(names), ignoring(ignore)];
  const stays = ([name]: [string, unknown]): boolean => isTaken(name) || !(isAnyOther || isIgnored(name));
  return (instance) => (isRecord(instance) ? Object.fromEntries(Object.entries(instance).filter(stays)) : instance);
}

/** The values of a record in the order of the table's features. The record may also have a label, which is ignored. */
export function valuesByName<Value>(
  instance: Readonly<Record<string, Value>>,
  i: number,
  { model, schema }: Pick<InstanceShape, 'model' | 'schema'>,
): Value[] {
  const columns = schema?.columns ?? [];
  const hasAllExactly = columns.every(({ name }) => name !== undefined && Object.hasOwn(instance, name));
  if (columns.length > 0 && hasAllExactly && Object.keys(instance).length === columns.length)
    return columns.map(({ name = '' }) => instance[name] as Value);
  const names = schema?.columns.flatMap(({ name }) => name ?? []) ?? [];
  if (names.length === 0) {
    throw new BadInputError(
      `Instance ${i} is an object, but the columns of model ${model} have no names: send a list of numbers.`,
    );
  }
  const given = new Map(Object.entries(instance).map(([name, value]) => [folded(name), { name, value }]));
  const values = names.map((name) => {
    const exact = Object.hasOwn(instance, name);
    const found = exact ? { value: instance[name] as Value } : given.get(folded(name));
    if (found === undefined)
      throw new BadInputError(`Instance ${i} has no value for "${name}"; model ${model} takes ${preview(names)}.`);
    given.delete(folded(name));
    return found.value;
  });
  if (schema?.label !== undefined) given.delete(folded(schema.label));
  const [unknown] = [...given.values()].filter(({ name }) => !names.includes(name));
  if (unknown === undefined) return values;
  throw new BadInputError(
    `Instance ${i} has a value for "${unknown.name}", which is not a column of model ${model}: it takes ${preview(names)}.`,
  );
}

const preview = (names: readonly string[]): string => names.slice(0, 8).join(', ') + (names.length > 8 ? ', ...' : '');

function writeNumbers(instance: unknown, i: number, shape: InstanceShape, into: Float32Array): void {
  const { model, columns, vocabulary } = shape;
  if (!Array.isArray(instance) || instance.length !== columns) {
    const found = Array.isArray(instance) ? `${instance.length} numbers` : typeof instance;
    throw new BadInputError(`Instance ${i} has ${found}; model ${model} takes ${columns} numbers.`);
  }
  instance.forEach((value: unknown, c) => {
    if (typeof value !== 'number' || !Number.isFinite(Math.fround(value))) {
      throw new BadInputError(
        `Instance ${i} has a value at position ${c} that is not a finite number in the range of float32 (±3.4e38).`,
      );
    }
    if (vocabulary !== undefined && !isToken(value, vocabulary)) {
      throw new BadInputError(
        `Instance ${i} has ${value} at position ${c}; model ${model} takes token ids, whole numbers from 0 to ${vocabulary - 1}.`,
      );
    }
    into[c] = value;
  });
}

/** For tables whose columns are not all plain numbers. */
function writeValues(
  instance: unknown,
  i: number,
  { model }: InstanceShape,
  columns: readonly SourceColumn[],
  into: Float32Array,
): void {
  if (!Array.isArray(instance) || instance.length !== columns.length) {
    const found = Array.isArray(instance) ? `${instance.length} values` : typeof instance;
    throw new BadInputError(`Instance ${i} has ${found}; model ${model} takes ${columns.length} values.`);
  }
  let at = 0;
  columns.forEach((column, c) => {
    const value: unknown = instance[c];
    const cell = value === null ? '' : String(value).trim();
    // Numbers must not be sent as strings, except for an empty string, which is a missing value.
    const hasValidType = typeof value !== 'object' && (typeof value === 'number' || column.kind !== 'number');
    const problem = hasValidType || isMissing(cell) ? writeCell(cell, column, 'point', into, at) : 'invalid';
    if (problem === 'invalid' && column.kind === 'category' && hasValidType) writeUnknown(column, into, at);
    else if (problem !== undefined && !writeFill(problem, column, into, at)) {
      const where = column.name === undefined ? `at position ${c}` : `for "${column.name}"`;
      if (typeof value === 'number' && !Number.isFinite(Math.fround(value))) {
        throw new BadInputError(
          `Instance ${i} has ${value} ${where}, which is outside the range of float32 (±3.4e38).`,
        );
      }
      const shown = value === undefined ? 'no value' : JSON.stringify(value)?.slice(0, 60);
      throw new BadInputError(`Instance ${i} has ${shown} ${where}, which must be ${expectedValue(column, notData)}.`);
    }
    at += widthOf(column);
  });
}

/** Whether the embedding has this token id. The backends do not check it. */
export const isToken = (value: number, vocabulary: number): boolean =>
  Number.isInteger(value) && value >= 0 && value < vocabulary;
