/** How many rounds the code of a Model has trained, in the present run and in earlier ones. Pure. */

import { MAX_EARLIER_RUNS, type ModelStatus } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import { observedTrainingOf } from '../model/observed-training.ts';

type RoundsStatus = Pick<NonNullable<ModelStatus['code']>, 'rounds' | 'round' | 'firstAge' | 'earlierRuns'>;

/**
 * What is recorded stays while no code has joined, but not beyond a change of the spec: only validators know whether that begins another run.
 * @param reports about the present spec
 */
export function roundsStatus(model: Model, reports: readonly ModelReport[]): RoundsStatus {
  const { code: recorded, observedTraining } = model.status ?? {};
  const isChanged = observedTraining?.specDigest !== observedTrainingOf(model).specDigest;
  const kept = isChanged ? undefined : recorded;
  const planned = highest(reports.map((report) => report.rounds)) ?? model.spec.code?.rounds ?? recorded?.rounds;
  // Code can finish before `code.rounds`, which is all that a validator knows after a restart.
  const rounds = (kept?.finished === undefined ? undefined : kept.rounds) ?? planned;
  const joined = reports.filter((report) => report.firstAge !== undefined);
  const firstAge = highest(joined.map((report) => report.firstAge)) ?? kept?.firstAge;
  const isSameRun = firstAge === kept?.firstAge;
  const trained = joined.map(({ commonRounds }) => commonRounds?.round ?? 0);
  const round = highest([...trained, isSameRun ? kept?.round : undefined]);
  const earlierRuns = isChanged || !isSameRun ? withRecordedRun(model.status) : recorded?.earlierRuns;
  return defined({ rounds, round, firstAge, earlierRuns });
}

/** Adds the run that the status shows to the earlier ones, if it has a version of its own. */
function withRecordedRun({ code, version }: ModelStatus = {}): RoundsStatus['earlierRuns'] {
  const { firstAge, round, earlierRuns } = code ?? {};
  if (firstAge === undefined || round === undefined || version === undefined) return earlierRuns;
  if (version.age <= Math.max(firstAge, earlierRuns?.at(-1)?.lastAge ?? 0)) return earlierRuns;
  return [...(earlierRuns ?? []), { firstAge, round, lastAge: version.age }].slice(-MAX_EARLIER_RUNS);
}

function highest(values: readonly (number | undefined)[]): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? undefined : Math.max(...known);
}
