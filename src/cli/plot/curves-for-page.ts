/** Reads the learning curves that the web page shows. */

import { modelUid } from '../../api/index.ts';
import { runningIn } from '../../client/cluster/choose.ts';
import type { Transport } from '../../lib/kube/index.ts';
import type { CurvePoint, ReadCurves } from '../../ui/index.ts';
import { askCurves, type Curve, MAX_VALIDATORS } from './fetch-curves.ts';

/**
 * The learning curves of a model's validators.
 * @param now unix ms
 */
export const curvesFor =
  (where: { readonly transport: Transport; readonly namespace: string }, now: () => number): ReadCurves =>
  async (model, listed, signal) => {
    const { name, creationTimestamp = '' } = model.metadata;
    const between = { from: Date.parse(creationTimestamp) || 0, to: now() };
    const running = runningIn(model.spec.network, listed).slice(0, MAX_VALIDATORS);
    const { transport, namespace } = where;
    const { curves } = await askCurves({ transport, namespace }, name, running, between, signal, modelUid(model));
    return curves.map(({ validator, points }: Curve) => ({
      validator,
      points: points.map(
        ({ at, accuracy, loss, metrics = {}, updates, codeMetrics }): CurvePoint =>
          codeMetrics ? [at, accuracy, loss, metrics, updates, codeMetrics] : [at, accuracy, loss, metrics, updates],
      ),
    }));
  };
