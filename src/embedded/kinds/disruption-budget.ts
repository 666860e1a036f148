import type { Cause } from '../cause.ts';
import { invalidValue } from '../fields/schema/causes.ts';
import type { KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { AGE, as, NAME, number, text } from './columns.ts';

interface Budget {
  readonly spec: { readonly minAvailable?: number | string; readonly maxUnavailable?: number | string };
  readonly status?: { readonly disruptionsAllowed?: number };
}

export const setBudgetDefaults = (object: KubeObject): KubeObject => ({
  ...object,
  status: {
    currentHealthy: 0,
    desiredHealthy: 0,
    disruptionsAllowed: 0,
    expectedPods: 0,
    ...as<Budget>(object).status,
  },
});

export function validateBudget(object: KubeObject): readonly Cause[] {
  const { spec } = as<Budget>(object);
  const causes: Cause[] = [];
  if (spec.minAvailable !== undefined && spec.maxUnavailable !== undefined) {
    causes.push(invalidValue('spec', spec, 'minAvailable and maxUnavailable cannot be both set'));
  }
  for (const field of ['minAvailable', 'maxUnavailable'] as const) {
    const value = spec[field];
    if (typeof value === 'number' && value < 0) {
      causes.push(invalidValue(`spec.${field}`, value, 'must be greater than or equal to 0'));
    }
    if (typeof value === 'string' && !/^[0-9]+%$/.test(value)) {
      const rule = "a valid percent string must be a numeric string followed by an ending '%'";
      const regex = "(e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')";
      causes.push(invalidValue(`spec.${field}`, value, `${rule} ${regex}`));
    }
  }
  return causes;
}

const limit = (field: 'minAvailable' | 'maxUnavailable') => (object: KubeObject) =>
  String(as<Budget>(object).spec[field] ?? 'N/A');

export const budgetColumns: readonly Column[] = [
  NAME,
  text('Min Available', 'The minimum number of pods that must be available.', limit('minAvailable')),
  text('Max Unavailable', 'The maximum number of pods that may be unavailable.', limit('maxUnavailable')),
  number(
    'Allowed Disruptions',
    'Calculated number of pods that may be disrupted at this time.',
    (object) => as<Budget>(object).status?.disruptionsAllowed ?? 0,
  ),
  AGE,
];
