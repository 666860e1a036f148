import { z } from 'zod';
import type { Findings } from '../../network/audit/index.ts';
import { chainAddressText, count } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import { KEPT_PERIODS } from './periods.ts';
import { MAX_WORK, type PayRules, type Row } from './sheet.ts';

const MILLIONTHS = 1_000_000;

const number = z.number();
const byKey = <T extends z.ZodType>(value: T) => z.record(z.string(), value);
const tallySchema = z.object({ claimed: number, audited: number, failed: number, doubted: number, stride: number });
const accountSchema = z.object({
  /** Steps in doubt that have not been set against claims yet. */
  debt: number,
  /** The falls of the loss below its record that the key's models have caused, */
  records: number,
  /** all falls less all rises that they have caused, */
  net: number,
  /** and the gain that was entered for it. */
  entered: number,
});
const jobSchema = z.object({
  /** The lowest validation loss so far. */
  record: number.optional(),
  accounts: byKey(accountSchema),
  periods: byKey(
    z.object({ bonded: z.array(chainAddressText), tallies: byKey(tallySchema), steps: byKey(tallySchema).optional() }),
  ),
});
const ledgerSchema = z.object({
  v: z.literal(1),
  jobs: z.array(z.tuple([count, jobSchema])),
  rules: z.literal([1, 2]).optional(),
});
type JobEntry = z.output<typeof jobSchema>;

/** Where work is entered. */
export interface Entry {
  readonly job: number;
  readonly period: number;
  /** The key that has done it. */
  readonly key: Address;
  /** How the job pays. Default: `audits`. */
  readonly pay?: 'audits' | 'gain';
}

/** The work of all validators, by job and period, as this validator has seen it. */
export class Ledger {
  readonly #jobs: Map<number, JobEntry>;
  /** By job: the last period that `watch` was called for since the start, and the bonds then. */
  readonly #watched = new Map<number, { readonly period: number; readonly bonded: readonly Address[] }>();
  #rules: PayRules | undefined;
  #changes = 0;

  /** @param json a result of `toJSON` @throws ZodError if it is not */
  constructor(json?: unknown) {
    const stored = json === undefined ? undefined : ledgerSchema.parse(json);
    this.#jobs = new Map(stored?.jobs);
    this.#rules = stored?.rules;
  }

  /** The rules of pay in the last vote. Undefined before the first, and if release 0.3.0 has written the ledger. */
  get rules(): PayRules | undefined {
    return this.#rules;
  }

  noteRules(rules: PayRules): void {
    if (rules !== this.#rules) this.#changes += 1;
    this.#rules = rules;
  }

  /** Grows with each change that should be saved. */
  get changes(): number {
    return this.#changes;
  }

  /**
   * Enters findings of audits. A period may have no draw, and one failed draw may stand for the claims of several periods. So doubts that
   * exceed a period's claims are carried over, or cheating would pay in each period without a draw.
   */
  addFindings(entry: Entry, findings: Findings): void {
    const { tally, account } = this.#open(entry, stepsListOf(entry));
    tally.claimed += findings.claimed;
    // The first claims of a validator are always drawn from, so these are covered by a draw of this period or an earlier one.
    tally.audited = Math.max(1, tally.audited + findings.audited);
    tally.failed += findings.failed;
    tally.stride = Math.max(tally.stride, findings.stride);
    account.debt += findings.doubted;
    const settled = Math.min(account.debt, tally.claimed / 2 - tally.doubted);
    account.debt -= settled;
    tally.doubted += settled;
  }

  /** Enters steps of this validator. They count only as far as auditors confirm them. */
  addOwn(entry: Entry, steps: number): void {
    this.#open(entry, stepsListOf(entry)).tally.claimed += steps;
  }

  /**
   * Enters what a merge has done to the validation loss. A key gains only where the loss falls below its record, so repairs earn nothing.
   * And it gains no more than its models have lowered the loss on balance, so the lucky half of noise earns nothing.
   */
  addMerge(entry: Entry, { before, after }: { readonly before: number; readonly after: number }): void {
    if (!Number.isFinite(before) || !Number.isFinite(after)) return;
    const { job, tally, account } = this.#open(entry, 'tallies');
    const record = Math.min(job.record ?? before, before);
    job.record = Math.min(record, after);
    account.records += record - job.record;
    account.net += before - after;
    const gain = Math.max(0, Math.min(account.records, account.net) - account.entered);
    account.entered += gain;
    tally.claimed += gain * MILLIONTHS;
    tally.audited += 1;
  }

  /** Notes who has promised to work now. Call it every few seconds. @param bonded empty while the job is not trained */
  watch(job: number, period: number, bonded: readonly Address[]): void {
    const last = this.#watched.get(job);
    this.#watched.set(job, { period, bonded });
    const known = this.#jobs.get(job)?.periods[period]?.bonded ?? [];
    const before = last?.period === period - 1 ? last.bonded : known;
    const still = before.filter((key) => bonded.includes(key));
    if (still.length !== known.length) this.#period(job, period).row.bonded = still;
  }

  /** The steps that a key has claimed. */
  claimed(entry: Entry): number {
    return this.#jobs.get(entry.job)?.periods[entry.period]?.[stepsListOf(entry)]?.[entry.key]?.claimed ?? 0;
  }

  /** The rows of the periods from `first` to `last`, oldest first. */
  rows(first: number, last: number): readonly Row[] {
    const rows = [...this.#jobs].flatMap(([job, { periods }]) =>
      Object.entries(periods).map(([period, { bonded, tallies, steps }]) => ({
        job,
        period: Number(period),
        bonded,
        tallies: listOf(tallies),
        ...(steps && { steps: listOf(steps) }),
      })),
    );
    return rows.filter(({ period }) => period >= first && period <= last).sort((a, b) => a.period - b.period);
  }

  /** Forgets old periods, and jobs that have none left and have ended. */
  prune(period: number, isRunning: (job: number) => boolean): void {
    for (const [id, job] of this.#jobs) {
      for (const old of Object.keys(job.periods)) if (Number(old) < period - KEPT_PERIODS) delete job.periods[old];
      if (Object.keys(job.periods).length === 0 && !isRunning(id)) this.#jobs.delete(id);
    }
    for (const id of this.#watched.keys()) if (!isRunning(id)) this.#watched.delete(id);
  }

  toJSON(): unknown {
    return { v: 1, jobs: [...this.#jobs], rules: this.#rules };
  }

  #period(id: number, period: number) {
    this.#changes += 1;
    const job = this.#jobs.get(id) ?? { accounts: {}, periods: {} };
    this.#jobs.set(id, job);
    job.periods[period] ??= { bonded: [], tallies: {} };
    return { job, row: job.periods[period] };
  }

  #open({ job: id, period, key }: Entry, list: 'tallies' | 'steps') {
    const { job, row } = this.#period(id, period);
    const tallies = row[list] ?? {};
    row[list] = tallies;
    const tally = tallies[key] ?? { claimed: 0, audited: 0, failed: 0, doubted: 0, stride: 0 };
    const account = job.accounts[key] ?? { debt: 0, records: 0, net: 0, entered: 0 };
    tallies[key] = tally;
    job.accounts[key] = account;
    return { job, tally, account };
  }
}

const stepsListOf = ({ pay }: Entry): 'tallies' | 'steps' => (pay === 'gain' ? 'steps' : 'tallies');

const whole = (value: number): number => Math.min(MAX_WORK, Math.max(0, Math.round(value)));

const listOf = (tallies: Record<string, z.output<typeof tallySchema>>): Row['tallies'] =>
  Object.entries(tallies).map(([key, { claimed, audited, failed, doubted, stride }]) => ({
    key: key as Address,
    claimed: whole(claimed),
    audited: whole(audited),
    failed: whole(failed),
    doubted: whole(doubted),
    stride: whole(stride),
  }));
