import { REASONS } from '../../../api/index.ts';
import { errorMessage } from '../../../lib/base/index.ts';
import type { Problems } from '../../problems.ts';

/** After how long without an accepted model this is reported. Neighbours restart faster than that. */
const ALONE_MS = 60_000;

export interface DeliveriesOptions {
  readonly model: { readonly uid: string; readonly name: string };
  readonly problems: Problems;
  /** Milliseconds, never going back. */
  readonly monotonic: () => number;
}

/**
 * Watches whether neighbours accept a model that is sent to them. A validator whose model is never
 * accepted learns alone. No other figure shows that, so it is reported as a problem.
 */
export class Deliveries {
  /** The key of its problem. */
  readonly #problemKey: string;
  readonly #options: DeliveriesOptions;
  /** When the first send failed since the last one that succeeded. */
  #since: number | undefined;

  constructor(options: DeliveriesOptions) {
    this.#options = options;
    this.#problemKey = `deliveries/${options.model.uid}`;
  }

  taken(): void {
    this.#since = undefined;
    this.clearProblem();
  }

  /** To be called when the model is no longer trained here. */
  clearProblem(): void {
    this.#options.problems.clear(this.#problemKey);
  }

  failed(error: unknown): void {
    const { model, problems, monotonic } = this.#options;
    this.#since ??= monotonic();
    const seconds = Math.round((monotonic() - this.#since) / 1000);
    if (seconds * 1000 < ALONE_MS) return;
    const why = errorMessage(error);
    const message = `No other validator has accepted model ${model.name} from this one for ${seconds} s, so it learns alone: ${why}`;
    problems.set(this.#problemKey, { reason: REASONS.LearnsAlone, message });
  }
}
