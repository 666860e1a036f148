/** Answers a call with the function predict of own code. */
import { z } from 'zod';
import { errorMessage, isRecord } from '../../../lib/base/index.ts';
import { BadInputError, MAX_INSTANCES } from '../../data/index.ts';
import { signatureOf, versionedAnswer } from '../answers.ts';
import type { Answer, Call, CodeServable } from '../types.ts';
import {
  badTensor,
  decodeTensors,
  encodedTensors,
  encodeTensors,
  fitsShape,
  isFile,
  nested,
  rowsOf,
  type Tensor,
  tensorOfLists,
  valuesOf,
} from './tensors.ts';

/** The name of an input that has none. */
const INPUT = 'inputs';
const MAX_INPUTS = 4096;
const FORMS = 'The body must be {"instances": [...]} or {"inputs": ...}';

const requestSchema = z.object({
  instances: z.custom<readonly unknown[]>(Array.isArray, 'instances must be a list').optional(),
  inputs: z.unknown().optional(),
  /** From the Open Inference Protocol, through another validator. */
  tensors: encodedTensors.optional(),
});

/** @throws BadInputError, and what `predict` throws */
export async function codeAnswer(
  { version, compute }: CodeServable,
  name: string,
  { verb, body, tensors: given, signal }: Call,
): Promise<Answer> {
  // Only the code knows what it takes and gives.
  if (verb === 'metadata')
    return versionedAnswer(version, { ...signatureOf(name, version, { inputs: {} }), code: true });
  if (given !== undefined) {
    checkNames(given.map((one) => one.name));
    const tensors = await compute({ tensors: checked(given), isTyped: true }, signal);
    return { ...versionedAnswer(version, {}), tensors };
  }
  const { instances, inputs, tensors: typed } = requestIn(body);
  const tensors = typed ? decodeTensors(typed) : instances ? ofInstances(instances) : ofInputs(inputs);
  const outputs = await compute({ tensors: checked(tensors), isTyped: typed !== undefined }, signal);
  if (typed) return versionedAnswer(version, { tensors: encodeTensors(outputs) });
  const lists = outputs.map((one) => [one.name, nested(valuesOf(one), one.shape)] as const);
  const [[, first = []] = [], second] = lists;
  if (second === undefined) return versionedAnswer(version, { [instances ? 'predictions' : 'outputs']: first });
  if (instances === undefined) return versionedAnswer(version, { outputs: Object.fromEntries(lists) });
  const predictions = first.map((_, row) => Object.fromEntries(lists.map(([output, rows]) => [output, rows[row]])));
  return versionedAnswer(version, { predictions });
}

function requestIn(body: string): z.output<typeof requestSchema> {
  try {
    return requestSchema.parse(JSON.parse(body.replace(/^\uFEFF/, '')));
  } catch (error) {
    const why =
      error instanceof z.ZodError ? error.issues[0]?.message : `it is not valid JSON (${errorMessage(error)})`;
    throw new BadInputError(`${FORMS}: ${why}.`);
  }
}

const isNamed = (value: unknown): value is Readonly<Record<string, unknown>> => isRecord(value) && !isFile(value);

function namesIn(named: object): readonly string[] {
  const names = Object.keys(named);
  checkNames(names);
  return names;
}

function checkNames(names: readonly string[]): void {
  if (names.length > MAX_INPUTS) throw new BadInputError(`A request may have ${MAX_INPUTS} inputs.`);
  if (names.some(({ length }) => length < 1 || length > 256))
    throw new BadInputError('The name of an input must have 1 to 256 characters.');
}

function ofInstances(instances: readonly unknown[]): readonly Tensor[] {
  const [first] = instances;
  if (!isNamed(first)) return [tensorOfLists(INPUT, instances)];
  const names = namesIn(first);
  const rows = instances.map((row, at) => {
    if (isNamed(row) && Object.keys(row).length === names.length && names.every((name) => Object.hasOwn(row, name)))
      return row;
    throw new BadInputError(`Instance ${at} has other names than instance 0. Send null for a missing number.`);
  });
  return names.map((name) =>
    tensorOfLists(
      name,
      rows.map((row) => row[name]),
    ),
  );
}

function ofInputs(inputs: unknown): readonly Tensor[] {
  if (inputs === undefined) throw new BadInputError(`${FORMS}.`);
  const named = isNamed(inputs) ? inputs : { [INPUT]: inputs };
  return namesIn(named).map((name) => tensorOfLists(name, Array.isArray(named[name]) ? named[name] : [named[name]]));
}

function checked(tensors: readonly Tensor[]): readonly Tensor[] {
  const rows = tensors[0] === undefined ? 0 : rowsOf(tensors[0]);
  if (rows < 1 || rows > MAX_INSTANCES) throw new BadInputError(`${FORMS} with 1 to ${MAX_INSTANCES} rows.`);
  const sorted = tensors.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  for (const [at, one] of sorted.entries()) {
    if (rowsOf(one) !== rows) throw badTensor(one, `has ${rowsOf(one)} rows, but another one has ${rows}`);
    if (one.bytes.length === 0) throw badTensor(one, 'is empty');
    if (!fitsShape(one))
      throw badTensor(one, `has ${one.bytes.length} bytes, which do not fit ${one.datatype} [${one.shape}]`);
    if (one.name === sorted[at - 1]?.name) throw badTensor(one, 'is given twice');
  }
  return sorted;
}
