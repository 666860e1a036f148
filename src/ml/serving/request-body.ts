import { z } from 'zod';
import { errorMessage, isRecord } from '../../lib/base/index.ts';
import { BadInputError, type Instance, MAX_INSTANCES, type UnusedColumnsSpec, withoutUnused } from '../data/index.ts';
import type { ModelDescription } from '../learning/index.ts';
import { flattened } from './tensors.ts';

const ROW = '[number, ...]';

const Request = z.object({
  signature_name: z.string().max(128).optional(),
  instances: z.unknown().optional(),
  inputs: z.unknown().optional(),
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
const Values = valuesWith(z.string().max(10_000));
/** Free text is limited only by the size of the request. */
const ValuesWithText = valuesWith(z.string());

/** The content of a request for predictions. */
export interface PredictRequest {
  readonly instances: readonly Instance[];
  /** The field of the response that has the predictions. */
  readonly resultField: 'predictions' | 'outputs';
}

/**
 * Reads TensorFlow Serving's row format, `{"instances": [...]}`, or its columnar format, `{"inputs": ...}`.
 * @throws BadInputError
 */
export function instancesIn(
  body: string,
  { shape, schema }: Pick<ModelDescription, 'shape' | 'schema'>,
  data?: UnusedColumnsSpec,
): PredictRequest {
  const columns = schema?.columns ?? [];
  const { batch, resultField } = batchIn(body, (name) => columns.some((column) => column.name === name), ROW);
  const values = columns.some(({ kind }) => kind === 'text') ? ValuesWithText : Values;
  const used = withoutUnused(data, schema);
  return {
    resultField,
    instances: batch.map((instance, i) => {
      const row = flattened(typeof instance === 'object' && instance !== null ? instance : [instance], i, shape);
      // The usual case needs no schema, which would take longer than the prediction.
      if (Array.isArray(row) && row.every((value) => typeof value === 'number')) return row;
      return checked<Instance>(columns.length > 0 ? values : Numbers, used(row), `instance ${i}`, ROW);
    }),
  };
}

/**
 * The instances of a request in either format, not checked yet.
 * @param example of an instance, for messages
 * @throws BadInputError
 */
export function batchIn(
  body: string,
  isColumn: (name: string) => boolean,
  example: string,
): Pick<PredictRequest, 'resultField'> & { readonly batch: readonly unknown[] } {
  const { instances, inputs } = checked(Request, parseJson(body, example), 'the body', example);
  return instances === undefined && inputs !== undefined
    ? { resultField: 'outputs', batch: checked(Batch, rowsOf(inputs, isColumn), 'inputs', example) }
    : { resultField: 'predictions', batch: checked(Batch, instances, 'instances', example) };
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
