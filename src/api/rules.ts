import { z } from 'zod';
import { deepEqual, isRecord } from '../lib/base/index.ts';

/**
 * A validation rule that both zod and the API server check: the same condition in TypeScript and in CEL, with one message.
 * test/apiserver/api/verdict.table.ts has documents on which both must agree.
 */
export interface Rule<T> {
  /** CEL expression over `self`. It must compile for the field's OpenAPI type and stay within the API server's cost limit. */
  readonly cel: string;
  /** Message that names the field and says what to do. */
  readonly says: string;
  /** The same condition in TypeScript, on the value with its defaults. */
  readonly holds: (self: T) => boolean;
  /** Field to which the error is attached, relative to `self`: `.classes`. */
  readonly at?: string;
}

/** A rule about changes: CEL over `self` and `oldSelf`, checked only on updates. */
export interface Transition {
  readonly cel: string;
  readonly says: string;
  /** @param status that of the object before the change, for rules of the whole object */
  readonly holds: (self: unknown, before: unknown, status?: unknown) => boolean;
  readonly at?: string;
}

/** A rule as an entry of `x-kubernetes-validations`. */
export interface CelValidation {
  readonly rule: string;
  readonly message: string;
  readonly fieldPath?: string;
}

const toCel = (rule: { readonly cel: string; readonly says: string; readonly at?: string }): CelValidation => ({
  rule: rule.cel,
  message: rule.says,
  ...(rule.at === undefined ? {} : { fieldPath: rule.at }),
});

/** Adds rules to a schema. zod checks them when it parses, and the API server as `x-kubernetes-validations`. */
export function withRules<S extends z.ZodType>(
  schema: S,
  rules: readonly Rule<z.output<S>>[],
  transitions: readonly Transition[] = [],
): S {
  const checked =
    rules.length === 0
      ? schema
      : schema.superRefine((value, context) => {
          for (const rule of rules) {
            if (rule.holds(value)) continue;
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
  withRules(z.string().max(max), [
    { cel: `self.matches(r'${pattern.source}')`, says, holds: (self) => pattern.test(self) },
  ]);

/** An integer within bounds. */
export const integer = (min: number, max: number) => z.int().min(min).max(max);

/** How many of the named fields are set. */
export const setCount = (self: object, fields: readonly string[]): number =>
  fields.filter((field) => (self as Readonly<Record<string, unknown>>)[field] !== undefined).length;

/** CEL expression for how many of the named fields are set. */
export const celSetCount = (fields: readonly string[]): string =>
  fields.map((field) => `(has(self.${field}) ? 1 : 0)`).join(' + ');

/** Exactly one of the fields is set. Structural schemas have no unions, so a choice is written like this. */
export const exactlyOne = (fields: readonly string[], says: string): Rule<object> => ({
  cel: `${celSetCount(fields)} == 1`,
  says,
  holds: (self) => setCount(self, fields) === 1,
});

/** At most one of the fields is set. */
export const atMostOne = (fields: readonly string[], says: string): Rule<object> => ({
  cel: `${celSetCount(fields)} <= 1`,
  says,
  holds: (self) => setCount(self, fields) <= 1,
});

/**
 * A field that cannot be changed once the object exists.
 * The CEL expression avoids optional chaining, whose estimated cost is that of comparing the whole object.
 * @param path relative to self: `storage.size`. Only the last field may be absent; the others need defaults
 * @param instead what to do to get another value
 */
export function immutable(path: string, instead: string): Transition {
  const steps = path.split('.');
  return {
    cel: `has(self.${path}) == has(oldSelf.${path}) && (!has(self.${path}) || self.${path} == oldSelf.${path})`,
    at: `.${path}`,
    says: `${path} cannot be changed once set. ${instead}`,
    holds: (self, before) => deepEqual(pick(self, steps), pick(before, steps)),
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

type Json = Readonly<Record<string, unknown>>;

/** A copy with one field set, or removed if the value is undefined. */
export function withValue(json: Json, path: string, value: unknown): Json {
  const [step = '', ...rest] = path.split('.');
  const { [step]: inner, ...others } = json;
  if (rest.length === 0) return value === undefined ? others : { ...others, [step]: value };
  if (!isRecord(inner) && value === undefined) return json;
  return { ...others, [step]: withValue(isRecord(inner) ? inner : {}, rest.join('.'), value) };
}
