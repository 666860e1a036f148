import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import {
  hasCommonRounds,
  type Metrics,
  type ModelEvaluation,
  OWNER_METRICS,
  type Score,
  servingPolicyOf,
  weighsByRows,
} from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import { type Learner, LearnerStoppedError, type Snapshot } from '../../ml/learning/index.ts';
import { updatesOf } from '../../network/chunks/index.ts';
import { type CharterModel, hasData } from '../../network/membership/index.ts';
import type { ModelReport, VersionReport } from '../../network/overlay/index.ts';
import type { VersionMeasurement } from '../learn/measuring/evaluation-turns.ts';
import type { SharedEvaluation } from '../learn/measuring/shared-evaluation.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { isComparable, type TrainingRun } from '../learn/run/training-run.ts';
import type { Outcome } from '../learn/stopping/target-verdict.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import { earlierMetricsOf } from './earlier-score.ts';
import type { OwnBest } from './own-best.ts';
import { withWeightsOf } from './round-versions.ts';

/** Metrics of this many versions are remembered. */
const MAX_MEASURED = 1024;
/** When training has stopped, this many of the newest versions are measured too, for the list of versions. */
const MAX_OTHERS = 10;
/** A better version of the same run is approved within this time. One that is not needs a verdict of the gate. */
const APPROVAL_MS = 1500;

export interface VersionReportsOptions {
  readonly stored: Pick<
    StoredVersions,
    'best' | 'pinned' | 'candidate' | 'approved' | 'certified' | 'isLost' | 'manifest' | 'read'
  >;
  readonly ownBest?: Pick<OwnBest, 'losses' | 'update' | 'hasChosen'>;
  readonly task: (
    uid: string,
  ) =>
    | (Pick<ModelTask, 'learner' | 'run' | 'sharedEvaluation'> & Partial<Pick<ModelTask, 'loop' | 'alone'>>)
    | undefined;
  /** The approved version, while the gate must know how it does on the present test rows. */
  readonly challenged?: (uid: string) => CID | undefined;
  /** Whether a model has stopped training, so that measuring its other versions slows nothing down. */
  readonly hasStopped?: (uid: string) => boolean;
  /** Called when a version has got its metrics, or another one is chosen as the best. */
  readonly onMeasured?: () => void;
  readonly monotonic: () => number;
  readonly log: Logger;
}

type Measurement = 'metrics' | 'score' | 'certainty';
type Certainty = NonNullable<VersionReport['certainty']>;

interface Measured extends Pick<VersionReport, 'certainty'> {
  readonly run: TrainingRun;
  readonly metrics: Metrics | undefined;
}

/**
 * Measures versions on the test rows, each once in a run, and reports on the best and the pinned one. While an adapter trains, validators
 * take turns with that: see evaluation-turns.ts. What a colleague has measured goes only into the report, and never to the gate.
 */
export class VersionReports {
  readonly #options: VersionReportsOptions;
  /** By CID. A new run may have other test rows. A version that was trained on other data has no metrics. */
  readonly #metrics = new Map<string, Measured>();
  /** The metrics of the trivial baseline on the test rows of each run. */
  readonly #baselines = new WeakMap<TrainingRun, Metrics>();
  /** The metrics of the challenged version on the test rows of each run. */
  readonly #earlier = new WeakMap<TrainingRun, { readonly cid: string; readonly metrics: Metrics | undefined }>();
  /** The versions that could not be measured, by CID. */
  readonly #failed = new Map<string, true>();
  /** When this validator first saw a version as the best one, by CID. */
  readonly #bestSince = new Map<string, number>();

  constructor(options: VersionReportsOptions) {
    this.#options = options;
  }

  of(model: CharterModel): Pick<ModelReport, 'best' | 'pinned' | 'losses'> {
    const { stored, ownBest, task } = this.#options;
    const shared = task(model.uid)?.sharedEvaluation;
    const losses = ownBest?.losses(model.uid) ?? [];
    const [best, pinned] = [stored.best(model.uid), stored.pinned(model)];
    return {
      ...(losses.length > 0 && { losses }),
      ...(best && { best: this.#report(best.cid, best.age, best.updates, shared) }),
      ...(pinned && { pinned: this.#report(pinned.cid, pinned.manifest.age, updatesOf(pinned.manifest)) }),
    };
  }

  metricsOf(cid: string): Metrics | undefined {
    return this.#metrics.get(cid)?.metrics;
  }

  /** How a version does on the test rows of a run, by this validator's own measurement. */
  outcomeOf(cid: CID, run: TrainingRun): Outcome {
    const measured = this.#metrics.get(cid.toString());
    if (measured?.run !== run) return { is: this.#failed.has(cid.toString()) ? 'unavailable' : 'unmeasured' };
    return measured.metrics === undefined ? { is: 'none' } : { is: 'measured', metrics: measured.metrics };
  }

  /** The metrics of a version beside those of the baseline; undefined until both are measured. */
  scoreOf(cid: string): Score | undefined {
    const { run, metrics } = this.#metrics.get(cid) ?? {};
    const baseline = run && this.#baselines.get(run);
    return metrics && baseline && { metrics, baseline };
  }

  /** See HistoryWorld.presentScoreOf. */
  earlierScoreOf(uid: string, cid: string): Score | 'none' | undefined {
    const { stored, task } = this.#options;
    const [run, candidate] = [task(uid)?.run, stored.candidate(uid)?.cid];
    const earlier = run && this.#earlier.get(run);
    // After new own rows, the candidate has the figures of the earlier rows for a moment.
    if (run === undefined || earlier?.cid !== cid || !candidate || !this.#isScored(candidate, run)) return undefined;
    const [{ metrics }, baseline] = [earlier, this.#baselines.get(run)];
    return metrics && baseline ? { metrics, baseline } : 'none';
  }

  /** Whether the best version is chosen, and nothing is left to measure. Then the learner is no longer needed. */
  isComplete(model: CharterModel): boolean {
    const { ownBest, task } = this.#options;
    const run = task(model.uid)?.run;
    if (run === undefined || ownBest?.hasChosen(model) === false) return false;
    return this.#wanted(model).every(({ cid }) => this.#isScored(cid, run));
  }

  /** Measures the versions that have no metrics yet. Never rejects; one with a role that fails is tried again in the next call. */
  async measure(models: readonly CharterModel[], signal: AbortSignal): Promise<void> {
    const { stored, ownBest, task, onMeasured, log } = this.#options;
    for (const model of models) {
      const before = stored.best(model.uid)?.cid.toString();
      await ownBest?.update(model, signal);
      if (stored.best(model.uid)?.cid.toString() !== before) onMeasured?.();
      for (const { cid } of this.#wanted(model)) {
        const run = task(model.uid)?.run;
        const lacksCertainty = this.#lacksCertainty(model, cid);
        if (run === undefined || (this.#isScored(cid, run) && !lacksCertainty)) continue;
        const measurement = lacksCertainty ? 'certainty' : this.#measurementOf(model, cid);
        const hasMetrics = this.#metrics.get(cid.toString())?.run === run;
        if (measurement === 'wait' || (measurement === 'metrics' && hasMetrics)) continue;
        await this.#measure(model.uid, cid, measurement, signal).catch((error: unknown) => {
          dropOldest(this.#failed.set(cid.toString(), true), MAX_MEASURED);
          log.debug({ err: error, version: cid.toString() }, 'a version cannot be measured yet');
        });
      }
      await this.#measureChallenged(model, signal);
    }
  }

  async #measureChallenged(model: CharterModel, signal: AbortSignal): Promise<void> {
    const { stored, challenged, task, onMeasured, log } = this.#options;
    const { learner, run } = task(model.uid) ?? {};
    const cid = challenged?.(model.uid);
    if (!cid || !hasData(model) || !learner?.input || !run || this.#earlier.get(run)?.cid === cid.toString()) return;
    let metrics: Metrics | undefined;
    try {
      if (!stored.isLost(cid))
        metrics = await earlierMetricsOf(await stored.read(cid, signal), { learner, spec: model.spec, run });
    } catch (error) {
      if (error instanceof LearnerStoppedError || signal.aborted) return;
      log.info({ err: error, model: model.name }, 'the served version cannot be measured on the new rows');
    }
    this.#earlier.set(run, { cid: cid.toString(), metrics });
    onMeasured?.();
  }

  /** Whether nothing is left to measure for a version. One that was trained on other data has no metrics. */
  #isScored(cid: CID, run: TrainingRun): boolean {
    const measured = this.#metrics.get(cid.toString());
    return measured?.run === run && (measured.metrics === undefined || this.#baselines.has(run));
  }

  /**
   * Intervals take longer than metrics, so only a final result gets them. They tell of the number of rows, which must be shared anyway.
   * They wait for the copy of `learning.baseline`, so that other owners can tell by them that its figures are final too.
   */
  #lacksCertainty({ uid, spec }: CharterModel, cid: CID): boolean {
    const { stored, hasStopped, task } = this.#options;
    if (task(uid)?.alone === 'unfinished') return false;
    const { metrics, certainty } = this.#metrics.get(cid.toString()) ?? {};
    const isShown = hasCommonRounds(spec) && weighsByRows(spec) && spec.code === undefined;
    return isShown && !!metrics && !certainty && hasStopped?.(uid) === true && cid.equals(stored.best(uid)?.cid);
  }

  #measurementOf(model: CharterModel, cid: CID): VersionMeasurement {
    const { stored, task, monotonic } = this.#options;
    const shared = task(model.uid)?.sharedEvaluation;
    // Turns are only for the best version. The others are measured rarely, or once training has stopped.
    if (shared === undefined || !cid.equals(stored.best(model.uid)?.cid)) return 'score';
    const text = cid.toString();
    const since = this.#bestSince.get(text) ?? monotonic();
    dropOldest(this.#bestSince.set(text, since), MAX_MEASURED);
    const bestForMs = monotonic() - since;
    const approved = model.spec.serving?.gate && stored.approved(model.uid);
    const isAwaited = approved !== undefined && !approved.cid.equals(cid) && bestForMs >= APPROVAL_MS;
    return shared.measurementOf(text, bestForMs, isAwaited);
  }

  #wanted(model: CharterModel): readonly { readonly cid: CID }[] {
    const { stored, hasStopped } = this.#options;
    const { uid, spec } = model;
    const forTarget = spec.learning.stopAtTarget ? stored.certified(uid)[0] : undefined;
    const candidate = servingPolicyOf(spec).kind === 'latest' ? forTarget : stored.candidate(uid);
    const newest = hasStopped?.(uid) ? stored.certified(uid).slice(0, MAX_OTHERS) : [];
    // Nobody restores the chunks of a version without a role. Each wait for them would delay the gates of all models by a minute.
    const others = newest.filter(({ cid }) => !stored.isLost(cid) && !this.#failed.has(cid.toString()));
    return [stored.best(uid), stored.pinned(model), candidate, ...others].filter((version) => version !== undefined);
  }

  async #measure(uid: string, cid: CID, measurement: Measurement, signal: AbortSignal): Promise<void> {
    const { stored, task, onMeasured } = this.#options;
    const { learner, run, sharedEvaluation, loop } = task(uid) ?? {};
    if (learner === undefined || run === undefined) return;
    const manifest = await stored.manifest(cid, signal);
    let measured: Measured = { run, metrics: undefined };
    if (manifest.v === 2 && isComparable(manifest, run)) {
      const measure = (weights: Snapshot): Promise<Measured> => this.#measured(learner, run, weights, measurement);
      measured = await withWeightsOf(manifest, loop?.common, () => stored.read(cid, signal), measure);
      if (this.#baselines.has(run)) sharedEvaluation?.scored();
    }
    this.#metrics.set(cid.toString(), measured);
    dropOldest(this.#metrics, MAX_MEASURED);
    onMeasured?.();
  }

  async #measured(learner: Learner, run: TrainingRun, weights: Snapshot, measurement: Measurement): Promise<Measured> {
    if (measurement === 'metrics' || (measurement === 'score' && this.#baselines.has(run)))
      return { run, metrics: (await learner.evaluate(weights)).metrics };
    const analysis = await learner.analyze(weights);
    this.#baselines.set(run, analysis.baseline.metrics);
    return { run, metrics: analysis.metrics, ...(measurement === 'certainty' && { certainty: certaintyOf(analysis) }) };
  }

  #report(cid: CID, age: number, updates: number, shared?: SharedEvaluation): VersionReport {
    const text = cid.toString();
    const metrics = this.metricsOf(text) ?? shared?.borrowedMetricsOf(text);
    const { certainty } = this.#metrics.get(text) ?? {};
    return { cid: text, age, updates, ...(metrics && { metrics }), ...(certainty && { certainty }) };
  }
}

function certaintyOf({ rows, intervals = {} }: Pick<ModelEvaluation, 'rows' | 'intervals'>): Certainty {
  const ends = (end: 'low' | 'high'): Metrics =>
    Object.fromEntries(OWNER_METRICS.flatMap((name) => (intervals[name] ? [[name, intervals[name][end]]] : [])));
  return { rows, low: ends('low'), high: ends('high') };
}
