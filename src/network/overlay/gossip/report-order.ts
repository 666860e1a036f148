import { dropOldest } from '../../../lib/base/index.ts';
import type { Report } from './messages.ts';

/** Maximum number of senders that are remembered: more than a charter can have members. */
const MAX_SENDERS = 4_096;
/** Maximum number of starts of a sender that are remembered. */
const MAX_RUNS = 32;
/** A report without a number counts, whatever its date, when the last one was heard longer ago than this. ms */
const OUTDATED_MS = 20_000;

/**
 * Recognises reports that arrive again, or after a newer one. Senders number their reports, so it does not matter what their clocks say.
 * Release 0.1.0 sends no numbers: its reports are ordered by their dates, as long as they keep coming.
 */
export class ReportOrder {
  readonly #now: () => number;
  /** The highest number of each run, by sender. */
  readonly #numbers = new Map<string, Map<number, number>>();
  /** The last date of senders without numbers, and when it was heard. */
  readonly #dates = new Map<string, { readonly date: number; readonly heardAt: number }>();

  /** @param now monotonic time in milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Whether the report is newer than all that came from this sender before. If so, it is remembered. */
  isNew(from: string, { at: date, sent }: Pick<Report, 'at' | 'sent'>): boolean {
    if (sent === undefined) {
      const last = this.#dates.get(from);
      const heardAt = this.#now();
      if (last !== undefined && date < last.date && heardAt - last.heardAt <= OUTDATED_MS) return false;
      dropOldest(this.#dates.set(from, { date, heardAt }), MAX_SENDERS);
      return true;
    }
    const numbers = this.#numbers.get(from) ?? new Map<number, number>();
    if (sent.number <= (numbers.get(sent.run) ?? -1)) return false;
    dropOldest(numbers.set(sent.run, sent.number), MAX_RUNS);
    dropOldest(this.#numbers.set(from, numbers), MAX_SENDERS);
    return true;
  }
}
