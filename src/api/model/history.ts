/** The stored versions of a Model, as its spec limits them and its status lists them. */
import { z } from 'zod';
import { text } from '../rules.ts';
import { METRIC_NAMES, type MetricName } from './metrics.ts';

export const DEFAULT_KEEP = 3;
export const DEFAULT_HISTORY = 3;
export const MAX_HISTORY = 10;
/** Lists have room for a whole history, for the versions with another role, and for the newest ten. */
export const MAX_LISTED_VERSIONS = 24;

/** The status of a ValidatorNode lists at most this many versions that it has no room for. */
export const MAX_GIVEN_UP = 32;

/** How many versions are kept that answered before a change of data or spec. */
export const historyLengthOf = (spec: { readonly versions: { readonly history?: number | undefined } }): number =>
  spec.versions.history ?? DEFAULT_HISTORY;

/** The source of a regular expression for a version in a spec: its number, or its CID. */
export const VERSION_NAME = '[1-9][0-9]{0,14}|bafy[a-z2-7]{55}';

/** Whether a name is the number of a version, such as "700", and neither a CID nor a word such as best. */
export const isVersionNumber = (name: string): boolean => /^[1-9][0-9]{0,14}$/.test(name);

/** A field that names a stored version. */
export const versionName = (field: string) =>
  text(
    new RegExp(`^(${VERSION_NAME})$`),
    64,
    `${field} must be the number of a stored version in quotes, or its CID, as murmur versions lists them.`,
  );

const count = z.int().min(0);
const time = z.string().max(64).meta({ format: 'date-time' });
/** A measured number as text, such as "0.957". */
const measured = z.string().max(32);

/** Measured values by the name of the metric. */
export const statusMetrics = z.object(
  Object.fromEntries(METRIC_NAMES.map((name) => [name, measured.optional()])) as Record<
    MetricName,
    z.ZodOptional<typeof measured>
  >,
);

/** A certified version with its metrics. */
export const measuredVersion = z.object({
  cid: z.string().max(128).describe('CID of the version.'),
  short: z.string().max(16).describe('The CID, shortened.'),
  age: count.describe('Its number, as in /versions/<number>: the age at which it was certified.'),
  updates: count.describe(
    'Number of training updates in its weights. Less than age if earlier weights were better. With common rounds, it can be more.',
  ),
  metrics: statusMetrics.optional().describe('Its metrics on the test rows.'),
});

const lead = z.object({
  metric: z.enum(METRIC_NAMES).describe('The metric that the gate compares.'),
  value: measured.describe('Its value for the version, on the test rows of its own data.'),
  baseline: measured.describe('Its value for the trivial baseline, on the same rows.'),
});

export const VERSION_ROLES = ['served', 'heldBack', 'best', 'newest', 'earlier', 'withdrawn'] as const;
export type VersionRole = (typeof VERSION_ROLES)[number];

/** An entry of `status.versions`. */
export const storedVersion = measuredVersion.extend({
  roles: z
    .array(z.enum(VERSION_ROLES))
    .max(VERSION_ROLES.length)
    .optional()
    .describe(
      'What it is kept for. earlier: it answered before a change of data or spec, or before a rollback. withdrawn: it may have results of a convicted worker.',
    ),
  certifiedAt: time.optional().describe('When it was certified.'),
  voters: count.optional().describe('Number of validators that signed its certificate.'),
  data: z
    .object({
      name: z.string().max(128).optional().describe('Name of the file or data set.'),
      digest: z.string().max(64).describe('The start of the digest of the data. It differs between exports.'),
    })
    .optional()
    .describe('The data that it was trained on.'),
  commonLoss: measured
    .optional()
    .describe('With learning.commonRounds: its loss on the validation rows of all members.'),
  lead: lead.optional().describe('How far it is ahead of the trivial baseline.'),
  servedUntil: time.optional().describe('For an earlier version: when it stopped answering.'),
});
export type StoredVersionStatus = z.output<typeof storedVersion>;

/** `status.heldBack`. */
export const heldBackVersion = z.object({
  cid: z.string().max(128).describe('CID of the version.'),
  short: z.string().max(16).describe('The CID, shortened.'),
  age: count.describe('Its number, which serving.gate.promoted takes.'),
  comparison: lead
    .extend({
      needed: measured.describe('The value from which it would pass.'),
      served: lead.describe('The lead of the served version.'),
    })
    .optional()
    .describe('Its figures beside those of the served version. Absent until both are measured.'),
  reversed: lead
    .optional()
    .describe(
      'The served version on the new test rows, if it is so far below the baseline that their labels seem reversed.',
    ),
});
