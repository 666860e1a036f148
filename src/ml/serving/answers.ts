import { inUnitOfSite, type PublicNames, readRows } from '../data/index.ts';
import type { ModelDescription } from '../learning/index.ts';
import { instancesIn, type PredictRequest } from './request-body.ts';
import type { Answer, Call, LayersServable, VersionName } from './types.ts';

/** The bodies of responses, in the formats of TensorFlow Serving's REST API. */

export const errorAnswer = (status: number, error: string): Answer => ({ status, body: JSON.stringify({ error }) });

/** A version as reports and the response header name it. */
export const labelOf = (version: VersionName): string => ('cid' in version ? version.cid : 'training');

export const versionedAnswer = (version: VersionName, fields: object): Answer => ({
  status: 200,
  body: JSON.stringify({ ...fields, model_version: String(version.age), version }),
  served: labelOf(version),
});

export interface PredictOptions {
  /** Name of the Model, for refusals. */
  readonly name: string;
  readonly spec?: PublicNames | undefined;
  /** Others repeat a signed answer without the spec. So what only the spec allows, such as an ignored column, is refused. */
  readonly isSigned?: boolean;
}

/** @throws BadInputError, and what `predict` throws */
export async function predictAnswer(
  { version, description: { shape, schema }, predict }: LayersServable,
  { body, readsCells }: Pick<Call, 'body' | 'readsCells'>,
  { name, spec = {}, isSigned }: PredictOptions,
): Promise<Answer> {
  const request = instancesIn(body, { shape, schema, readsCells }, isSigned ? undefined : spec.data);
  const { instances, filled, unknown, isAsSent } = readRows(request.instances, {
    model: name,
    schema: readsCells === false ? undefined : schema,
    allowsUnknown: request.allowsUnknown,
    spec,
    isSigned,
  });
  const answer = predictionsAnswer(version, request, await predict(instances), {
    classes: schema?.classes,
    ...(filled.length > 0 && { filled }),
    ...(unknown.length > 0 && { unknown }),
  });
  return isAsSent ? answer : { ...answer, hasReadCells: true };
}

/** The answer to `:predict`. With a mapping, it says so, and quantities have the unit of the site. */
export function predictionsAnswer(
  version: VersionName,
  { resultField, mapped }: Pick<PredictRequest, 'resultField' | 'mapped'>,
  predictions: readonly (readonly number[])[],
  fields: object,
): Answer {
  if (mapped === undefined) return versionedAnswer(version, { [resultField]: predictions, ...fields });
  const converted = predictions.map((outputs) => inUnitOfSite(outputs, mapped.labelFactor));
  return { ...versionedAnswer(version, { [resultField]: converted, ...fields, mapped: true }), hasReadCells: true };
}

/** @param unavailable why the model cannot answer */
export function statusAnswer(age: number, served: string | undefined, unavailable?: string): Answer {
  const entry = {
    version: String(age),
    state: unavailable === undefined ? 'AVAILABLE' : 'LOADING',
    status: { error_code: unavailable === undefined ? 'OK' : 'UNAVAILABLE', error_message: unavailable ?? '' },
  };
  return { status: 200, body: JSON.stringify({ model_version_status: [entry] }), served };
}

/** The signature of a version, and what a client needs to read a file for it. */
export function metadataAnswer(name: string, { version, description }: LayersServable): Answer {
  const { task, columns, shape, schema, classes } = description;
  return versionedAnswer(version, {
    ...signatureOf(name, version, { inputs: inputsOf(description), units: Math.max(1, classes) }),
    task,
    columns,
    shape,
    schema,
    classes: schema?.classes,
  });
}

/** TensorFlow Serving's fields of the metadata. @param predict absent for a model that does not take `:predict` */
export function signatureOf(
  name: string,
  version: VersionName,
  predict?: { readonly inputs: object; readonly units?: number },
): object {
  const signature = predict && {
    inputs: predict.inputs,
    outputs: predict.units === undefined ? {} : { outputs: tensorInfo('outputs', 'DT_FLOAT', [predict.units]) },
    method_name: 'tensorflow/serving/predict',
  };
  return {
    model_spec: { name, signature_name: '', version: String(version.age) },
    metadata: { signature_def: { signature_def: { serving_default: signature } } },
  };
}

const DTYPES = {
  number: 'DT_FLOAT',
  boolean: 'DT_BOOL',
  date: 'DT_STRING',
  category: 'DT_STRING',
  text: 'DT_STRING',
} as const;

/** One input for each column if the columns have names, else one tensor. */
function inputsOf({ columns, shape, schema }: ModelDescription): object {
  const source = schema?.columns ?? [];
  const named = source.flatMap(({ name, kind }) =>
    name === undefined ? [] : [[name, tensorInfo(name, DTYPES[kind], [])]],
  );
  if (named.length > 0) return Object.fromEntries(named);
  return { inputs: tensorInfo('inputs', 'DT_FLOAT', shape ?? [source.length > 0 ? source.length : columns]) };
}

/** The first dimension is the batch. Sizes are strings, as the JSON form of protobuf writes 64-bit integers. */
export const tensorInfo = (name: string, dtype: string, shape: readonly number[]): object => ({
  dtype,
  tensor_shape: { dim: [-1, ...shape].map((size) => ({ size: String(size), name: '' })), unknown_rank: false },
  name: `${name}:0`,
});
