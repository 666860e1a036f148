import type { Charter } from '../../network/membership/index.ts';
import type { FullReport } from '../../network/overlay/index.ts';

/** Time that a validator is given to stop training by the earlier spec, after it has got a new one. */
const RESTART_MS = 10_000;
/** Time that a validator is given to evaluate its model, after it has read changed data. */
const EVALUATE_MS = 60_000;

type Named = FullReport['models'][number];

/** The generation of a model's spec, and the first known charter that has it. */
export interface SpecSince {
  readonly generation: number;
  readonly seq: number;
}

/** The specs of a charter by the uid of their model. @param before those of the charter before */
export function specsOf(
  { models, seq }: Charter,
  before?: ReadonlyMap<string, SpecSince>,
): ReadonlyMap<string, SpecSince> {
  return new Map(
    models.map(({ uid, generation }) => {
      const known = before?.get(uid);
      return [uid, known?.generation === generation ? known : { generation, seq }];
    }),
  );
}

/** What is remembered of one model on one validator. Times are monotonic ms. */
interface Seen {
  readonly sent: Named;
  /** Since when it is assumed to run a generation that it does not report. */
  readonly runs: { readonly generation: number; readonly from: number } | undefined;
  /** The last loss on the earlier data, and until when it is ignored. */
  readonly stale: { readonly loss: number | null; readonly until: number } | undefined;
}

/**
 * Finds out which spec and data the reports of one validator are about. Validators up to release 0.2.0 do not name the generation of the spec, and
 * repeat their last measurement after they have read changed data.
 */
export class ReportGenerations {
  #seen = new Map<string, Seen>();

  /** The report with a generation for each model, and without measurements on earlier data. @param now monotonic ms */
  complete(report: FullReport, specs: ReadonlyMap<string, SpecSince>, now: number): FullReport {
    const seen = new Map<string, Seen>();
    const models = report.models.map((sent): Named => {
      const spec = specs.get(sent.uid);
      if (spec === undefined) return sent;
      const before = this.#seen.get(sent.uid);
      const hasSpec = (sent.underCharter ?? report.charterSeq) >= spec.seq;
      const runs = hasSpec ? runsOf(sent, spec, before, now) : undefined;
      const stale = staleOf(sent, before, now);
      seen.set(sent.uid, { sent, runs, stale });
      const isRunning = spec.generation <= 1 || (runs !== undefined && now >= runs.from);
      const generation = sent.generation ?? sent.data?.generation ?? spec.generation - (isRunning ? 0 : 1);
      return { ...sent, generation, ...(stale === undefined ? {} : { loss: null, accuracy: null, metrics: {} }) };
    });
    this.#seen = seen;
    return { ...report, models };
  }
}

function runsOf(sent: Named, { generation }: SpecSince, before: Seen | undefined, now: number): Seen['runs'] {
  // A model that has just been restarted has neither measurements nor a problem.
  if (sent.loss === null && sent.problem === undefined) return { generation, from: now };
  return before?.runs?.generation === generation ? before.runs : { generation, from: now + RESTART_MS };
}

function staleOf(sent: Named, before: Seen | undefined, now: number): Seen['stale'] {
  if (before === undefined || sent.loss === null) return undefined;
  const until = now + EVALUATE_MS;
  const isChanged = before.sent.data !== undefined && before.sent.data.digest !== sent.data?.digest;
  const stale = isChanged ? { loss: before.sent.loss, until } : before.stale;
  if (stale?.loss !== sent.loss) return undefined;
  if (sent.loading !== undefined || sent.problem !== undefined) return { ...stale, until };
  return now < stale.until ? stale : undefined;
}
