/** Translates between the Open Inference Protocol and the bodies of TensorFlow Serving's API, which validators answer and forward. Pure. */
import { z } from 'zod';
import { errorMessage } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { decodeTensors, encodedTensors, type Tensor, valuesOf } from '../code/tensors.ts';
import type { Answer, Call } from '../types.ts';
import { inputSchema, tensorsIn, typedTensorsIn } from './tensors.ts';

/** The name of the only output of a model without code. */
const OUTPUT = 'outputs';
const MAX_INPUTS = 100_000;
const MAX_OUTPUTS = 64;
/** A string may lack its end, so that no text is searched twice. */
const STRING_OR_NAN = /"[^"\\]*(?:\\.[^"\\]*)*"?|NaN/g;
const UTF8 = new TextDecoder('utf-8', { fatal: true });

const outputSchema = z.object({
  name: z.string().max(256),
  parameters: z
    .object({
      binary_data: z.boolean().optional(),
      classification: z.literal(0, 'ask for the probabilities instead').optional(),
    })
    .nullish(),
});
const requestSchema = z.object({
  id: z.string().max(1024).nullish(),
  parameters: z.object({ binary_data_output: z.boolean().optional(), allow_unknown: z.boolean().optional() }).nullish(),
  inputs: z.array(inputSchema).min(1).max(MAX_INPUTS),
  outputs: z.array(outputSchema).max(MAX_OUTPUTS).nullish(),
});

/** `body` is that of `:predict`. */
export interface Inference extends Pick<Call, 'body' | 'tensors'> {
  readonly id: string | undefined;
  /** The names of the outputs, or none for all. */
  readonly wanted: readonly string[];
  readonly isBinary: (output: string) => boolean;
}

/**
 * @param jsonBytes the header Inference-Header-Content-Length, if binary tensors follow the JSON
 * @param isForCode whether the tensors keep their types
 * @throws BadInputError
 */
export function inferenceIn(bytes: Buffer, jsonBytes: string | undefined, isForCode = false): Inference {
  const length = jsonBytes === undefined ? bytes.length : Number(jsonBytes);
  if (!Number.isInteger(length) || length < 0 || length > bytes.length)
    throw new BadInputError('Inference-Header-Content-Length must be the number of bytes of the JSON in the body.');
  const { data, error } = requestSchema.safeParse(jsonIn(bytes.subarray(0, length)));
  if (data === undefined) {
    const [issue] = error.issues;
    throw new BadInputError(`The request is invalid at ${issue?.path.join('.') || 'its top'}: ${issue?.message}.`);
  }
  const { id, parameters, inputs, outputs } = data;
  const binary = bytes.subarray(length);
  return {
    id: id ?? undefined,
    wanted: [...new Set(outputs?.map(({ name }) => name))],
    isBinary: (output) =>
      outputs?.find(({ name }) => name === output)?.parameters?.binary_data ?? parameters?.binary_data_output ?? false,
    body: isForCode
      ? ''
      : JSON.stringify({ inputs: tensorsIn(inputs, binary), allow_unknown: parameters?.allow_unknown }),
    tensors: isForCode ? typedTensorsIn(inputs, binary) : undefined,
  };
}

function jsonIn(bytes: Buffer): unknown {
  try {
    const text = UTF8.decode(bytes);
    // Clients in Python write NaN, which JSON lacks.
    return JSON.parse(
      text.includes('NaN') ? text.replace(STRING_OR_NAN, (one) => (one === 'NaN' ? 'null' : one)) : text,
    );
  } catch (error) {
    throw new BadInputError(`The request is not valid JSON in UTF-8 (${errorMessage(error)}).`);
  }
}

const predictedSchema = z.looseObject({
  outputs: z.array(z.array(z.number())).optional(),
  /** From own code on another validator. */
  tensors: encodedTensors.optional(),
  model_version: z.string(),
  version: z.unknown(),
});

/** @param predicted the answer to `:predict` @returns the JSON, and the bytes that follow it @throws BadInputError */
export function responseOf(
  model: string,
  { id, wanted, isBinary }: Inference,
  predicted: Pick<Answer, 'body' | 'tensors'>,
): { readonly json: Buffer; readonly binary: readonly Uint8Array[] } {
  const {
    outputs: rows = [],
    tensors: encoded,
    model_version,
    version: _,
    ...more
  } = predictedSchema.parse(JSON.parse(predicted.body));
  const tensors = predicted.tensors ?? (encoded && decodeTensors(encoded));
  const data = rows.flat();
  const shape = [rows.length, rows[0]?.length ?? 0];
  const all = tensors ?? [
    { name: OUTPUT, datatype: 'FP32', shape, bytes: Buffer.from(Float32Array.from(data).buffer) } as const,
  ];
  const chosen =
    wanted.length === 0 ? all : wanted.map((name) => all.find((one) => one.name === name) ?? refuseOutput(name, all));
  const outputs = chosen.map((tensor) => {
    const { bytes, ...head } = tensor;
    if (isBinary(head.name)) return { ...head, parameters: { binary_data_size: bytes.length } };
    return { ...head, data: tensors ? valuesOf(tensor) : data };
  });
  // The protocol allows no lists there.
  const parameters = Object.fromEntries(
    Object.entries(more).map(([name, value]) => [name, typeof value === 'object' ? JSON.stringify(value) : value]),
  );
  const json = Buffer.from(JSON.stringify({ model_name: model, model_version, id, parameters, outputs }));
  return { json, binary: chosen.flatMap(({ name, bytes }) => (isBinary(name) ? [bytes] : [])) };
}

function refuseOutput(name: string, all: readonly Tensor[]): never {
  const names = all.map((one) => `"${one.name}"`).join(', ');
  throw new BadInputError(
    `There is no output "${name}": the only ${all.length === 1 ? 'output is' : 'outputs are'} ${names}.`,
  );
}

const DATATYPES = { DT_FLOAT: 'FP32', DT_BOOL: 'BOOL', DT_STRING: 'BYTES' } as const;

const tensors = z.record(
  z.string(),
  z.object({
    dtype: z.enum(['DT_FLOAT', 'DT_BOOL', 'DT_STRING']),
    tensor_shape: z.object({ dim: z.array(z.object({ size: z.string() })) }),
  }),
);
const signature = z.object({ serving_default: z.object({ inputs: tensors, outputs: tensors }).optional() });
const metadataSchema = z.object({
  model_version: z.string(),
  metadata: z.object({ signature_def: z.object({ signature_def: signature }) }),
});

/** @param shown the answer to `/metadata`. A model that takes no tensors has neither inputs nor outputs */
export function modelMetadataOf(name: string, shown: string): object {
  const { model_version, metadata } = metadataSchema.parse(JSON.parse(shown));
  const { inputs = {}, outputs = {} } = metadata.signature_def.signature_def.serving_default ?? {};
  const listed = (all: z.output<typeof tensors>) =>
    Object.entries(all).map(([name, { dtype, tensor_shape }]) => ({
      ...{ name, datatype: DATATYPES[dtype] },
      shape: tensor_shape.dim.map(({ size }) => Number(size)),
    }));
  return { name, versions: [model_version], platform: 'murmuration', inputs: listed(inputs), outputs: listed(outputs) };
}
