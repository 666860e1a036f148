/** The figures of each site: those that the operator has heard, and what our own seat measures. */
import {
  METRIC_NAMES,
  type Metrics,
  ModelEvaluation,
  metricOf,
  type NetworkStatus,
  parseMetrics,
} from '../../../api/index.ts';
import { fetchJson, type Pod } from '../../../client/pod/exchange.ts';
import { modelPath } from '../../../client/predict/describe.ts';
import { fetchEvaluation } from '../../../client/predict/fetch-evaluation.ts';
import { askCurves } from '../../plot/fetch-curves.ts';
import { MAX_FIGURE, type MeasuredModel, type SiteResult } from './format.ts';

type Heard = NonNullable<NetworkStatus['owners']>[number]['models'][number];

const aloneSchema = ModelEvaluation.pick({ rows: true, metrics: true, intervals: true });
const isFigure = (value: number | undefined): value is number => Math.abs(value ?? Number.NaN) <= MAX_FIGURE;

const bounded = (metrics: Metrics): Metrics =>
  Object.fromEntries(Object.entries(metrics).filter(([, value]) => isFigure(value)));

const figuresOf = ({ metrics, intervals = {} }: Pick<SiteResult, 'metrics' | 'intervals'>) => ({
  metrics: bounded(metrics),
  intervals: Object.fromEntries(
    Object.entries(intervals).filter(([, { low, high }]) => isFigure(low) && isFigure(high)),
  ),
});

/** What an owner has told the others. Undefined if it has told nothing. */
export function heardResult({ metrics: inTraining, alone, bestVersion: best }: Heard): SiteResult | undefined {
  const metrics = best?.metrics ?? inTraining;
  if (metrics === undefined) return undefined;
  const [lows, highs] = [parseMetrics(best?.low), parseMetrics(best?.high)];
  const intervals = METRIC_NAMES.flatMap((name) => {
    const [low, high] = [lows[name], highs[name]];
    return low === undefined || high === undefined ? [] : [[name, { low, high }] as const];
  });
  return {
    ...(best && { version: { cid: best.cid, number: best.age } }),
    ...(best?.rows ? { rows: best.rows } : {}),
    ...figuresOf({ metrics: parseMetrics(metrics), intervals: Object.fromEntries(intervals) }),
    // A seat tells its rows only once its copy is trained to the end.
    ...(alone && { alone: { metrics: bounded(parseMetrics(alone)), isFinished: best?.rows !== undefined } }),
  };
}

/**
 * A version and the copy that was trained alone, on the test rows of one seat. It has more intervals than the seat tells others.
 * @param heard for what the seat cannot measure now, or only for those who have the Model's API key
 */
export async function ownResult(
  seat: Pod,
  { model, cid }: { readonly model: string; readonly cid: string },
  heard: SiteResult | undefined,
  signal: AbortSignal,
): Promise<Pick<MeasuredModel, 'result' | 'warnings'>> {
  const evaluation = await fetchEvaluation({ ...seat, pods: [seat.pod] }, model, signal, cid);
  if ('refusal' in evaluation || evaluation.value.rows === 0) return { result: heard, warnings: [] };
  const { version, rows, warnings = [] } = evaluation.value;
  const copy = await fetchJson(seat, `${modelPath(model)}/alone`, aloneSchema, signal);
  const alone = 'value' in copy ? { ...figuresOf(copy.value), isFinished: true } : heard?.alone;
  return {
    result: { version: { cid, number: version.age }, rows, ...figuresOf(evaluation.value), ...(alone && { alone }) },
    warnings: warnings.map(({ message }) => message),
  };
}

/** The weights in training on the test rows of a seat. Of several points with the same updates, the last stays. */
export async function testCurveOf(seat: Pod, model: string, signal: AbortSignal): Promise<MeasuredModel['testCurve']> {
  const always = { from: 0, to: Number.POSITIVE_INFINITY };
  const { curves } = await askCurves(seat, model, [{ node: seat.pod, pod: seat.pod }], always, signal);
  const byUpdates = new Map(curves[0]?.points.map((point) => [point.updates, point]));
  return [...byUpdates]
    .sort(([a], [b]) => a - b)
    .map(([updates, point]) => {
      const values = METRIC_NAMES.map((name) => [name, metricOf(point, name)] as const);
      return { updates, metrics: Object.fromEntries(values.filter(([, value]) => isFigure(value))) };
    });
}
