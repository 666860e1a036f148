import { z } from 'zod';
import { chainAddressText, count, MAX_ACCUSED, MAX_CHARTER_JOBS } from '../../network/membership/index.ts';
import { KEPT_PERIODS } from './periods.ts';
import { memberSchema, perKey } from './statement-schemas.ts';

/** More than any validator can do in a period. Sums over all keys stay safe integers. */
export const MAX_WORK = 2 ** 40;
const work = count.max(MAX_WORK);

/** The version of the rules of pay. 1 is that of release 0.3.0. */
export type PayRules = 1 | 2;
export const NEWEST_RULES: PayRules = 2;

const tallies = perKey(
  z.object({ key: chainAddressText, claimed: work, audited: work, failed: work, doubted: work, stride: work }),
);

const rowSchema = z.object({
  job: count,
  period: count,
  /** The keys that held a bond during all of the period. Empty unless the job was trained all that time. */
  bonded: perKey(chainAddressText),
  /**
   * As `Tally`. That of the author has the steps that it took. With `pay: gain`, `claimed` is the gain in millionths, and `audited` the number
   * of merged models.
   */
  tallies,
  /** With `pay: gain`: the tallies of steps. */
  steps: tallies.exactOptional(),
});

export const sheetSchema = z.object({
  rows: z
    .array(rowSchema)
    .max(MAX_CHARTER_JOBS * KEPT_PERIODS)
    .readonly(),
  /** The keys against which the author has checked evidence. */
  convicted: perKey(z.object({ key: chainAddressText, offence: z.enum(['FalseClaim', 'ForgedAnswer', 'DoubleVote']) })),
  /** The deposits of workers whose forged results the author has replayed. Release 0.3.0 neither sends nor reads this. */
  forgers: z.array(chainAddressText).max(MAX_ACCUSED).readonly().exactOptional(),
  /** The limits in its charter that differ from those on the chain. */
  members: perKey(memberSchema),
  /** The jobs whose models have reached their target. */
  done: z.array(count).max(MAX_CHARTER_JOBS).readonly(),
  /** The seats of other owners that have no address. */
  unexposed: perKey(chainAddressText),
  /** The newest rules of pay that the author knows, and those of its last vote. Release 0.3.0 neither sends nor reads this. */
  rules: z.object({ newest: count, inForce: count }).exactOptional(),
});

/** What one voter has seen of one job in one period. */
export type Row = Readonly<z.output<typeof rowSchema>>;

/** What one voter has seen until the end of a period. All voters compute the statement from the sheets of all. */
export type Sheet = Readonly<z.output<typeof sheetSchema>>;
