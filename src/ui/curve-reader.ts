/** Reads learning curves from time to time while somebody looks at the page. */
import type { Model } from '../api/index.ts';
import { type Clock, sleep } from '../base/index.ts';
import type { Broadcast } from './broadcast.ts';
import type { CurvePoint, ModelCurves } from './page-state.ts';
import type { Listed } from './view.ts';

/** Asks validators how a model learned there. An empty list if none may or can be asked. */
export type ReadCurves = (model: Model, listed: Listed, signal: AbortSignal) => Promise<ModelCurves['lines']>;

export interface CurveReaderOptions {
  readonly read: ReadCurves;
  readonly listed: () => Listed | undefined;
  readonly to: Broadcast;
  /** Time between two readings. ms */
  readonly every: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const MAX_POINTS = 120;
const MAX_REMEMBERED = 1000;

export class CurveReader {
  readonly #options: CurveReaderOptions;
  /** What the statuses of models have said since the start. */
  readonly #remembered = new Map<string, CurvePoint[]>();

  constructor(options: CurveReaderOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { clock, signal, listed, to, every } = this.#options;
    while (!signal.aborted) {
      const present = listed();
      for (const model of present?.models ?? []) {
        this.#remember(model);
        if (present !== undefined && to.hasListeners) await this.#read(model, present);
      }
      await sleep(clock, present === undefined || !to.hasListeners ? 500 : every, signal).catch(() => undefined);
    }
  }

  async #read(model: Model, listed: Listed): Promise<void> {
    const { read, to, signal } = this.#options;
    // Validators that do not answer are no reason to stop: the next reading may succeed.
    const lines = await read(model, listed, signal).catch(() => []);
    if (signal.aborted) return;
    const name = model.metadata.name;
    const { target } = model.spec.learning;
    const own = { validator: name, points: thinned(this.#remembered.get(name) ?? []) };
    const curves: ModelCurves = {
      model: name,
      ...(target === undefined ? {} : { target: { metric: target.metric, value: Number(target.value) } }),
      lines: lines.length > 0 ? lines.map((line) => ({ ...line, points: thinned(line.points) })) : [own],
      isFromStatus: lines.length === 0,
    };
    to.send(name, JSON.stringify(curves));
  }

  #remember({ metadata, status }: Model): void {
    const points = this.#remembered.get(metadata.name) ?? [];
    const [accuracy, loss] = [measured(status?.accuracy), measured(status?.loss)];
    const last = points.at(-1);
    if ((accuracy === null && loss === null) || (last?.[1] === accuracy && last[2] === loss)) return;
    points.push([this.#options.clock.now(), accuracy, loss]);
    if (points.length > MAX_REMEMBERED) points.splice(1, 1);
    this.#remembered.set(metadata.name, points);
  }
}

const measured = (text: string | undefined): number | null => {
  const value = Number(text ?? Number.NaN);
  return Number.isFinite(value) ? value : null;
};

/** At most so many points as a picture can show; the first and the last stay. */
function thinned(points: readonly CurvePoint[]): readonly CurvePoint[] {
  if (points.length <= MAX_POINTS) return points;
  const step = (points.length - 1) / (MAX_POINTS - 1);
  return Array.from({ length: MAX_POINTS }, (_, place) => points[Math.round(place * step)]).filter(
    (point) => point !== undefined,
  );
}
