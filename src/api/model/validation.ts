import { hasCommonRounds } from './common-rounds.ts';
import { dataOf, hasOwnProbe } from './data.ts';
import { type SettingsSpec, settingsOf } from './defaults/settings.ts';
import type { Learning } from './learning.ts';
import type { ServingPolicy } from './serving.ts';

interface ValidatedSpec {
  readonly code?: object | undefined;
  readonly learning: Pick<Learning, 'earlyStopping' | 'strategy' | 'commonRounds'>;
  readonly data?: { readonly split: { readonly validationRows?: number | undefined } } | undefined;
}

/** Whether rows are held out for validation. A model that serves its latest weights has none, unless it asks for them or stops early. */
export function hasValidationRows(spec: ValidatedSpec, policy: ServingPolicy): boolean {
  const data = dataOf(spec);
  if (data === undefined) return false;
  // Each owner has its own policy, but all must report a loss.
  if (hasCommonRounds(spec)) return true;
  return (
    policy.kind !== 'latest' || spec.learning.earlyStopping !== undefined || data.split.validationRows !== undefined
  );
}

type ProbedSpec = ValidatedSpec & { readonly data?: Parameters<typeof hasOwnProbe>[0] };

/** Whether each validator compares versions on its own rows alone. No manifest names the best one then. */
export const isJudgedLocally = (spec: ProbedSpec): boolean => hasOwnProbe(spec.data) && !hasCommonRounds(spec);

/** Whether the owner's validators choose the best version among themselves. */
export const isBestChosen = (spec: ProbedSpec, policy: ServingPolicy): boolean =>
  isJudgedLocally(spec) && hasValidationRows(spec, policy);

/** Whether the newest certified version, of this age, is `patience` updates past the best weights, and past new own data. */
export const isPlateau = (
  spec: SettingsSpec,
  age: number,
  best: { readonly updates: number },
  newRowsAge = 0,
): boolean => age - Math.max(best.updates, newRowsAge) >= settingsOf(spec).patience;
