import { z } from 'zod';
import { type Conditioned, findCondition, MODEL_CONDITIONS, REASONS } from '../conditions.ts';

const count = z.int().min(0);
const digest = z.string().regex(/^[0-9a-f]{16}$/);

/** The newest way to split rows that this release knows: 1 is by position, 2 by content. */
export const SPLIT_FORMAT = 2;

const column = z.string().max(128);

/** The columns that validators have found in a table, with `data.split.findGroups`. */
const FoundColumns = z.object({
  /** That of the patients, machines or the like. */
  group: column.exactOptional(),
  /** Without groups: the times along which the labels drift. */
  time: column.exactOptional(),
  /** Those that only name the groups, and are no features. */
  ignored: z.array(column).max(4).readonly().exactOptional(),
});
export type FoundColumns = Readonly<z.infer<typeof FoundColumns>>;

/** Which rows a model was never trained on: those whose rank is below `limit`. The other fields define the ranks. See docs/adr/0038. */
export const SplitRecord = z.object({
  seed: count,
  limit: count,
  /** Present unless rows are ranked by their content. See docs/adr/0114. */
  by: z.string().max(16).exactOptional(),
  /** Later exports keep these. */
  found: FoundColumns.exactOptional(),
  /** Digest of the columns that identify a row, group or time. With given sets, it also covers their held-out rows. */
  columns: digest,
  /** How often the limit was given up, because hardly any rows were below it. */
  resets: count,
  /** Present if ranks are places in a split by position: its sizes, and a digest of the table that it is valid for. */
  position: z.object({ testRows: count, validationRows: count, table: digest }).exactOptional(),
  /** Present if that split is kept because releases up to 0.3.0 have used it. */
  isInherited: z.literal(true).exactOptional(),
});
export type SplitRecord = Readonly<z.infer<typeof SplitRecord>>;

/** Whether two records give each row the same rank, so that their limits can be compared. */
export const hasSameRanks = (a: SplitRecord, b: SplitRecord): boolean => ranksOf(a) === ranksOf(b);

const ranksOf = ({ seed, by, columns, resets, position, isInherited }: SplitRecord): string =>
  [seed, by, columns, resets, position?.testRows, position?.validationRows, position?.table, isInherited].join();

/** Why weights may have been trained on held-out rows, the gravest first. These are also reasons of the condition HeldOut. */
export const LEAKS = [
  'SplitChanged',
  'RepeatedRows',
  'ColumnsChanged',
  'TestFileChanged',
  'StartModel',
  'OtherRows',
  'NoRecord',
  'EarlierRelease',
] as const;
export type Leak = (typeof LEAKS)[number];

/** The gravest of these leaks; undefined if there is none. */
export const gravestLeak = (leaks: readonly (Leak | false | undefined)[]): Leak | undefined =>
  LEAKS.find((leak) => leaks.includes(leak));

/** A later release may know other causes. */
const leak = z
  .string()
  .max(64)
  .transform((name): Leak => LEAKS.find((known) => known === name) ?? 'NoRecord');

/** What is known about the rows that weights have seen. It is kept with checkpoints and in manifests. */
export const HeldOutHistory = z.object({
  split: SplitRecord,
  leak: leak.exactOptional(),
  /** If own rows or those of users were trained on: a digest of the shared rows that they were compared with. */
  compared: digest.exactOptional(),
});
export type HeldOutHistory = Readonly<z.infer<typeof HeldOutHistory>>;

/** The held-out rows of one validator. */
export const HeldOutReport = z.object({
  testRows: count,
  validationRows: count,
  leak: leak.exactOptional(),
  /** Present if the spec asks for more rows than were never trained on. */
  isShort: z.literal(true).exactOptional(),
  /** The seed in use, if it is not that of the spec. */
  keptSeed: count.exactOptional(),
  /** The column by which rows are held out. */
  group: column.exactOptional(),
  time: column.exactOptional(),
  /** The column of groups whose rows resemble each other, and are held out one by one all the same. */
  repeated: column.exactOptional(),
});
export type HeldOutReport = Readonly<z.infer<typeof HeldOutReport>>;

/** What people should know before they trust the metrics of a Model. */
export function heldOutWarnings(model: Conditioned): readonly string[] {
  const condition = findCondition(model, MODEL_CONDITIONS.HeldOut);
  return condition === undefined || condition.reason === REASONS.NeverTrainedOn ? [] : [condition.message];
}
