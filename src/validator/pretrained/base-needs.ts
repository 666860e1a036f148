/** What a validator needs of a base. Pure. */
import type { WantedLayers } from '../../ml/downloads/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';

/** What a Model needs to take requests. The driver of a pipeline reads no layers. */
export const leastOf = ({ spec }: CharterModel): WantedLayers => (spec.pipeline === undefined ? 'all' : []);

export const unionOf = (needs: readonly WantedLayers[]): WantedLayers =>
  needs.includes('all') ? 'all' : needs.flatMap((need) => (need === 'all' ? [] : need));

export function covers(have: WantedLayers | undefined, need: WantedLayers): boolean {
  if (have === undefined || have === 'all' || need === 'all') return have === 'all';
  return need.every((layers) => have.some(({ from, to }) => from === layers.from && to === layers.to));
}
