import type { Condition } from '../../api/index.ts';

/** Conditions that are False while all is well. */
const NORMALLY_FALSE = new Set(['Reconciling', 'Stalled', 'Drained', 'Converged', 'Progressing', 'Improving']);

export const UNMET_HELP =
  'conditions that are False or Unknown, with their reasons: 1 each. The reason of Ready says why it is not ready.';

/** The conditions that show a problem, as labels. */
export const unmetConditions = (
  conditions: readonly Condition[] = [],
): readonly { readonly condition: string; readonly reason: string }[] =>
  conditions
    .filter(({ type, status }) => status !== 'True' && !NORMALLY_FALSE.has(type))
    .map(({ type, reason }) => ({ condition: type, reason }));
