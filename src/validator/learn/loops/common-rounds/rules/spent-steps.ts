/** With `learning.privacy`, the state keeps the steps that each owner has spent. A site that is restored from a copy finds them there. Pure. */
import { MAX_ROUND_VOTERS } from '../../../../../api/index.ts';
import type { State } from './state.ts';

export const spentBy = ({ spent }: State, owner: string): number =>
  spent?.find(({ name }) => name === owner)?.steps ?? 0;

/** No count ever falls. */
export function withSpent(state: State, told: readonly { readonly name: string; readonly spent?: number }[]): State {
  const counts = new Map(state.spent?.map(({ name, steps }) => [name, steps]));
  for (const { name, spent = 0 } of told) if (spent > (counts.get(name) ?? 0)) counts.set(name, spent);
  const spent = [...counts].slice(-MAX_ROUND_VOTERS).map(([name, steps]) => ({ name, steps }));
  return spent.length === 0 ? state : { ...state, spent };
}
