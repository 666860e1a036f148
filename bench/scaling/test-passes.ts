/** The passes of one simulated validator over the test rows. The product decides when they are due. They change nothing, so they are only charged. */
import type { TrainingModel } from '../../src/network/membership/index.ts';
import type { ModelReport } from '../../src/network/overlay/index.ts';
import {
  SharedEvaluation,
  type SharedEvaluationOptions,
} from '../../src/validator/learn/measuring/shared-evaluation.ts';
import type { ModelProgress } from '../../src/validator/learn/task-progress.ts';
import type { Machine } from './machine.ts';

/** Only the presence of figures matters. */
const FIGURES = { loss: 1, accuracy: 0, metrics: { loss: 1 } } as const;

export interface TestPassesOptions
  extends Pick<SharedEvaluationOptions, 'self' | 'members' | 'reportOf' | 'monotonic'> {
  readonly model: TrainingModel;
  readonly machine: Machine;
  /** The price of a pass. */
  readonly passMs: number;
  readonly age: () => number;
  /** The CID of the best version. */
  readonly best: () => string | undefined;
}

export class TestPasses {
  readonly #options: TestPassesOptions;
  readonly #turns: SharedEvaluation;
  #evaluation: ModelReport['evaluation'];
  #best: { readonly cid: string; readonly since: number; isMeasured: boolean } | undefined;
  #hasBaseline = false;

  constructor(options: TestPassesOptions) {
    this.#options = options;
    this.#turns = new SharedEvaluation({
      ...options,
      model: () => options.model,
      progress: () => ({ age: options.age(), evaluation: this.#evaluation }) as ModelProgress,
      isAlike: () => true,
      isFresh: true,
    });
  }

  report(): Partial<ModelReport> {
    const [evaluation, best] = [this.#evaluation, this.#best];
    const version = best?.isMeasured ? { cid: best.cid, age: 0, updates: 0, metrics: FIGURES.metrics } : undefined;
    return { loss: null, ...(evaluation && { ...FIGURES, evaluation }), ...(version && { best: version }) };
  }

  /** Makes the passes that are due now. */
  async look(): Promise<void> {
    if (this.#turns.dueInMs() === 0) {
      const age = this.#options.age();
      const milliseconds = await this.#pass();
      this.#turns.evaluated(FIGURES, age, milliseconds);
      this.#evaluation = { age, milliseconds };
    }
    await this.#measureBest();
  }

  async #measureBest(): Promise<void> {
    const { monotonic } = this.#options;
    const cid = this.#options.best();
    if (cid === undefined) return;
    const best = this.#best?.cid === cid ? this.#best : { cid, since: monotonic(), isMeasured: false };
    this.#best = best;
    const measurement = this.#turns.measurementOf(cid, monotonic() - best.since, false);
    const needsBaseline = measurement === 'score' && !this.#hasBaseline;
    if (measurement === 'wait' || (best.isMeasured && !needsBaseline)) return;
    await this.#pass();
    if (needsBaseline) await this.#pass();
    best.isMeasured = true;
    this.#hasBaseline ||= needsBaseline;
    if (this.#hasBaseline) this.#turns.scored();
  }

  #pass(): Promise<number> {
    const { machine, passMs } = this.#options;
    return machine.onTrainingThread(() => ({ result: passMs, costs: { 'test rows': passMs } }));
  }
}
