import { isRecord } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import { prune } from '../../fields/index.ts';
import type { Fields, KubeObject, Metadata, Ref } from '../../json.ts';
import type { WriteOptions } from '../../objects.ts';
import { apiVersionOf, type Resource } from '../../resource.ts';
import { badRequest, invalid } from '../../status-error.ts';
import type { StoreContext } from '../context.ts';

/** An object from a request body or a patch, without unknown fields. */
export interface DecodedObject {
  readonly object: KubeObject;
  readonly warnings: readonly string[];
  /** The error if a value has the wrong type, see {@link validationError}. */
  readonly malformed?: Malformed;
}

/** The error for a body that cannot be decoded, which differs between patches and other writes. */
type Malformed = (problem: string) => Error;

/**
 * Parses an object. Unknown fields are rejected, reported as warnings or ignored, as the client requests.
 * @param where namespace and name in the request's path; the name is empty if it is only in the object
 * @throws StatusError
 */
export function decodeBody(
  resource: Resource,
  body: unknown,
  where: Ref,
  { fieldValidation = 'Warn' }: WriteOptions,
  malformed: Malformed = (problem) => cannotHandle(resource, resource, problem),
): DecodedObject {
  const named = withPathIdentity(resource, checkTypes(resource, body), where);
  const { value, unknown } = prune(resource.schema, named);
  const problems = unknown.map((field) => `unknown field "${field}"`);
  if (problems.length > 0 && fieldValidation === 'Strict') {
    throw malformed(`strict decoding error: ${problems.join(', ')}`);
  }
  return { object: value, warnings: fieldValidation === 'Ignore' ? [] : problems, malformed };
}

/**
 * The error for an invalid object. A Kubernetes API server decodes built-in kinds into Go types before it validates
 * them, so a value of the wrong type is a malformed request (400) there, and an invalid object (422) only for custom
 * resources.
 */
export function validationError(
  { resources }: StoreContext,
  resource: Resource,
  name: string,
  causes: readonly Cause[],
  malformed: Malformed | undefined,
): Error {
  const wrongType = causes.find(({ reason }) => reason === 'FieldValueTypeInvalid');
  if (wrongType === undefined || malformed === undefined || resources.isCustom(resource)) {
    return invalid(resource, name, causes);
  }
  return malformed(wrongType.message.replace(/^Invalid value: .*?: (?=\S+ in body )/, ''));
}

/** Checks that a complete object has a name. @throws StatusError */
export function requireName(body: unknown, { name }: Ref): void {
  if (isRecord(body) && isRecord(body.metadata) && body.metadata.name) return;
  throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`);
}

const cannotHandle = (resource: Resource, { version, kind }: Pick<Resource, 'version' | 'kind'>, why: string): Error =>
  badRequest(`${kind} in version "${version}" cannot be handled as a ${resource.kind}: ${why}`);

/** Checks apiVersion, kind and the types in metadata. */
function checkTypes(resource: Resource, body: unknown): KubeObject {
  const expected = apiVersionOf(resource);
  if (!isRecord(body)) {
    throw badRequest(`the object provided is unrecognized (must be of type ${resource.kind}): it is not a JSON object`);
  }
  const { apiVersion = expected, kind = resource.kind, metadata = {} } = body;
  if (apiVersion !== expected) {
    throw badRequest(
      `the API version in the data (${String(apiVersion)}) does not match the expected API version (${expected})`,
    );
  }
  if (kind !== resource.kind) {
    throw cannotHandle(resource, { version: resource.version, kind: String(kind) }, 'it is of another kind');
  }
  const wrong = isRecord(metadata) ? mistypedField(metadata) : 'metadata';
  if (wrong !== undefined) throw cannotHandle(resource, resource, `${wrong} has a value of the wrong type`);
  return { ...body, apiVersion, kind, metadata: withoutEmptyFields(metadata as unknown as Metadata) } as KubeObject;
}

const isText = (value: unknown): boolean => typeof value === 'string';
const isTexts = (value: unknown): boolean => isRecord(value) && Object.values(value).every(isText);

const SHAPES: Readonly<Record<string, (value: unknown) => boolean>> = {
  name: isText,
  generateName: isText,
  namespace: isText,
  uid: isText,
  resourceVersion: isText,
  labels: isTexts,
  annotations: isTexts,
  finalizers: (value) => Array.isArray(value) && value.every(isText),
  ownerReferences: (value) => Array.isArray(value) && value.every(isRecord),
  managedFields: (value) => Array.isArray(value) && value.every(isRecord),
};

/** The first field of metadata with a wrong type. */
function mistypedField(metadata: Fields): string | undefined {
  const wrong = Object.entries(SHAPES).find(([field, fits]) => metadata[field] != null && !fits(metadata[field]));
  return wrong === undefined ? undefined : `metadata.${wrong[0]}`;
}

/** Removes empty fields, which are not stored. An empty `managedFields` has a meaning and stays. */
function withoutEmptyFields(metadata: Metadata): Metadata {
  const hasValue = ([field, value]: [string, unknown]): boolean =>
    value !== null &&
    value !== undefined &&
    value !== '' &&
    (field === 'managedFields' || typeof value !== 'object' || Object.keys(value).length > 0);
  const entries = Object.entries(metadata);
  return entries.every(hasValue) ? metadata : (Object.fromEntries(entries.filter(hasValue)) as unknown as Metadata);
}

/** Checks and sets namespace and name from the request's path. */
function withPathIdentity(resource: Resource, object: KubeObject, { namespace, name }: Ref): KubeObject {
  const { namespace: given, ...metadata } = object.metadata;
  if (name !== '' && metadata.name !== undefined && metadata.name !== name) {
    throw badRequest(`the name of the object (${metadata.name}) does not match the name on the URL (${name})`);
  }
  if (resource.namespaced && given !== undefined && given !== namespace) {
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request');
  }
  const place = resource.namespaced ? { namespace } : {};
  return { ...object, metadata: { ...metadata, ...place, ...(name === '' ? {} : { name }) } };
}
