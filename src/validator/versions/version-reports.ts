import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import type { Metrics } from '../../api/index.ts';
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

export interface VersionReportsOptions {
  readonly stored: Pick<StoredVersions, 'best' | 'pinned' | 'manifest' | 'read'>;
  readonly ownBest?: Pick<OwnBest, 'losses' | 'update'>;
  readonly task: (uid: string) => Pick<ModelTask, 'learner' | 'run'> | undefined;
  readonly log: Logger;
}

/** What a validator reports of the best and the pinned version. Each is measured once in a run on the test rows, which decides nothing. */
export class VersionReports {
  readonly #options: VersionReportsOptions;
  /** By CID. A new run may have other test rows. A version that was trained on other data has no metrics. */
  readonly #metrics = new Map<string, { readonly run: TrainingRun; readonly metrics: Metrics | undefined }>();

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

  /** Measures the versions that have no metrics yet. Never rejects; what fails is tried again in the next call. */
  async measure(models: readonly CharterModel[], signal: AbortSignal): Promise<void> {
    const { stored, ownBest, task, log } = this.#options;
    for (const model of models) {
      await ownBest?.update(model, signal);
      for (const { cid } of [stored.best(model.uid) ?? [], stored.pinned(model) ?? []].flat()) {
        if (this.#metrics.get(cid.toString())?.run === task(model.uid)?.run) continue;
        await this.#measure(model.uid, cid, signal).catch((error: unknown) =>
          log.debug({ err: error, version: cid.toString() }, 'a version cannot be measured yet'),
        );
      }
    }
  }

  async #measure(uid: string, cid: CID, signal: AbortSignal): Promise<void> {
    const { learner, run } = this.#options.task(uid) ?? {};
    if (learner === undefined || run === undefined) return;
    const { stored } = this.#options;
    const manifest = await stored.manifest(cid, signal);
    const isMeasurable = manifest.v === 2 && isComparable(manifest, run);
    const tensors = isMeasurable ? (await stored.read(cid, signal)).tensors : undefined;
    const evaluation = tensors && (await learner.evaluate({ age: manifest.age, tensors }));
    this.#metrics.set(cid.toString(), { run, metrics: evaluation?.metrics });
    dropOldest(this.#metrics, MAX_MEASURED);
  }

  #report(cid: CID, age: number, updates: number): VersionReport {
    const metrics = this.#metrics.get(cid.toString())?.metrics;
    return { cid: cid.toString(), age, updates, ...(metrics && { metrics }) };
  }
}
