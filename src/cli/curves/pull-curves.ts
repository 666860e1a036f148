/** Collects the curves of a Model for `pull --curves`: its own validators' ones, and the common one. */
import { z } from 'zod';
import { type Model, specOf } from '../../api/index.ts';
import { runningFor } from '../../client/cluster/choose.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listFleets } from '../../client/cluster/list.ts';
import { fetchJson } from '../../client/pod/exchange.ts';
import { defined } from '../../lib/base/index.ts';
import type { Io } from '../io.ts';
import { askCurves, type Sample } from '../plot/fetch-curves.ts';
import { commonCurveOf, type NamedCurves, type Point } from './trackers.ts';

const commonPoints = z.object({ firstAge: z.int(), steps: z.int(), common: z.array(z.tuple([z.int(), z.number()])) });

export async function pullCurves(
  connection: Connection,
  model: Model,
  io: Io,
): Promise<{ readonly curves: NamedCurves['curves']; readonly warnings: readonly string[] }> {
  const { client, transport, namespace } = connection;
  const { name } = model.metadata;
  const running = runningFor(model, await listFleets(client, namespace, io.signal), connection);
  const between = { from: Date.parse(model.metadata.creationTimestamp ?? '') || 0, to: io.now() };
  const { curves, refusals } = await askCurves({ transport, namespace }, name, running, between, io.signal);
  const path = `/v1/models/${encodeURIComponent(name)}/rounds`;
  const answers = await Promise.all(
    running.map(({ pod }) => fetchJson({ transport, namespace, pod }, path, commonPoints, io.signal)),
  );
  // A validator that was away lacks some rounds.
  const [fullest] = answers
    .flatMap((one) => ('value' in one ? one.value : []))
    .sort((a, b) => b.common.length - a.common.length);
  const own = curves.map(({ validator, points }) => [validator, pointsOf(points, model.status?.code?.firstAge)]);
  return {
    curves: { ...(fullest && commonCurveOf(fullest, specOf(model))), ...Object.fromEntries(own) },
    warnings: refusals.map((refusal) => `One curve is missing: ${refusal}.`),
  };
}

/** The last measurement of each step. @param firstAge with code: that of the last run, whose rounds are the steps */
export function pointsOf(samples: readonly Sample[], firstAge = 0): readonly Point[] {
  const bySteps = new Map(
    samples.filter(({ updates }) => updates >= firstAge).map((one) => [one.updates - firstAge, one]),
  );
  return [...bySteps].map(([step, { loss, accuracy, metrics, codeMetrics }]) => ({
    step,
    metrics: defined({ ...metrics, ...codeMetrics, loss: loss ?? undefined, accuracy: accuracy ?? undefined }),
  }));
}
