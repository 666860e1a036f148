import { isDeepStrictEqual } from 'node:util';
import { METRIC_NAMES, type Measurements, metricOf } from '../../../api/index.ts';
import { type Disk, readIfThere, realDisk, replaceFile } from '../../../lib/disk/index.ts';
import type { ModelTask } from '../model-task.ts';
import { type CurvePoint, LearningCurve } from './learning-curve.ts';
import { finiteOrNull } from './measurements.ts';

/** Larger files are not read: a valid one is never that large. */
const MAX_BYTES = 256 * 1024;

interface Kept {
  readonly curve: LearningCurve;
  isSaved: boolean;
}

export interface LearningCurvesOptions {
  /** File of a model's curve, beside its checkpoints. It ends in `.json`. */
  readonly file: (uid: string) => string;
  readonly tasks: () => readonly Pick<ModelTask, 'model' | 'progress'>[];
  /** The metrics that code has told of its last training. */
  readonly ofTraining?: (uid: string) => Readonly<Record<string, number>>;
  /** Unix ms. */
  readonly now: () => number;
  /** Called with a file that cannot be read. It is ignored, and replaced at the next save. */
  readonly onUnreadable: (file: string, error: unknown) => void;
  readonly disk?: Disk;
}

/** The learning curves of this validator's models. They are saved, and read again after a restart. */
export class LearningCurves {
  readonly #options: LearningCurvesOptions;
  readonly #disk: Disk;
  readonly #kept = new Map<string, Kept>();

  constructor(options: LearningCurvesOptions) {
    this.#options = options;
    this.#disk = options.disk ?? realDisk;
  }

  /** The curve of a model that is trained here; empty before its first measurement. @param name of the Model */
  of(name: string): { readonly uid: string; readonly points: readonly CurvePoint[] } | undefined {
    const task = this.#options.tasks().find(({ model }) => model.name === name);
    if (task === undefined) return undefined;
    const { uid } = task.model;
    return { uid, points: this.#kept.get(uid)?.curve.points ?? [] };
  }

  /** Adds a point for each model that was trained since the last call, also if its run has ended meanwhile; drops models that are no longer trained here. */
  async look(): Promise<void> {
    const tasks = this.#options.tasks();
    const uids = new Set(tasks.map(({ model }) => model.uid));
    for (const uid of this.#kept.keys()) if (!uids.has(uid)) this.#kept.delete(uid);
    for (const { model, progress } of tasks) {
      const kept = this.#kept.get(model.uid) ?? (await this.#open(model.uid));
      this.#kept.set(model.uid, kept);
      const codeMetrics = { ...progress.otherMetrics, ...this.#options.ofTraining?.(model.uid) };
      const hasCodeMetrics = Object.keys(codeMetrics).length > 0;
      const isMeasured = (progress.loss ?? progress.accuracy) !== undefined || hasCodeMetrics;
      if (!isMeasured) continue;
      const point = {
        at: this.#options.now(),
        updates: progress.measuredAge ?? progress.age,
        loss: finiteOrNull(progress.loss),
        accuracy: finiteOrNull(progress.accuracy),
        divergence: finiteOrNull(progress.divergence),
        ...otherMetrics(progress),
        ...(hasCodeMetrics && { codeMetrics }),
      };
      if (isSame(kept.curve.points.at(-1), point)) continue;
      kept.curve.add(point);
      kept.isSaved = false;
    }
  }

  /** Saves what is new, durably. @throws VolumeFullError, or the disk's error; what was saved before stays */
  async save(): Promise<void> {
    for (const [uid, kept] of this.#kept) {
      if (kept.isSaved) continue;
      kept.isSaved = true;
      try {
        const file = this.#options.file(uid);
        const [curve, metrics] = [kept.curve.encode(), kept.curve.encodeMetrics()];
        await replaceFile(this.#disk, file, curve);
        await replaceFile(this.#disk, metricsFile(file), metrics);
      } catch (error) {
        kept.isSaved = false;
        throw error;
      }
    }
  }

  async #open(uid: string): Promise<Kept> {
    const file = this.#options.file(uid);
    const saved = await this.#read(file, LearningCurve.decode);
    if (saved === undefined) return { curve: new LearningCurve(), isSaved: true };
    await this.#read(metricsFile(file), (bytes) => saved.restoreMetrics(bytes));
    return { curve: saved, isSaved: true };
  }

  /** Undefined if the file is missing or cannot be read. */
  async #read<T>(file: string, decode: (bytes: Uint8Array) => T): Promise<T | undefined> {
    try {
      const bytes = await readIfThere(this.#disk, file);
      if (bytes === undefined) return undefined;
      if (bytes.byteLength > MAX_BYTES) throw new Error(`it has ${bytes.byteLength} bytes, the limit is ${MAX_BYTES}`);
      return decode(bytes);
    } catch (error) {
      this.#options.onUnreadable(file, error);
      return undefined;
    }
  }
}

const metricsFile = (curveFile: string): string => `${curveFile.replace(/\.json$/, '')}-metrics.json`;

/** The metrics that have no field of their own in a point. */
function otherMetrics(measured: Measurements): Pick<CurvePoint, 'metrics'> {
  const entries = METRIC_NAMES.flatMap((name) => {
    const value = metricOf(measured, name);
    return value === undefined || name === 'accuracy' || name === 'loss' ? [] : [[name, value] as const];
  });
  return entries.length === 0 ? {} : { metrics: Object.fromEntries(entries) };
}

const isSame = (a: CurvePoint | undefined, b: CurvePoint): boolean => isDeepStrictEqual({ ...a, at: b.at }, b);
