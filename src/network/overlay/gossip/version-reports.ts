/** What a report says about the stored versions of a model, and about its gate. Only members of the same owner get it. */
import { z } from 'zod';
import { Comparison, Lead, METRIC_NAMES, type Metrics } from '../../../api/index.ts';
import { cidText, count } from '../../membership/index.ts';

export const MAX_DATA_NAME = 128;

/** Metrics of later releases are left out. */
export const reportedMetrics: z.ZodType<Metrics> = z.object(
  Object.fromEntries(METRIC_NAMES.map((name) => [name, z.number().exactOptional()])),
);

/** A version that the sender keeps. A validator that joined later knows less about it. */
export const StoredVersionReport = z.object({
  cid: cidText,
  age: count,
  updates: count.exactOptional(),
  /** When it was certified, in unix milliseconds on the sender's clock. */
  at: count.exactOptional(),
  voters: count.exactOptional(),
  data: z
    .object({ digest: z.string().regex(/^[0-9a-f]{12}$/), name: z.string().max(MAX_DATA_NAME).exactOptional() })
    .exactOptional(),
  /** On the test rows of the data that it was trained on. */
  metrics: reportedMetrics.exactOptional(),
  /** With common rounds: on the validation rows of all members. */
  commonLoss: z.number().exactOptional(),
  lead: Lead.exactOptional(),
  /** Only for an earlier version: when it stopped answering, in unix milliseconds on the sender's clock. */
  until: count.exactOptional(),
  /** It may have results of a convicted worker. */
  isWithdrawn: z.literal(true).exactOptional(),
});
export type StoredVersionReport = Readonly<z.output<typeof StoredVersionReport>>;

/** The best version since the last change of data or spec, while the gate keeps it from answering. */
export const HeldBackReport = z.object({
  cid: cidText,
  age: count,
  /**
   * - `measuring`: it has no figures yet.
   * - `worse`: it has lost too much of the served version's lead, or its labels are `reversed`.
   * - `incomparable`: the served version has no figures, since its data were replaced before it was measured.
   * - `manual`: the spec requires a promotion.
   * - `passed`: the sender lets it pass, and waits until most trainers do.
   */
  state: z.enum(['measuring', 'worse', 'incomparable', 'manual', 'passed']),
  /** The version that answers instead. */
  approved: z.object({ cid: cidText, age: count, lead: Lead.exactOptional() }),
  comparison: Comparison.exactOptional(),
  /** See reversalOf. */
  reversed: Lead.exactOptional(),
});
export type HeldBackReport = Readonly<z.output<typeof HeldBackReport>>;
