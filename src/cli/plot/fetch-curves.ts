/** Fetches learning curves from the validators of a model. */
import { z } from 'zod';
import { MAX_METRIC_NAME, METRIC_NAMES, type Metrics } from '../../api/index.ts';
import type { Running } from '../../client/cluster/choose.ts';
import { withSource } from '../../client/errors.ts';
import { fetchJson, type Pod } from '../../client/pod/exchange.ts';
import { count } from '../../client/pod/shapes.ts';

/** Measurements of a model on one validator at one time. null: not measured. */
export interface Sample {
  /** Unix ms. */
  readonly at: number;
  /** Local updates that the model had seen. */
  readonly updates: number;
  readonly loss: number | null;
  /** 0..1 */
  readonly accuracy: number | null;
  readonly divergence: number | null;
  /** The other metrics of the task. Validators up to release 0.2.0 have none. */
  readonly metrics?: Metrics | undefined;
  /** With `code`: its metrics with other names. */
  readonly codeMetrics?: Readonly<Record<string, number>> | undefined;
}

/** The curve of one validator, oldest point first. */
export interface Curve {
  /** Name of the ValidatorNode. */
  readonly validator: string;
  readonly points: readonly Sample[];
}

/** Maximum number of validators that are plotted: more lines cannot be told apart. */
export const MAX_VALIDATORS = 32;
const MAX_CONCURRENT_REQUESTS = 8;
/** How far a validator's clock may be off. ms */
const MAX_CLOCK_SKEW_MS = 10 * 60_000;

const MAX_CODE_CURVES = 64;

const measure = z.number().min(0).max(1e9).nullable();
const metrics = z.object(Object.fromEntries(METRIC_NAMES.map((name) => [name, z.number().exactOptional()])));
const codeMetrics = z
  .record(
    z
      .string()
      .max(MAX_METRIC_NAME)
      .regex(/^[ -~]+$/),
    z.number(),
  )
  .refine((all) => Object.keys(all).length <= MAX_CODE_CURVES);
const historySchema = z.object({
  model: z.object({ uid: z.string().max(128).optional() }).optional(),
  points: z
    .array(
      z.object({
        at: count,
        updates: count,
        loss: z.number().min(-1e12).max(1e12).nullable(),
        accuracy: z.number().min(0).max(1).nullable(),
        divergence: measure,
        metrics: metrics.optional(),
        codeMetrics: codeMetrics.optional(),
      }),
    )
    .max(1024),
});

/**
 * The curves of these validators, in the given order, and the reasons of those that gave none. Leaves out points from before
 * the model was created or after now, which come from a wrong clock.
 * @param between unix ms
 * @param uid of the model. For a moment, a validator may still have a deleted one of that name
 */
export async function askCurves(
  where: Omit<Pod, 'pod'>,
  model: string,
  validators: readonly Running[],
  between: { readonly from: number; readonly to: number },
  signal: AbortSignal,
  uid?: string,
): Promise<{ readonly curves: readonly Curve[]; readonly refusals: readonly string[] }> {
  const curves: Curve[] = [];
  const refusals: string[] = [];
  const path = `/v1/models/${encodeURIComponent(model)}/history`;
  for (let first = 0; first < validators.length; first += MAX_CONCURRENT_REQUESTS) {
    const asked = validators.slice(first, first + MAX_CONCURRENT_REQUESTS);
    const answers = await Promise.all(
      asked.map(async ({ node, pod }) => ({
        node,
        pod,
        said: await fetchJson({ ...where, pod }, path, historySchema, signal),
      })),
    );
    for (const { node, pod, said } of answers) {
      if ('refusal' in said) {
        refusals.push(withSource(pod, said.refusal));
        continue;
      }
      if (uid !== undefined && (said.value.model?.uid ?? uid) !== uid) continue;
      const points = said.value.points
        .filter(({ at }) => at >= between.from - MAX_CLOCK_SKEW_MS && at <= between.to + MAX_CLOCK_SKEW_MS)
        .sort((a, b) => a.at - b.at);
      if (points.length > 0) curves.push({ validator: node, points: untilLastUpdate(points) });
    }
  }
  return { curves, refusals };
}

/** Weights that are no longer trained are still measured, for example after a restart. Their last values end the curve, at their time. */
function untilLastUpdate(points: readonly Sample[]): readonly Sample[] {
  const last = points.at(-1);
  const first = points.findLastIndex(({ updates }) => updates !== last?.updates) + 1;
  return last === undefined ? points : [...points.slice(0, first), { ...last, at: points[first]?.at ?? last.at }];
}
