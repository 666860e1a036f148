import { free } from '../../../lib/base/index.ts';

const second = 1000;
/** How long auditors have to ask for a state, from the time at which its claim is taken to be signed. */
export const KEEP_MS = 10 * second;
/** While there is room, states are kept for as long as an auditor waits: its draw may be queued behind slow steps. */
const LINGER_MS = 120 * second;
/**
 * A busy machine can need more than either time for a single step or report. So a state also outlasts this many later reports.
 */
const MIN_LATER_REPORTS = 3;
/** What a state costs besides its bytes. */
const OVERHEAD_BYTES = 1024;

export interface KeptStatesOptions {
  readonly stateBytes: number;
  /** The most bytes to keep now. One state is kept even if it is larger. */
  readonly budget: () => number;
  /** Milliseconds, never going back. */
  readonly now: () => number;
  /** How often claims have been taken for a report. Without it, only the time counts. */
  readonly reports?: () => number;
}

/** The start states of own claims. None is dropped before auditors have had their time: without room, an update is not claimed. */
export class KeptStates {
  readonly #options: KeptStatesOptions;
  /** By counter, the oldest first. */
  readonly #kept = new Map<number, { readonly state: Uint8Array; takenAt: number; report: number }>();
  /** Memory for the next states. Claims are taken in groups, so states are dropped in groups. */
  readonly #spare: Uint8Array[] = [];

  constructor(options: KeptStatesOptions) {
    this.#options = options;
  }

  /** Memory for another state, if possible that of a dropped one; undefined if there is no room. */
  allocate(): Uint8Array | undefined {
    const { stateBytes, budget, now, reports } = this.#options;
    const room = Math.max(1, Math.floor(budget() / (stateBytes + OVERHEAD_BYTES)));
    const time = now();
    for (const [counter, { state, takenAt, report }] of this.#kept) {
      if (time - takenAt < (this.#kept.size >= room ? KEEP_MS : LINGER_MS)) break;
      if (reports !== undefined && reports() - report < Math.min(MIN_LATER_REPORTS, room - 1)) break;
      this.#kept.delete(counter);
      this.#spare.push(state);
    }
    const left = Math.max(0, room - this.#kept.size);
    for (const surplus of this.#spare.splice(left)) free(surplus);
    // V8 marks its whole heap whenever arrays have grown by a few megabytes, so they grow in few steps.
    const more = this.#spare.length > 0 ? 0 : Math.min(left, Math.max(1, this.#kept.size));
    for (let i = 0; i < more; i++) this.#spare.push(new Uint8Array(stateBytes));
    return this.#spare.pop();
  }

  keep(counter: number, state: Uint8Array): void {
    this.#kept.set(counter, { state, takenAt: Number.POSITIVE_INFINITY, report: 0 });
  }

  /** Starts the time of a state. */
  markTaken(counter: number): void {
    const kept = this.#kept.get(counter);
    if (kept === undefined) return;
    kept.takenAt = this.#options.now();
    kept.report = this.#options.reports?.() ?? 0;
  }

  get(counter: number): Uint8Array | undefined {
    return this.#kept.get(counter)?.state;
  }
}
