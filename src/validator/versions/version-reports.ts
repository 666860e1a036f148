import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { type Metrics, type Score, servingPolicyOf } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import { updatesOf } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport, VersionReport } from '../../network/overlay/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { isComparable, type TrainingRun } from '../learn/training-run.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { OwnBest } from './own-best.ts';

/** Metrics of this many versions are remembered. */
const MAX_MEASURED = 1024;
/** When training has stopped, this many of the newest versions are measured too, for the list of versions. */
const MAX_OTHERS = 10;

export interface VersionReportsOptions {
  readonly stored: Pick<StoredVersions, 'best' | 'pinned' | 'candidate' | 'certified' | 'isLost' | 'manifest' | 'read'>;
  readonly ownBest?: Pick<OwnBest, 'losses' | 'update' | 'hasChosen'>;
  readonly task: (uid: string) => Pick<ModelTask, 'learner' | 'run'> | undefined;
  /** Whether a model has stopped training, so that measuring its other versions slows nothing down. */
  readonly hasStopped?: (uid: string) => boolean;
  readonly log: Logger;
}

/** Measures versions on the test rows, each once in a run, and reports on the best and the pinned one. */
export class VersionReports {
  readonly #options: VersionReportsOptions;
  /** By CID. A new run may have other test rows. A version that was trained on other data has no metrics. */
  readonly #metrics = new Map<string, { readonly run: TrainingRun; readonly metrics: Metrics | undefined }>();
  /** The metrics of the trivial baseline on the test rows of each run. */
  readonly #baselines = new WeakMap<TrainingRun, Metrics>();
  /** The versions that could not be measured, by CID. */
  readonly #failed = new Map<string, true>();

  constructor(options: VersionReportsOptions) {
    this.#options = options;
  }

  of(model: CharterModel): Pick<ModelReport, 'best' | 'pinned' | 'losses'> {
    const { stored, ownBest } = this.#options;
    const losses = ownBest?.losses(model.uid) ?? [];
    const [best, pinned] = [stored.best(model.uid), stored.pinned(model)];
    return {
      ...(losses.length > 0 && { losses }),
      ...(best && { best: this.#report(best.cid, best.age, best.updates) }),
      ...(pinned && { pinned: this.#report(pinned.cid, pinned.manifest.age, updatesOf(pinned.manifest)) }),
    };
  }

  metricsOf(cid: string): Metrics | undefined {
    return this.#metrics.get(cid)?.metrics;
  }

  /** The metrics of a version beside those of the baseline; undefined until both are measured. */
  scoreOf(cid: string): Score | undefined {
    const { run, metrics } = this.#metrics.get(cid) ?? {};
    const baseline = run && this.#baselines.get(run);
    return metrics && baseline && { metrics, baseline };
  }

  /** Whether the best version is chosen, and nothing is left to measure. Then the learner is no longer needed. */
  isComplete(model: CharterModel): boolean {
    const { ownBest, task } = this.#options;
    const run = task(model.uid)?.run;
    if (run === undefined || ownBest?.hasChosen(model) === false) return false;
    return this.#wanted(model).every(({ cid }) => this.#metrics.get(cid.toString())?.run === run);
  }

  /** Measures the versions that have no metrics yet. Never rejects; one with a role that fails is tried again in the next call. */
  async measure(models: readonly CharterModel[], signal: AbortSignal): Promise<void> {
    const { ownBest, task, log } = this.#options;
    for (const model of models) {
      await ownBest?.update(model, signal);
      for (const { cid } of this.#wanted(model)) {
        if (this.#metrics.get(cid.toString())?.run === task(model.uid)?.run) continue;
        await this.#measure(model.uid, cid, signal).catch((error: unknown) => {
          dropOldest(this.#failed.set(cid.toString(), true), MAX_MEASURED);
          log.debug({ err: error, version: cid.toString() }, 'a version cannot be measured yet');
        });
      }
    }
  }

  #wanted(model: CharterModel): readonly { readonly cid: CID }[] {
    const { stored, hasStopped } = this.#options;
    const { uid, spec } = model;
    const candidate = servingPolicyOf(spec).kind === 'latest' ? undefined : stored.candidate(uid);
    const newest = hasStopped?.(uid) ? stored.certified(uid).slice(0, MAX_OTHERS) : [];
    // Nobody restores the chunks of a version without a role. Each wait for them would delay the gates of all models by a minute.
    const others = newest.filter(({ cid }) => !stored.isLost(cid) && !this.#failed.has(cid.toString()));
    return [stored.best(uid), stored.pinned(model), candidate, ...others].filter((version) => version !== undefined);
  }

  async #measure(uid: string, cid: CID, signal: AbortSignal): Promise<void> {
    const { learner, run } = this.#options.task(uid) ?? {};
    if (learner === undefined || run === undefined) return;
    const { stored } = this.#options;
    const manifest = await stored.manifest(cid, signal);
    const isMeasurable = manifest.v === 2 && isComparable(manifest, run);
    // A learner takes over the memory of the weights that it is given. Reading them again needs less of it than a copy.
    const read = async () => ({ age: manifest.age, tensors: (await stored.read(cid, signal)).tensors });
    if (isMeasurable && !this.#baselines.has(run))
      this.#baselines.set(run, (await learner.analyze(await read())).baseline.metrics);
    const evaluation = isMeasurable ? await learner.evaluate(await read()) : undefined;
    this.#metrics.set(cid.toString(), { run, metrics: evaluation?.metrics });
    dropOldest(this.#metrics, MAX_MEASURED);
  }

  #report(cid: CID, age: number, updates: number): VersionReport {
    const metrics = this.metricsOf(cid.toString());
    return { cid: cid.toString(), age, updates, ...(metrics && { metrics }) };
  }
}
