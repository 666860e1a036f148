import { dropOldest } from '../../../lib/base/index.ts';
import { type HeldReport, type ModelReport, type Report, reportLimits } from './messages.ts';

/** This many buffer maps of one validator are remembered. */
const MAX_REMEMBERED_MAPS = 512;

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
 * taken from earlier ones. The same holds for the buffer maps of earlier versions.
 */
export class ModelsInTurn {
  readonly #keptMs: number;
  readonly #named = new Map<string, Named>();
  /** By CID. */
  readonly #maps = new Map<string, { readonly held: HeldReport; readonly at: number }>();
  #run: number | undefined;

  /** @param keptMs how long a model counts that is not named again */
  constructor(keptMs: number) {
    this.#keptMs = keptMs;
  }

  /** Adds the models of earlier reports to a new one. @param now monotonic time in milliseconds */
  complete(report: Report, now: number): FullReport {
    return this.#withModels(this.#withMaps(report, now), now);
  }

  #withMaps(report: Report, now: number): Report {
    // A validator that has started again may have another volume.
    if (report.sent?.run !== this.#run) this.#maps.clear();
    this.#run = report.sent?.run;
    for (const held of report.held) {
      if (held.inTurn) this.#maps.set(held.cid, { held, at: now });
      else this.#maps.delete(held.cid);
    }
    for (const [cid, { at }] of this.#maps) if (now - at > this.#keptMs) this.#maps.delete(cid);
    dropOldest(this.#maps, MAX_REMEMBERED_MAPS);
    if (this.#maps.size === 0) return report;
    const inTurn = [...this.#maps.values()].map(({ held }) => held);
    return { ...report, held: [...report.held.filter((held) => !held.inTurn), ...inTurn] };
  }

  #withModels(report: Report, now: number): FullReport {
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
