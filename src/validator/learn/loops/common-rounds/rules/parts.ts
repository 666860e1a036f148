/** What validators bring to a round, and how those of one member add up. Pure. */
import { roundScale } from './calibration.ts';
import type { Losses } from './figures.ts';
import { meanOf, sharesByRows, sum } from './shares.ts';
import { type Stepped, withinLimits } from './state.ts';
import type { TestTotals } from './test-totals.ts';

export const MAX_ROWS = 1e12;

/** See harm.ts. */
export interface Verdict {
  readonly name: string;
  readonly harm: number;
}

export interface Contribution {
  /** The digest of its trained weights. Absent if it has not trained. */
  readonly weights?: string;
  readonly rows?: number;
  /** The TensorTypes in which it has trained. */
  readonly types?: string;
  /** Present if the weights repeat its change from so many rounds before. See stand-in.ts. */
  readonly late?: number;
  readonly losses?: Losses;
  /** On the changes of the last round. */
  readonly verdicts?: Verdict[];
  /** Its run has a further round after this one. See State.comparesAtOnce. */
  readonly goesOn?: true;
  /** See State.rowsAge. */
  readonly rowsAge?: number;
  /** With masks: the last result does harm on its rows. */
  readonly isHarmed?: true;
  /** With masks, once the run has ended: of the best weights. */
  readonly totals?: TestTotals;
}

/** A contribution whose weights are here. */
export interface Part extends Contribution {
  /** The member that it belongs to. An owner has a part for each seat. */
  readonly name: string;
  /** How far its weights are from the last result. It is not finite if one of their numbers is not. */
  readonly length: number;
}

/** The parts of a round, and the digest of the weights from which it began. */
export interface Changes {
  readonly base: string;
  readonly parts: readonly Part[];
}

export const digestsInChanges = (changes: Changes | undefined): readonly string[] =>
  changes === undefined ? [] : [changes.base, ...changes.parts.flatMap(({ weights }) => weights ?? [])];

/** Weights, and the factor with which their change enters an average. */
export interface Term {
  readonly digest: string;
  readonly factor: number;
}

/** Adds changes to the last result. @returns the sum, or what the server optimizer makes of it */
export type Average = (terms: readonly Term[]) => Promise<Stepped>;

export interface Pooled {
  readonly terms: readonly Term[];
  readonly length: number;
  readonly rows: number | undefined;
  readonly losses: Losses | undefined;
  readonly isRefused: boolean;
  readonly isLate: boolean;
}

function byRows<T extends Part>(parts: readonly T[]): readonly (T & { readonly share: number })[] {
  const shares = sharesByRows(parts.map(({ rows }) => rows));
  return parts.map((part, at) => ({ ...part, share: shares[at] ?? 0 }));
}

/** Within one owner, rows count as they are. */
export function pool(parts: readonly Part[]): Pooled {
  const trained = byRows(parts.filter(({ weights, length }) => weights !== undefined && Number.isFinite(length)));
  const measured = byRows(parts.filter(({ losses }) => losses !== undefined));
  const lossOf = (which: 'result' | 'rival'): number =>
    withinLimits(meanOf(measured, ({ losses }) => losses?.[which] ?? 0));
  const fitted = byRows(parts.filter(({ losses }) => losses?.scale !== undefined));
  const scale = fitted.length > 0 && { scale: roundScale(meanOf(fitted, ({ losses }) => losses?.scale ?? 1)) };
  const rows = trained.flatMap((part) => part.rows ?? []);
  return {
    terms: trained.map(({ weights = '', share }) => ({ digest: weights, factor: share })),
    length: sum(trained.map(({ share, length }) => share * length)),
    rows: rows.length === 0 ? undefined : Math.min(MAX_ROWS, sum(rows)),
    losses: measured.length === 0 ? undefined : { result: lossOf('result'), rival: lossOf('rival'), ...scale },
    isRefused: parts.some(({ length }) => !Number.isFinite(length)),
    isLate: trained.some(({ late }) => late !== undefined),
  };
}
