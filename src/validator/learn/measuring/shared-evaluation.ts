import {
  everyAgeOf,
  hasCommonRounds,
  hasOwnProbe,
  type Measurements,
  type Metrics,
  meets,
  metricOf,
} from '../../../api/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ModelReport } from '../../../network/overlay/index.ts';
import { proposerOrder } from '../../../network/trust/index.ts';
import type { ModelTaskOptions } from '../task-options.ts';
import type { ModelProgress } from '../task-progress.ts';
import {
  ASSUMED_EVALUATION_MS,
  isWorthSharing,
  lacksLastFigures,
  pauseAfter,
  trainingEvaluationAtMs,
  type VersionMeasurement,
  versionMeasurementOf,
} from './evaluation-turns.ts';

/** A colleague that claims a longer evaluation cannot put off the turns of the others any further. */
const MAX_REPORTED_MS = 30_000;

/** What is shown of the weights in training. */
export type Figures = Pick<ModelProgress, 'loss' | 'accuracy' | 'metrics' | 'evaluation'>;

export interface SharedEvaluationOptions
  extends Pick<ModelTaskOptions, 'self' | 'members' | 'reportOf' | 'isConvicted' | 'gate' | 'monotonic'> {
  readonly model: () => TrainingModel;
  readonly progress: () => ModelProgress;
  /** Whether a report is about the spec and the data that are trained here. */
  readonly isAlike: (report: ModelReport) => boolean;
  /** Whether the learner starts from the first weights, which all validators have. */
  readonly isFresh: boolean;
}

/** Whether a pass over the test rows of a model can take long, and tells the same on each validator. */
export const canShareEvaluations = ({ spec }: TrainingModel): boolean =>
  spec.architecture.pretrained?.lora !== undefined && !hasOwnProbe(spec.data) && spec.learning.baseline !== true;

/** Gathers the facts for evaluation-turns.ts, from the start of one learner's training. */
export class SharedEvaluation {
  readonly #options: SharedEvaluationOptions;
  readonly #startedAt: number;
  #own:
    | { readonly atMs: number; readonly age: number; readonly costMs: number; readonly isAtTarget: boolean }
    | undefined;
  #scoredAtMs = 0;
  /** The age of the weights in training when a version was last scored here. */
  #scoredAtAge: number | undefined;

  constructor(options: SharedEvaluationOptions) {
    this.#options = options;
    this.#startedAt = options.monotonic();
  }

  /** The time until the weights in training are to be evaluated here, as things stand; 0 if that is now. */
  dueInMs(): number {
    const { self, model, progress, isFresh } = this.#options;
    const ages = { age: progress().age, scoredAtAge: this.#scoredAtAge, evaluatedAge: this.#own?.age };
    if (!this.#isTraining() && lacksLastFigures(ages)) return 0;
    const colleagues = this.#colleagues();
    // A validator of release 0.4.0 has a loss without saying what it has evaluated. Nothing can be borrowed from it.
    const takingTurns = [...colleagues].filter(([, { loss, evaluation }]) => loss === null || evaluation !== undefined);
    const order = proposerOrder(model().uid, 0, [self, ...takingTurns.map(([peer]) => peer)]);
    const dueAtMs = trainingEvaluationAtMs({
      rank: order.indexOf(self),
      validators: order.length,
      costMs: this.#costMs(),
      lastAtMs: this.#own?.atMs,
      hasFigures: (progress().evaluation ?? this.toBorrow()) !== undefined,
      needsOwn: this.#needsOwn() || (!isFresh && this.#own === undefined),
    });
    return Math.max(0, dueAtMs - this.#nowMs());
  }

  /** The weights of this age were evaluated here. */
  evaluated(measured: Measurements, age: number, costMs: number): void {
    this.#own = { atMs: this.#nowMs(), age, costMs, isAtTarget: this.#meetsTarget(measured) };
  }

  /** The newest figures of a colleague, if they are to be shown here. They never meet the target. */
  toBorrow(): Figures | undefined {
    const own = this.#own;
    // A loss in a report also says that the trainer runs.
    if (this.#options.progress().age === 0 || this.#needsOwn() || !isWorthSharing(this.#costMs())) return undefined;
    if (own !== undefined && this.#nowMs() < own.atMs + pauseAfter(own.costMs)) return undefined;
    const newest = this.#newest();
    if (newest?.evaluation === undefined || newest.evaluation.age <= (own?.age ?? -1)) return undefined;
    const { loss, accuracy, metrics, evaluation } = newest;
    return {
      loss: loss ?? undefined,
      accuracy: accuracy ?? undefined,
      metrics,
      evaluation: { ...evaluation, isBorrowed: true },
    };
  }

  /**
   * What to do about the best version now.
   * @param isAwaited whether the gate waits for a verdict on it
   */
  measurementOf(cid: string, bestForMs: number, isAwaited: boolean): VersionMeasurement {
    const { spec } = this.#options.model();
    const earlier = this.#earlierInTurn(cid);
    const metrics = reportedMetrics(cid, earlier);
    return versionMeasurementOf({
      rank: earlier.length,
      costMs: this.#costMs(),
      needsOwn: isAwaited || this.#needsOwn() || this.#meetsTarget({ metrics }),
      hasGate: spec.serving?.gate !== undefined,
      holdsUpOthers: hasCommonRounds(spec) && this.#options.members().length > 1,
      isReported: metrics !== undefined,
      bestForMs,
      sinceScoreMs: this.#nowMs() - this.#scoredAtMs,
      trainedMs: this.#nowMs(),
    });
  }

  /** A version was measured here, and so was the baseline. */
  scored(): void {
    this.#scoredAtMs = this.#nowMs();
    this.#scoredAtAge = this.#options.progress().age;
  }

  /** The metrics that a colleague has measured for the best version, to be shown here. They never meet the target. */
  borrowedMetricsOf(cid: string): Metrics | undefined {
    if (!this.#isTraining() || !isWorthSharing(this.#costMs())) return undefined;
    const metrics = reportedMetrics(cid, this.#earlierInTurn(cid));
    return this.#meetsTarget({ metrics }) ? undefined : metrics;
  }

  #nowMs(): number {
    return this.#options.monotonic() - this.#startedAt;
  }

  #isTraining(): boolean {
    const { gate, model } = this.#options;
    return (gate?.state(model().uid) ?? 'train') === 'train';
  }

  #needsOwn(): boolean {
    return !this.#isTraining() || this.#own?.isAtTarget === true || this.#meetsTarget(this.#newest() ?? {});
  }

  #meetsTarget(measured: Measurements): boolean {
    const { target } = this.#options.model().spec.learning;
    return target !== undefined && meets(target, metricOf(measured, target.metric));
  }

  /** The lowest claim counts, so a liar can only make this validator evaluate sooner. */
  #costMs(): number {
    if (this.#own !== undefined) return this.#own.costMs;
    const reported = [...this.#colleagues().values()].flatMap(({ evaluation }) => evaluation?.milliseconds ?? []);
    return reported.length === 0 ? ASSUMED_EVALUATION_MS : Math.min(MAX_REPORTED_MS, ...reported);
  }

  /** The report with the newest evaluation that its sender has made itself. An age far above ours would stay the newest for good. */
  #newest(): ModelReport | undefined {
    const { model, progress } = this.#options;
    const maxAge = progress().age + everyAgeOf(model().spec);
    const ageOf = ({ evaluation, loss }: ModelReport): number =>
      evaluation === undefined || evaluation.isBorrowed || loss === null || evaluation.age > maxAge
        ? -1
        : evaluation.age;
    return [...this.#colleagues().values()].filter((one) => ageOf(one) >= 0).sort((a, b) => ageOf(b) - ageOf(a))[0];
  }

  /** The reports of those whose turn to measure a version comes before ours, in that order. */
  #earlierInTurn(cid: string): readonly ModelReport[] {
    const { self } = this.#options;
    const colleagues = this.#colleagues();
    const order = proposerOrder(cid, 0, [self, ...colleagues.keys()]);
    return order.slice(0, order.indexOf(self)).flatMap((peer) => colleagues.get(peer) ?? []);
  }

  /** The other trainers that can take a turn, by peer id. */
  #colleagues(): ReadonlyMap<string, ModelReport> {
    const { self, members, reportOf, isConvicted, isAlike, model } = this.#options;
    const { uid } = model();
    return new Map(
      members().flatMap((peer) => {
        const report = peer === self || isConvicted?.(peer) ? undefined : reportOf?.(peer, uid);
        return report !== undefined && report.problem === undefined && isAlike(report) ? [[peer, report] as const] : [];
      }),
    );
  }
}

const reportedMetrics = (cid: string, reports: readonly ModelReport[]): Metrics | undefined =>
  reports.find(({ best }) => best?.cid === cid && best.metrics !== undefined)?.best?.metrics;
