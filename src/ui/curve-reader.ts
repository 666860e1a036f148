/** Reads learning curves periodically while the page has viewers. */

import { isDeepStrictEqual } from 'node:util';
import { isTrained, type Model, trainingMetricsOf } from '../api/index.ts';
import { ProxyForbidden } from '../client/pod/exchange.ts';
import { type Clock, pause } from '../lib/base/index.ts';
import type { Broadcast } from './broadcast.ts';
import type { CurvePoint, ModelCurves } from './page-state.ts';
import type { Listed } from './view.ts';

/** Fetches a model's learning curves from its validators. Empty if they have none or do not answer. @throws ProxyForbidden */
export type ReadCurves = (model: Model, listed: Listed, signal: AbortSignal) => Promise<ModelCurves['lines']>;

export interface CurveReaderOptions {
  readonly read: ReadCurves;
  readonly listed: () => Listed | undefined;
  readonly to: Broadcast;
  /** Time between two readings. ms */
  readonly intervalMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const MAX_POINTS = 120;
const MAX_STATUS_POINTS = 1000;

export class CurveReader {
  readonly #options: CurveReaderOptions;
  /** Measurements from the statuses of models since the start, by uid: another Model may get the name of a deleted one. */
  readonly #statusPoints = new Map<string, CurvePoint[]>();

  constructor(options: CurveReaderOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { clock, signal, listed, to, intervalMs } = this.#options;
    while (!signal.aborted) {
      const present = listed();
      const uids = new Set(present?.models.map(uidOf));
      to.keepOnly(uids);
      for (const uid of this.#statusPoints.keys()) if (!uids.has(uid)) this.#statusPoints.delete(uid);
      for (const model of present?.models ?? []) {
        if (!isTrained(model.spec)) continue;
        this.#recordStatus(model);
        if (present !== undefined && to.hasListeners) await this.#read(model, present);
      }
      await pause(clock, present === undefined || !to.hasListeners ? 500 : intervalMs, signal);
    }
  }

  async #read(model: Model, listed: Listed): Promise<void> {
    const { read, to, signal } = this.#options;
    // Validators that do not answer are no reason to stop: the next reading may succeed.
    let isForbidden = false;
    const lines = await read(model, listed, signal).catch((error: unknown) => {
      isForbidden = error instanceof ProxyForbidden;
      return [];
    });
    if (signal.aborted) return;
    const name = model.metadata.name;
    const { target } = model.spec.learning;
    const fromStatus = { validator: name, points: downsample(this.#statusPoints.get(uidOf(model)) ?? []) };
    const curves: ModelCurves = {
      model: name,
      uid: uidOf(model),
      ...(target === undefined ? {} : { target: { metric: target.metric, value: Number(target.value) } }),
      lines: lines.length > 0 ? lines.map((line) => ({ ...line, points: downsample(line.points) })) : [fromStatus],
      isFromStatus: lines.length === 0,
      ...(isForbidden ? { isForbidden } : {}),
    };
    to.send(curves.uid, JSON.stringify(curves));
  }

  #recordStatus(model: Model): void {
    const points = this.#statusPoints.get(uidOf(model)) ?? [];
    const { accuracy = null, loss = null, ...others } = trainingMetricsOf(model);
    const point: CurvePoint = [this.#options.clock.now(), accuracy, loss, others, model.status?.updates ?? 0];
    if ((accuracy === null && loss === null) || isDeepStrictEqual(points.at(-1)?.slice(1, 4), point.slice(1, 4)))
      return;
    points.push(point);
    if (points.length > MAX_STATUS_POINTS) points.splice(1, 1);
    this.#statusPoints.set(uidOf(model), points);
  }
}

const uidOf = ({ metadata }: Model): string => metadata.uid ?? '';

/** Reduces a curve to `MAX_POINTS`, keeping the first and the last point. */
function downsample(points: readonly CurvePoint[]): readonly CurvePoint[] {
  if (points.length <= MAX_POINTS) return points;
  const step = (points.length - 1) / (MAX_POINTS - 1);
  return Array.from({ length: MAX_POINTS }, (_, place) => points[Math.round(place * step)]).filter(
    (point) => point !== undefined,
  );
}
