/** The minimum of rows that each site of a study needs, unless its Model names one. Pure. */
import { fieldAt, ModelSpec, type Privacy, withValue } from '../../../api/index.ts';
import { MIN_PROFILED_ROWS } from '../../../ml/data/index.ts';
import { budgetOf } from '../../../ml/learning/index.ts';
import { type AgreedModel, fromAgreed } from '../../../network/joint/index.ts';

type Spec = AgreedModel['spec'];

export const MIN_ROWS_FIELD = 'data.minRows';
/** Rows for each unit of noise in the mean of a run's steps. That gives about ten rows in a step with the defaults and an epsilon of 3. */
const ROWS_PER_NOISE = 250;

/** The noise multiplier grows with the sampling rate, so the rows in a step alone do not tell whether a site has enough. */
export function fewestPrivateRows(privacy: Privacy): number {
  const noise = budgetOf(privacy).noiseMultiplier / Number(privacy.samplingRate) / Math.sqrt(privacy.steps);
  return Math.round(Number((ROWS_PER_NOISE * noise).toPrecision(2)));
}

/** The weights of a smaller site describe single people, or are mostly noise. Undefined if sites have no rows of their own. */
function defaultMinRows(agreed: Spec): number | undefined {
  const { data, learning } = ModelSpec.safeParse(fromAgreed(agreed)).data ?? {};
  if (data?.partition !== 'own') return undefined;
  return Math.max(MIN_PROFILED_ROWS, learning?.privacy === undefined ? 0 : fewestPrivateRows(learning.privacy));
}

/** The minimum of an agreed spec, unless it is the default, which follows the other settings. */
export function chosenMinRows(agreed: Spec): unknown {
  const signed = fieldAt(agreed, MIN_ROWS_FIELD);
  return signed === defaultMinRows(agreed) ? undefined : signed;
}

/** @param earlier the spec that it replaces, whose chosen minimum stays */
export function withMinRows(agreed: Spec, earlier: Spec | undefined): Spec {
  const usual = defaultMinRows(agreed);
  if (usual === undefined || fieldAt(agreed, MIN_ROWS_FIELD) !== undefined) return agreed;
  return withValue(agreed, MIN_ROWS_FIELD, (earlier && chosenMinRows(earlier)) ?? usual);
}
