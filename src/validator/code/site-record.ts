/** What the code of this site has told of its run. It outlasts pods and restarts, in `site/record.json`. Format version 1. */
import { z } from 'zod';
import { MAX_SITE_WARNINGS, MAX_WARNING_LENGTH, SiteReport } from '../../api/index.ts';
import { deepEqual, defined, oneAtATime } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { RunEnd } from '../../ml/learning/index.ts';
import type { Result } from './messages.ts';

/** A metric may stay as it is for a round or two, for example if the model still predicts one class. */
const BLIND_ROUNDS = 3;
/** The times of so many rounds are remembered. */
const TIMED_ROUNDS = 9;
const BLIND =
  'The evaluation gives the same for the trained weights and for the first ones, so it says nothing about the pulled file. ' +
  'Let it measure the model that is exchanged. To exchange a moving average too, join a ModuleDict of both.';

const recordSchema = SiteReport.extend({
  v: z.literal(1),
  /** The digest of the code and its settings. */
  run: z.string(),
  /** The last round whose evaluation did not depend on the weights, while none has. */
  blindUntil: z.int().exactOptional(),
  seesWeights: z.literal(true).exactOptional(),
  /** The version with which the code has ended the run, and what was found then. */
  end: z
    .object({ version: z.string(), warnings: z.array(z.string()), mismatch: SiteReport.shape.mismatch })
    .exactOptional(),
});
type Stored = z.output<typeof recordSchema>;

export class SiteRecord {
  readonly #file: string;
  readonly #disk: Disk;
  readonly #inTurn = oneAtATime();
  #times: readonly number[] = [];
  #record: Stored;
  #saved: Stored | undefined;
  /** Those of the last round, with `train_` before their names. */
  ofTraining: Readonly<Record<string, number>> = {};
  /** Whether the code has a function predict. Undefined until it has joined. */
  predicts: boolean | undefined;

  constructor(file: string, disk: Disk, run: string) {
    this.#file = file;
    this.#disk = disk;
    this.#record = { v: 1, run };
  }

  get run(): string {
    return this.#record.run;
  }

  get endedWith(): string | undefined {
    return this.#record.end?.version;
  }

  get report(): SiteReport {
    const { v: _v, run: _run, blindUntil = 0, seesWeights, end, warnings: own = [], ...told } = this.#record;
    const isBlind = seesWeights === undefined && blindUntil >= (end === undefined ? BLIND_ROUNDS : 1);
    const warnings = [...(isBlind ? [BLIND] : []), ...(end?.warnings ?? []), ...own].slice(0, MAX_SITE_WARNINGS);
    return {
      ...told,
      ...defined({ mismatch: end?.mismatch }),
      ...(warnings.length > 0 && { warnings: warnings.map((one) => one.slice(0, MAX_WARNING_LENGTH)) }),
    };
  }

  /** To be called once, before anything is told. A damaged file counts as none. @throws the disk's error */
  async load(): Promise<void> {
    const bytes = await readIfThere(this.#disk, this.#file);
    const stored = bytes && jsonIfValid(Buffer.from(bytes).toString(), recordSchema);
    if (stored?.run === this.run) this.#record = this.#saved = stored;
  }

  /** @throws the disk's error */
  save(): Promise<void> {
    return this.#inTurn(async () => {
      const record = this.#record;
      if (deepEqual(record, this.#saved)) return;
      await replaceFile(this.#disk, this.#file, Buffer.from(JSON.stringify(record)));
      this.#saved = record;
    });
  }

  started({ predicts }: Pick<Result, 'predicts'>): void {
    this.predicts = predicts === true;
  }

  warned({ warnings }: Pick<Result, 'warnings'>): void {
    if (!warnings?.length) return;
    const all = new Set([...(this.#record.warnings ?? []), ...warnings]);
    this.#record = { ...this.#record, warnings: [...all].slice(0, MAX_SITE_WARNINGS) };
  }

  trained(round: number, { rows, usesGpu, finished, idle }: Result, metrics: Readonly<Record<string, number>>): void {
    const { endedAfter, end: _end, metrics: _metrics, ...rest } = this.#record;
    const last = idle ? Math.min(round - 1, endedAfter ?? round) : round;
    // A site that sits a round out still has its rows.
    const told = defined({ rows: rows === 0 ? (rest.rows ?? 0) : (rows ?? undefined), usesGpu: usesGpu ?? undefined });
    this.#record = { ...rest, ...told, ...(finished && { endedAfter: last }) };
    if (!idle) this.ofTraining = metrics;
  }

  /** @param milliseconds for which the code has trained in a round */
  took(milliseconds: number): void {
    this.#times = [...this.#times, Math.round(milliseconds)].slice(-TIMED_ROUNDS);
  }

  evaluated(round: number, { blind, error }: Result): void {
    if (round === 0 || error !== undefined || this.#record.seesWeights) return;
    const blindUntil = Math.max(round, this.#record.blindUntil ?? 0);
    this.#record = { ...this.#record, ...(blind ? { blindUntil } : { seesWeights: true }) };
  }

  ended(version: string, { metrics, warnings, mismatch }: RunEnd): void {
    const roundMilliseconds = this.#times.toSorted((a, b) => a - b)[(this.#times.length - 1) >> 1];
    this.#record = {
      ...this.#record,
      ...(roundMilliseconds !== undefined && { roundMilliseconds }),
      metrics: { ...metrics, ...this.ofTraining },
      end: { version, warnings: [...warnings], ...defined({ mismatch }) },
    };
  }
}
