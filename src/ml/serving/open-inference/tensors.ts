/** Reads the tensors of a request of the Open Inference Protocol, which come as JSON or as bytes. Pure. */
import { z } from 'zod';
import { BadInputError } from '../../data/index.ts';
import { badTensor, fitsShape, nested, packed, type Tensor, tensorHead, valuesOf } from '../code/tensors.ts';

const MAX_DIMENSIONS = 7;

export const inputSchema = z.object({
  name: z.string().max(10_000),
  shape: z.array(z.int().min(1)).min(1).max(MAX_DIMENSIONS),
  datatype: tensorHead.shape.datatype,
  parameters: z.object({ binary_data_size: z.int().min(0).optional() }).nullish(),
  data: z.custom<readonly unknown[]>(Array.isArray, 'expected a list').nullish(),
});
type Input = z.output<typeof inputSchema>;

/** Gives `read` each input with its tensor if that came as bytes, and else with its values. @param binary the bytes after the JSON */
function readInputs<T>(
  inputs: readonly Input[],
  binary: Buffer,
  read: (input: Input, given: Tensor | unknown[]) => T,
): T[] {
  let rest = binary;
  const all = inputs.map((input) => {
    const { name, shape, datatype, data, parameters } = input;
    const size = parameters?.binary_data_size;
    if (size === undefined) return read(input, (data ?? []).flat(MAX_DIMENSIONS));
    if (size > rest.length) throw badTensor(input, `has ${size} bytes, but the body ends earlier`);
    const tensor = { name, shape, datatype, bytes: rest.subarray(0, size) };
    if (!fitsShape(tensor)) throw badTensor(input, `has ${size} bytes, which do not fit ${datatype} [${shape}]`);
    rest = rest.subarray(size);
    return read(input, tensor);
  });
  if (rest.length > 0) throw new BadInputError(`The body has ${rest.length} bytes that belong to no input.`);
  if (new Set(inputs.map(({ name }) => name)).size < inputs.length)
    throw new BadInputError('Two inputs have the same name.');
  return all;
}

/** For own code, which gets them with their types. @throws BadInputError */
export const typedTensorsIn = (inputs: readonly Input[], binary: Buffer): readonly Tensor[] =>
  readInputs(inputs, binary, ({ name, shape, datatype }, given) =>
    Array.isArray(given) ? packed({ name, shape, datatype }, given) : given,
  );

/** @returns nested lists by the names of the inputs. A string that is no text is taken for a file, such as an image @throws BadInputError */
export function tensorsIn(inputs: readonly Input[], binary: Buffer): Readonly<Record<string, unknown>> {
  const entries = readInputs(inputs, binary, (input, given) => {
    const { name, shape, datatype } = input;
    const flat = Array.isArray(given) ? given : valuesOf(given);
    if (flat.length !== shape.reduce((product, one) => product * one))
      throw badTensor(input, `has ${flat.length} values, which do not fit the shape [${shape}]`);
    // JSON would turn it into null, which stands for a missing cell, as NaN does.
    if (flat.some((one) => one === Number.POSITIVE_INFINITY || one === Number.NEGATIVE_INFINITY))
      throw badTensor(input, 'has an infinite number');
    return [name, nested(datatype === 'FP32' ? flat.map(asWritten) : flat, shape)] as const;
  });
  return Object.fromEntries(entries);
}

/** Float32 has 0.1 as 0.10000000149. A category or a mark for missing values must match what the client has written. */
function asWritten(value: unknown): unknown {
  if (typeof value !== 'number' || Number.isInteger(value) || Math.fround(value) !== value) return value;
  const short = Number(value.toPrecision(7));
  return Math.fround(short) === value ? short : Number(value.toPrecision(9));
}
