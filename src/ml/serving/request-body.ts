import { z } from 'zod';
import { errorMessage, isRecord } from '../../lib/base/index.ts';
import {
  BadInputError,
  type Instance,
  MAX_INSTANCES,
  MappedRows,
  RowMapping,
  type TableSchema,
  type UnusedColumnsSpec,
  withoutUnused,
} from '../data/index.ts';
import { flattened } from './tensors.ts';
import type { Call } from './types.ts';

const ROW = '[number, ...]';
const MAX_CELL_LENGTH = 10_000;

const Request = z.object({
  signature_name: z.string().max(128).optional(),
  instances: z.unknown().optional(),
  inputs: z.unknown().optional(),
  allow_unknown: z.unknown().optional(),
  mapping: z.unknown().optional(),
});
const Batch = z.array(z.unknown()).min(1).max(MAX_INSTANCES);
/** JSON such as 1e999 is read as Infinity. The model refuses it, with a message that names the instance and the column. */
const number = z.custom<number>((value) => typeof value === 'number', 'Invalid input: expected number');
const Numbers = z.array(number);
/** For tables with more than numbers: values in their order, or by the names of columns. */
function valuesWith(text: z.ZodString) {
  const cell = z.union([number, text, z.boolean(), z.null()]);
  return z.union([z.array(cell), z.record(z.string().max(10_000), cell)]);
}
const Values = valuesWith(z.string().max(MAX_CELL_LENGTH));
/** Free text is limited only by the size of the request. */
const ValuesWithText = valuesWith(z.string());

/** The content of a request for predictions. */
export interface PredictRequest<Row = Instance> {
  /** In the terms of the Model. */
  readonly instances: readonly Row[];
  /** The field of the response that has the predictions. */
  readonly resultField: 'predictions' | 'outputs';
  readonly allowsUnknown: boolean;
  /** Present if a mapping was applied. */
  readonly mapped: MappedRows | undefined;
}

export interface RequestOptions extends Pick<Call, 'readsCells'> {
  readonly schema?: TableSchema | undefined;
}

/**
 * Reads TensorFlow Serving's row format, `{"instances": [...]}`, or its columnar format, `{"inputs": ...}`.
 * @throws BadInputError
 */
export function instancesIn(
  body: string,
  options: RequestOptions & { readonly shape?: readonly number[] | undefined },
  data?: UnusedColumnsSpec,
): PredictRequest {
  const { shape, schema } = options;
  const columns = schema?.columns ?? [];
  const request = batchIn(body, options, ROW, (instance, i) =>
    flattened(typeof instance === 'object' && instance !== null ? instance : [instance], i, shape),
  );
  const values = columns.some(({ kind }) => kind === 'text') ? ValuesWithText : Values;
  const used = withoutUnused(data, schema);
  return {
    ...request,
    instances: request.instances.map((row, i) => {
      // The usual cases need no schema, which would take longer than the prediction.
      if (Array.isArray(row) && row.every((value) => typeof value === 'number')) return row;
      if (columns.length === 0) return checked<Instance>(Numbers, row, `instance ${i}`, ROW);
      const cells = used(row);
      return hasShortCells(cells) ? cells : checked<Instance>(values, cells, `instance ${i}`, ROW);
    }),
  };
}

const hasShortCells = (row: unknown): row is Instance =>
  typeof row === 'object' &&
  row !== null &&
  Object.values(row).every((cell) =>
    typeof cell === 'string' ? cell.length <= MAX_CELL_LENGTH : typeof cell !== 'object' || cell === null,
  );

/**
 * The instances of a request in either format, mapped but not checked yet.
 * @param example of an instance, for messages
 * @param rowOf makes a row of an instance, before the mapping
 * @throws BadInputError
 */
export function batchIn(
  body: string,
  { schema = { columns: [] }, readsCells = true }: RequestOptions,
  example: string,
  rowOf: (instance: unknown, i: number) => unknown = (instance) => instance,
): PredictRequest<unknown> {
  const fields = checked(Request, parseJson(body, example), 'the body', example);
  const { instances, inputs } = fields;
  const { allow_unknown: allowsUnknown = false, mapping } = readsCells ? fields : {};
  if (typeof allowsUnknown !== 'boolean') throw new BadInputError('"allow_unknown" must be true or false.');
  const rules = mapping === undefined ? undefined : rulesIn(mapping);
  const isColumn = (name: string): boolean =>
    schema.columns.some((column) => column.name === name) || rules?.columns?.some(({ from }) => from === name) === true;
  const isColumnar = instances === undefined && inputs !== undefined;
  const batch = isColumnar
    ? checked(Batch, rowsOf(inputs, isColumn), 'inputs', example)
    : checked(Batch, instances, 'instances', example);
  const mapped = rules && new MappedRows(rules, schema);
  return {
    resultField: isColumnar ? 'outputs' : 'predictions',
    instances: batch.map(mapped === undefined ? rowOf : (instance, i) => mapped.of(rowOf(instance, i), i)),
    allowsUnknown,
    mapped,
  };
}

function rulesIn(mapping: unknown): RowMapping {
  const { data, error } = RowMapping.safeParse(mapping);
  if (data !== undefined) return data;
  throw new BadInputError(
    `"mapping" must be as the metadata give it: ${error.issues[0]?.message.slice(0, 200)}. For the names and units of the Model, add ?mapping=none to the address.`,
  );
}

/** Converts `inputs` to instances. It is one tensor, with or without a name, or a list of values for each column. */
function rowsOf(inputs: unknown, isColumn: (name: string) => boolean): readonly unknown[] {
  if (!isRecord(inputs) || (typeof inputs.b64 === 'string' && !isColumn('b64'))) return listOf(inputs);
  const columns = Object.entries(inputs).map(([name, values]) => ({ name, values: listOf(values) }));
  const [first] = columns;
  if (first === undefined) return [];
  if (columns.length === 1 && !isColumn(first.name)) return first.values;
  const other = columns.find(({ values }) => values.length !== first.values.length);
  if (other !== undefined) {
    const [one, two] = [first, other].map(({ name, values }) => `"${name.slice(0, 80)}" has ${values.length}`);
    throw new BadInputError(`All inputs must have the same number of values, but ${one} and ${two}.`);
  }
  // One more than is allowed is enough to refuse them.
  return first.values
    .slice(0, MAX_INSTANCES + 1)
    .map((_, row) => Object.fromEntries(columns.map(({ name, values }) => [name, unwrapped(values[row])])));
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);

/** Keras gives a column the shape (batch, 1). */
const unwrapped = (value: unknown): unknown => (Array.isArray(value) && value.length === 1 ? value[0] : value);

function parseJson(body: string, example: string): unknown {
  try {
    return JSON.parse(body.startsWith('\uFEFF') ? body.slice(1) : body);
  } catch (error) {
    throw malformed(`it is not valid JSON (${errorMessage(error)})`, example);
  }
}

function checked<T>(schema: z.ZodType<T>, value: unknown, what: string, example: string): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const where =
    issue === undefined || issue.path.length === 0 ? '' : ` at ${issue.path.map(String).join('.').slice(0, 80)}`;
  throw malformed(`${what}${where}: ${issue?.message}`, example);
}

const malformed = (why: string, example: string): BadInputError =>
  new BadInputError(
    `The body must be {"instances": [${example}, ...]} or {"inputs": ...} with 1 to ${MAX_INSTANCES} rows: ${why}.`,
  );
