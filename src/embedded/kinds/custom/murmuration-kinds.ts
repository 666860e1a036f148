import { customResourceDefinition, GROUP, KINDS, type Kind, type KindName, VERSION } from '../../../api/index.ts';
import { deepEqual, isRecord } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import { check as checkSchema } from '../../fields/index.ts';
import { invalidPart, invalidValue } from '../../fields/schema/causes.ts';
import type { KubeObject } from '../../json.ts';
import type { Resource, Schema } from '../../resource.ts';

/** The CustomResourceDefinitions of Murmuration. */
export const murmurationDefinitions = (): readonly KubeObject[] =>
  (Object.keys(KINDS) as readonly KindName[]).map((name) => customResourceDefinition(name) as unknown as KubeObject);

/** The message of the API server when it skips the validation rules because of a type error. */
const UNCHECKED: Cause = {
  reason: 'FieldValueInvalid',
  message:
    'Invalid value: null: some validation rules were not checked because the object was invalid; ' +
    'correct the existing errors to complete validation',
  field: '<nil>',
};

/**
 * The validation rules of a Murmuration kind, run by its zod schema, with the messages of a real API server. Undefined for other
 * kinds.
 */
export function murmurationValidator(group: string, version: string, name: string, schema: Schema): Resource['check'] {
  if (group !== GROUP || version !== VERSION || !Object.hasOwn(KINDS, name)) return undefined;
  const kind: Kind = KINDS[name as KindName];
  return (object, before) => {
    // the rules are about name and spec, which a status update does not change
    if (before !== undefined && deepEqual(before.spec, object.spec)) return [];
    const known = checkSchema(schema, object);
    if (known.some(({ reason }) => reason !== 'FieldValueInvalid')) return [UNCHECKED];
    const parsed = kind.schema.safeParse(object);
    if (!parsed.success) {
      // all other errors were already reported by the schema
      const issues = parsed.error.issues.filter(({ code }) => code === 'custom' || known.length === 0);
      return issues.map(({ path, message }) => ruleCause(schema, object, path.map(String), message));
    }
    const was = before === undefined ? undefined : kind.schema.safeParse(before);
    return was?.success === true ? changeCauses(kind, specOf(parsed.data), specOf(was.data), before?.status) : [];
  };
}

const specOf = (object: unknown): unknown => (isRecord(object) ? object.spec : undefined);

const changeCauses = (kind: Kind, after: unknown, before: unknown, status: unknown): readonly Cause[] =>
  kind
    .violatedTransitions({ spec: after }, { spec: before, status })
    .map(({ at = '', says }) => invalidPart(`spec${at}`, says));

/**
 * The error for a violated rule. Includes the value if it is a scalar. A rule may name a field below the one it is
 * attached to.
 */
function ruleCause(schema: Schema, object: KubeObject, path: readonly string[], message: string): Cause {
  const { field, value, rules } = at(schema, object, path);
  const isOfValue = rules.some((rule) => rule.message === message) && typeof value !== 'object';
  return isOfValue ? invalidValue(field, value, message) : invalidPart(field, message);
}

function at(schema: Schema, object: unknown, path: readonly string[]) {
  let [inner, value, field] = [schema, object, ''];
  for (const step of path) {
    const { properties, items, additionalProperties: others } = inner;
    const named = properties?.[step];
    if (Array.isArray(value)) field += `[${step}]`;
    else field += named === undefined && isRecord(others) ? `[${step}]` : field === '' ? step : `.${step}`;
    value = Array.isArray(value) ? value[Number(step)] : isRecord(value) ? value[step] : undefined;
    inner = named ?? items ?? (isRecord(others) ? (others as Schema) : {});
  }
  return { field: field === '' ? '<nil>' : field, value, rules: inner['x-kubernetes-validations'] ?? [] };
}
