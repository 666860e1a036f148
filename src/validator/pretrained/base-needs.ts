/** What a validator needs of a base. Pure. */
import type { WantedLayers } from '../../downloads/index.ts';
import type { Charter, CharterModel } from '../../membership/index.ts';
import { ownStagesOf, sameLayers } from '../../pipeline/index.ts';

/** What a Model needs to take requests. The driver of a pipeline reads no layers. */
export const leastOf = ({ spec }: CharterModel): WantedLayers => (spec.pipeline === undefined ? 'all' : []);

/** The parts that can be used on their own: that of {@link leastOf}, and each stage that runs here. */
export function needsOf(model: CharterModel, placements: Charter['placements'], self: string): readonly WantedLayers[] {
  const own = model.base?.sizes === undefined ? [] : ownStagesOf(model.spec, model.base.sizes);
  const placed = placements.flatMap(({ model: uid, holders, layers }) =>
    uid === model.uid && layers !== undefined && holders.includes(self) ? layers : [],
  );
  return [leastOf(model), ...[...own, ...placed].map((layers) => [layers])];
}

export const unionOf = (needs: readonly WantedLayers[]): WantedLayers =>
  needs.includes('all') ? 'all' : needs.flatMap((need) => (need === 'all' ? [] : need));

export function covers(have: WantedLayers | undefined, need: WantedLayers): boolean {
  if (have === undefined || have === 'all' || need === 'all') return have === 'all';
  return need.every((layers) => have.some((one) => sameLayers(one, layers)));
}
