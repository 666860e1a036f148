import { z } from 'zod';
import { withRules } from './rules.ts';

/**
 * Size of a volume, as text. The bounds exclude sizes that Kubernetes would round: `1n` becomes `1m`, and `9Ei` becomes
 * 2^63 - 1.
 */
export const size = withRules(z.string().max(32), [
  {
    cel: `isQuantity(self) && !quantity(self).isLessThan(quantity('1Mi')) && !quantity(self).isGreaterThan(quantity('1Pi'))`,
    says: 'must be a size from 1Mi to 1Pi such as "128Mi" or "1Gi".',
  },
]);

/** A quantity as in `resources`: `cpu: 1`, `cpu: 500m`, `memory: 256Mi`. */
export const amount = withRules(z.union([z.int(), z.string().max(32)]).meta({ 'x-kubernetes-int-or-string': true }), [
  {
    cel: `type(self) == string ? isQuantity(self) && !quantity(self).isLessThan(quantity('0')) : int(self) >= 0`,
    says: 'must be a quantity of zero or more such as 1, "500m" or "256Mi".',
  },
]);

/** Requests or limits by resource name: `{cpu: 50m, memory: 256Mi}`. */
export const amounts = z.record(z.string(), amount).meta({ maxProperties: 8 });

const AMOUNT = /^([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,2})?$/;

/**
 * {@link amounts} for the items of a list. The API server assumes that an int-or-string can be as long as a request, so a rule on each
 * would exceed the cost limit of CEL. A pattern costs nothing, but has a worse message.
 */
export const amountsInList = z
  .record(
    z.string(),
    z
      .union([z.int().min(0), z.string().max(32).regex(AMOUNT)])
      .meta({ 'x-kubernetes-int-or-string': true, pattern: AMOUNT.source, maxLength: 32, minimum: 0 }),
  )
  .meta({ maxProperties: 8 });

const DECIMAL = /^(0|[1-9][0-9]{0,11})(\.[0-9]{1,12})?$/;

/**
 * A number as text such as `"0.3"`, since Kubernetes advises against floats in specs. Zero or more, no exponent.
 * @param example value for the message
 */
export const decimal = (field: string, example: string) =>
  withRules(z.string().max(25), [
    {
      cel: `self.matches(r'${DECIMAL.source}')`,
      says: `${field} must be a decimal number in quotes such as "${example}".`,
    },
  ]);

/** A decimal number above zero. */
export const positiveDecimal = (field: string, example: string) =>
  withRules(decimal(field, example), [
    {
      cel: `!self.matches(r'^0([.]0*)?$')`,
      says: `${field} must be more than zero such as "${example}".`,
    },
  ]);

/** A decimal number from zero to one. */
export const fraction = (field: string, example: string) =>
  withRules(decimal(field, example), [
    {
      cel: `self.matches(r'^(0([.][0-9]*)?|1([.]0*)?)$') || !self.matches(r'^[0-9.]+$')`,
      says: `${field} must be from "0" to "1" such as "${example}".`,
    },
  ]);
