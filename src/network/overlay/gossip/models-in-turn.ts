import { type ModelReport, type Report, reportLimits } from './messages.ts';

/** A report with all models of its sender, also those that earlier reports have named. */
export interface FullReport extends Report {
  readonly models: readonly (ModelReport & {
    /** Number of the charter under which it was named, if that is not the charter of this report. */
    readonly underCharter?: number;
  })[];
}

interface Named {
  readonly model: ModelReport;
  readonly charterSeq: number;
  /** ms */
  readonly at: number;
}

/** Selects the items that fit into a report, round-robin. @param max number of items that fit */
export function roundRobin<T>(max: number): (all: readonly T[]) => readonly T[] {
  let next = 0;
  return (all) => {
    if (all.length <= max) return all;
    const from = next % all.length;
    next = from + max;
    return [...all.slice(from), ...all.slice(0, from)].slice(0, max);
  };
}

/**
 * All models of one validator. A report has room for a few, so a validator that learns more names them in turn. Those that a full report lacks are
 * taken from earlier ones.
 */
export class ModelsInTurn {
  readonly #keptMs: number;
  readonly #named = new Map<string, Named>();

  /** @param keptMs how long a model counts that is not named again */
  constructor(keptMs: number) {
    this.#keptMs = keptMs;
  }

  /** Adds the models of earlier reports to a new one. @param now monotonic time in milliseconds */
  complete(report: Report, now: number): FullReport {
    const { models, charterSeq } = report;
    if (models.length < reportLimits.models) this.#named.clear();
    for (const model of models) this.#named.set(model.uid, { model, charterSeq, at: now });
    for (const [uid, { at }] of this.#named) if (now - at > this.#keptMs) this.#named.delete(uid);
    if (this.#named.size <= models.length) return report;
    // Always in the same order, so that reports can be compared.
    const all = [...this.#named.values()];
    return {
      ...report,
      models: all.map((one) =>
        one.charterSeq === charterSeq ? one.model : { ...one.model, underCharter: one.charterSeq },
      ),
    };
  }
}
