import { CODE_DEFAULTS } from './code-defaults.ts';
import { dataOf, hasOwnProbe } from './data.ts';
import { chosen } from './explicit.ts';
import { DEFAULT_PATIENCE, type Learning } from './learning.ts';
import type { ServingPolicy } from './serving.ts';

interface ValidatedSpec {
  readonly code?: object | undefined;
  readonly learning: Pick<Learning, 'earlyStopping'>;
  readonly data?: { readonly split: { readonly validationRows?: number | undefined } } | undefined;
}

/** Whether rows are held out for validation. A model that serves its latest weights has none, unless it asks for them or stops early. */
export function hasValidationRows(spec: ValidatedSpec, policy: ServingPolicy): boolean {
  const data = dataOf(spec);
  if (data === undefined) return false;
  return (
    policy.kind !== 'latest' || spec.learning.earlyStopping !== undefined || data.split.validationRows !== undefined
  );
}

/** Whether the owner's validators choose the best version, each on its own rows. No manifest names it then. */
export const isBestChosen = (
  spec: ValidatedSpec & { readonly data?: Parameters<typeof hasOwnProbe>[0] },
  policy: ServingPolicy,
): boolean => hasOwnProbe(spec.data) && hasValidationRows(spec, policy);

export function patienceOf({ code, learning: { earlyStopping } }: ValidatedSpec): number {
  const patience = earlyStopping && chosen(earlyStopping, 'patience');
  return patience ?? (code === undefined ? DEFAULT_PATIENCE : CODE_DEFAULTS.patience);
}

/** Whether the newest certified version, of this age, is `patience` updates past the best weights, and past new own data. */
export const isPlateau = (
  spec: ValidatedSpec,
  age: number,
  best: { readonly updates: number },
  newRowsAge = 0,
): boolean => age - Math.max(best.updates, newRowsAge) >= patienceOf(spec);
