/** What the code of each validator has told of its own part in a run. */
import { z } from 'zod';

/** Of an evaluation. Each is a line of Prometheus, and a curve. */
export const MAX_CODE_METRICS = 32;
/** Of the training of a round. */
export const MAX_TRAINING_METRICS = 8;
export const MAX_METRIC_NAME = 72;
export const MAX_SITE_WARNINGS = 6;
export const MAX_WARNING_LENGTH = 400;
/** The known metrics come on top of the others. */
const MAX_SITE_METRICS = 56;

const count = z.int().min(0);

/** As a validator reports it. */
export const SiteReport = z.object({
  rows: count.exactOptional().describe('Number of its training rows, if the code has told it.'),
  endedAfter: count.exactOptional().describe('The round after which its code had no further one.'),
  roundMilliseconds: count
    .exactOptional()
    .describe('Once the run has ended: the median time for which its code has trained in its last rounds.'),
  usesGpu: z.boolean().exactOptional().describe('Whether its code has computed on a GPU, if it has told that.'),
  metrics: z
    .record(z.string().max(MAX_METRIC_NAME), z.number())
    .refine((all) => Object.keys(all).length <= MAX_SITE_METRICS)
    .exactOptional(),
  warnings: z
    .array(z.string().max(MAX_WARNING_LENGTH))
    .max(MAX_SITE_WARNINGS)
    .exactOptional()
    .describe('What may make the result differ from what the code seems to ask for.'),
  mismatch: z
    .string()
    .max(MAX_WARNING_LENGTH)
    .exactOptional()
    .describe('Why a fresh model with the pulled file does not give these metrics. The run has failed then.'),
});
export type SiteReport = z.output<typeof SiteReport>;

export const shownSite = z.object({
  name: z.string().max(253).describe('Name of the validator.'),
  rows: SiteReport.shape.rows
    .unwrap()
    .optional()
    .describe(SiteReport.shape.rows.description ?? ''),
  endedAfter: count.optional().describe(SiteReport.shape.endedAfter.description ?? ''),
  roundMilliseconds: count.optional().describe(SiteReport.shape.roundMilliseconds.description ?? ''),
  usesGpu: z
    .boolean()
    .optional()
    .describe(SiteReport.shape.usesGpu.description ?? ''),
  metrics: z
    .record(z.string(), z.string().max(32))
    .meta({ maxProperties: MAX_SITE_METRICS })
    .optional()
    .describe('Once the run has ended: all metrics of its best version on this site, and those of the last training.'),
  warnings: SiteReport.shape.warnings
    .unwrap()
    .optional()
    .describe(SiteReport.shape.warnings.description ?? ''),
  mismatch: SiteReport.shape.mismatch
    .unwrap()
    .optional()
    .describe(SiteReport.shape.mismatch.description ?? ''),
});
export type ShownSite = z.output<typeof shownSite>;

const DIGITS = 6;

export function showSite(name: string, { metrics, ...told }: SiteReport): ShownSite {
  const texts = Object.entries(metrics ?? {}).map(([key, value]) => [key, String(Number(value.toPrecision(DIGITS)))]);
  return { name, ...told, ...(texts.length > 0 && { metrics: Object.fromEntries(texts) }) };
}

/** Whether the path of an output file stays within its folder, on any operating system. */
export const isOutputPath = (path: string): boolean =>
  !/[\\\p{Cc}]|^[A-Za-z]:/u.test(path) && path.split('/').every((part) => !['', '.', '..'].includes(part));
