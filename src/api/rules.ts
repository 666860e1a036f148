import { z } from 'zod';
import { isRecord } from '../lib/base/index.ts';
import { violatedRules } from './cel.ts';

/**
 * A validation rule in CEL. The API server checks it as part of the CRD, and zod checks the same expression when it parses.
 * test/apiserver/api/verdict.test.ts checks that both come to the same result.
 */
export interface Rule {
  /** CEL expression over `self`. It must compile for the field's OpenAPI type and stay within the API server's cost limit. */
  readonly cel: string;
  /** Message that names the field and says what to do. */
  readonly says: string;
  /** Field to which the error is attached, relative to `self`: `.classes`. */
  readonly at?: string;
}

/** A rule about changes: CEL over `self` and `oldSelf`, checked only on updates. */
export type Transition = Rule;

/** A rule as an entry of `x-kubernetes-validations`. */
export interface CelValidation {
  readonly rule: string;
  readonly message: string;
  readonly fieldPath?: string;
}

const toCel = (rule: Rule): CelValidation => ({
  rule: rule.cel,
  message: rule.says,
  ...(rule.at === undefined ? {} : { fieldPath: rule.at }),
});

/** Adds rules to a schema. zod checks them when it parses, and the API server as `x-kubernetes-validations`. */
export function withRules<S extends z.ZodType>(
  schema: S,
  rules: readonly Rule[],
  transitions: readonly Transition[] = [],
): S {
  const checked =
    rules.length === 0
      ? schema
      : schema.superRefine((value, context) => {
          for (const rule of violatedRules(rules, value)) {
            const path = rule.at === undefined ? [] : rule.at.split('.').slice(1);
            context.addIssue({ code: 'custom', message: rule.says, path });
          }
        });
  const before = schema.meta()?.['x-kubernetes-validations'];
  return checked.meta({
    'x-kubernetes-validations': [...(Array.isArray(before) ? before : []), ...[...rules, ...transitions].map(toCel)],
  });
}

/** Text that must match a pattern (valid in both RE2 and JavaScript). The error is a sentence instead of the pattern. */
export const text = (pattern: RegExp, max: number, says: string) =>
  withRules(z.string().max(max), [{ cel: `self.matches(r'${pattern.source}')`, says }]);

/** An integer within bounds. */
export const integer = (min: number, max: number) => z.int().min(min).max(max);

/** CEL expression for how many of the named fields are set. */
export const celSetCount = (fields: readonly string[]): string =>
  fields.map((field) => `(has(self.${field}) ? 1 : 0)`).join(' + ');

/** Exactly one of the fields is set. Structural schemas have no unions, so a choice is written like this. */
export const exactlyOne = (fields: readonly string[], says: string): Rule => ({
  cel: `${celSetCount(fields)} == 1`,
  says,
});

/** At most one of the fields is set. */
export const atMostOne = (fields: readonly string[], says: string): Rule => ({
  cel: `${celSetCount(fields)} <= 1`,
  says,
});

/**
 * A field that cannot be changed once the object exists.
 * The CEL expression avoids optional chaining, whose estimated cost is that of comparing the whole object.
 * @param path relative to self: `storage.size`. Only the last field may be absent; the others need defaults
 * @param instead what to do to get another value
 */
export function immutable(path: string, instead: string): Transition {
  return {
    cel: `has(self.${path}) == has(oldSelf.${path}) && (!has(self.${path}) || self.${path} == oldSelf.${path})`,
    at: `.${path}`,
    says: `${path} cannot be changed once set. ${instead}`,
  };
}

/** The value at a path of field names, or undefined. */
export const pick = (value: unknown, steps: readonly string[]): unknown =>
  steps.reduce<unknown>((at, step) => (isRecord(at) ? at[step] : undefined), value);

/** The value of a field such as `learning.batchSize`; undefined if it is absent. */
export const fieldAt = (spec: unknown, path: string): unknown => pick(spec, path.split('.'));

/** CEL expression for whether a field and its parents are set. @param path such as `data.source.builtin` */
export const has = (path: string, of = 'self'): string =>
  `(${path
    .split('.')
    .map((_, at, steps) => `has(${of}.${steps.slice(0, at + 1).join('.')})`)
    .join(' && ')})`;

/** CEL expression for whether a field is set, and true. */
export const isOn = (path: string, of = 'self'): string => `(${has(path, of)} && ${of}.${path})`;

type Json = Readonly<Record<string, unknown>>;

/** A copy with one field set, or removed if the value is undefined. */
export function withValue(json: Json, path: string, value: unknown): Json {
  const [step = '', ...rest] = path.split('.');
  const { [step]: inner, ...others } = json;
  if (rest.length === 0) return value === undefined ? others : { ...others, [step]: value };
  if (!isRecord(inner) && value === undefined) return json;
  return { ...others, [step]: withValue(isRecord(inner) ? inner : {}, rest.join('.'), value) };
}
