import { z } from 'zod';
import { type Findings, findingsSchema, standingOf, sumOfFindings } from '../../network/audit/index.ts';
import { count } from '../../network/membership/index.ts';

const HOUR_MS = 3_600_000;
/** Findings are kept by the hour, for this many. */
const HOURS = 24;

/** The first claim of a validator that has not been counted. Runs only grow, and so do the counters of a run. */
export interface Mark {
  readonly run: number;
  readonly counter: number;
}

/** One validator's work on one model. */
export interface Subject {
  readonly peerId: string;
  /** uid of the model. */
  readonly model: string;
}

const entrySchema = z.object({
  peerId: z.string(),
  model: z.string(),
  mark: z.object({ run: count, counter: count }),
  /** Hours since 1970, and what was found in each. */
  hours: z.array(z.tuple([z.int(), findingsSchema])),
});
type Entry = z.output<typeof entrySchema>;

const bookSchema = z.object({ v: z.literal(1), run: count, entries: z.array(entrySchema) });

export const keyOf = ({ peerId, model }: Subject): string => `${peerId}/${model}`;

/** What a validator must remember about audits after a restart: its own last run, and the marks and findings of those that it audits. */
export class AuditBook {
  readonly #now: () => number;
  readonly #entries = new Map<string, Entry>();
  #run = 0;
  #changes = 0;

  /** @param now unix milliseconds @param json a result of `toJSON` @throws ZodError if it is not */
  constructor(now: () => number, json?: unknown) {
    this.#now = now;
    if (json === undefined) return;
    const { run, entries } = bookSchema.parse(json);
    this.#run = run;
    for (const entry of entries) this.#entries.set(keyOf(entry), entry);
  }

  /** Grows with each change that should be saved. */
  get changes(): number {
    return this.#changes;
  }

  /** A number for a new run. It is at least the time, so it also grows if the volume was lost. */
  nextRun(): number {
    this.#run = Math.max(this.#run + 1, Math.floor(this.#now()));
    this.#changes += 1;
    return this.#run;
  }

  mark(subject: Subject): Mark | undefined {
    return this.#entries.get(keyOf(subject))?.mark;
  }

  advance({ peerId, model }: Subject, mark: Mark): void {
    const key = keyOf({ peerId, model });
    this.#entries.set(key, { peerId, model, mark, hours: this.#entries.get(key)?.hours ?? [] });
    this.#changes += 1;
  }

  /** Adds findings about claims below the mark. */
  add(subject: Subject, findings: Findings): void {
    const entry = this.#entries.get(keyOf(subject));
    if (entry === undefined) return;
    const hour = this.#hour();
    const kept = this.#ofLastDay(entry);
    const earlier = kept.flatMap(([at, found]) => (at === hour ? [found] : []));
    entry.hours = [...kept.filter(([at]) => at !== hour), [hour, sumOfFindings([...earlier, findings])]];
    this.#changes += 1;
  }

  /** The findings of the last day. */
  findings(subject: Subject): Findings {
    const entry = this.#entries.get(keyOf(subject));
    return sumOfFindings(entry === undefined ? [] : this.#ofLastDay(entry).map(([, found]) => found));
  }

  /** By peer id: what audits leave of a reputation. The worst model counts. */
  standings(): ReadonlyMap<string, number> {
    const standings = new Map<string, number>();
    for (const entry of this.#entries.values())
      standings.set(entry.peerId, Math.min(standings.get(entry.peerId) ?? 1, standingOf(this.findings(entry))));
    return standings;
  }

  /** Forgets validators and models that have been gone for a day. Others keep their marks for ever, or they could repeat old claims. */
  prune(isInCharter: (subject: Subject) => boolean): void {
    for (const [key, entry] of this.#entries) {
      if (this.#ofLastDay(entry).length > 0 || isInCharter(entry)) continue;
      this.#entries.delete(key);
      this.#changes += 1;
    }
  }

  toJSON(): unknown {
    return { v: 1, run: this.#run, entries: [...this.#entries.values()] };
  }

  #hour(): number {
    return Math.floor(this.#now() / HOUR_MS);
  }

  /** Hours far ahead are left out too. They come from a wrong clock. */
  #ofLastDay({ hours }: Entry): Entry['hours'] {
    const hour = this.#hour();
    return hours.filter(([at]) => Math.abs(hour - at) < HOURS);
  }
}
