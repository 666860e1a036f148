/** The JSON of a report, which docs/reference/study-report.md describes. A report comes from a stranger, so all of it is bounded. Pure. */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { METRIC_NAMES, type MetricName } from '../../../api/index.ts';
import { isRecord } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { canonicalJson, MAX_AGREED_MODELS, MAX_SEATS, shown } from '../../../network/joint/index.ts';
import { MAX_OWNERS } from '../../../network/membership/index.ts';
import { roundHistorySchema } from '../../../validator/index.ts';

const FORMAT = 'murmuration.dev/study-report/';
export const API_VERSION = `${FORMAT}v1`;
/** Deeper than any spec in an agreement. */
const MAX_DEPTH = 40;
/** Owners of earlier agreements stay in the traffic. */
const MAX_RECEIVERS = 256;
export const MAX_FIGURE = 1e15;
export const MAX_TEXT = 1024;

const count = z.int().min(0);
const figure = z.number().min(-MAX_FIGURE).max(MAX_FIGURE);
const name = z.string().max(253);
const text = z.string().max(MAX_TEXT);

const forMetrics = <T extends z.ZodType>(value: T): z.ZodType<{ readonly [Name in MetricName]?: z.output<T> }> =>
  z.strictObject(
    Object.fromEntries(METRIC_NAMES.map((metric) => [metric, value.exactOptional()])),
  ) as z.ZodType<object>;

const figures = {
  metrics: forMetrics(figure),
  intervals: forMetrics(z.strictObject({ low: figure, high: figure })).optional(),
};

const result = z.strictObject({
  /** Absent for weights in training. */
  version: z.strictObject({ cid: z.string().max(256), number: count }).optional(),
  rows: count.min(1).optional(),
  ...figures,
  alone: z.strictObject({ ...figures, isFinished: z.boolean() }).optional(),
});
export type SiteResult = z.output<typeof result>;

const certificate = z.strictObject({
  v: z.literal(2),
  network: name,
  model: name,
  age: count,
  version: name,
  set: name,
  signatures: z.array(z.strictObject({ voter: name, signature: name })).max(MAX_OWNERS * MAX_SEATS),
});
const manifest = z.string().max(6 * 1024 * 1024);

const signedVersions = z.strictObject({
  model: name,
  last: z.strictObject({ manifest, certificate }),
  /** Absent if the last one is the result. It needs no certificate if the manifest of the last one names it. */
  result: z.strictObject({ manifest, certificate: certificate.optional() }).optional(),
});
export type SignedVersions = z.output<typeof signedVersions>;

const measuredModel = z.strictObject({
  model: name,
  isFinished: z.boolean(),
  result: result.optional(),
  warnings: z.array(text).max(16),
  rounds: roundHistorySchema.optional(),
  /** What this site has spent of `learning.privacy`. */
  privacy: z
    .strictObject({ spentEpsilon: figure.min(0), spentSteps: count, spentByRows: figure.min(0).optional() })
    .optional(),
  testCurve: z.array(z.strictObject({ updates: count, metrics: figures.metrics })).max(1024),
});
export type MeasuredModel = z.output<typeof measuredModel>;

const traffic = z
  .strictObject({
    seats: z.array(z.strictObject({ node: name, since: z.iso.datetime(), uncleanStops: count })).max(64),
    unreachable: z.array(text).max(64),
    kinds: z.array(z.strictObject({ kind: name, meaning: text })).max(32),
    entries: z
      .array(z.strictObject({ owner: name, kind: name, sentBytes: count, receivedBytes: count }))
      .max(32 * MAX_RECEIVERS),
  })
  .refine(
    ({ kinds, entries }) => entries.every((entry) => kinds.some(({ kind }) => kind === entry.kind)),
    'has an unknown kind',
  );
export type ReportedTraffic = z.output<typeof traffic>;

const mailed = z.strictObject({ file: text, contains: text, bytes: count, to: z.array(name).max(MAX_OWNERS) });

const reportSchema = z.strictObject({
  apiVersion: z.literal(API_VERSION),
  kind: z.literal('StudyReport'),
  release: z.string().regex(/^[0-9][-+.0-9A-Za-z]{0,31}$/),
  writtenAt: z.iso.datetime(),
  owner: name,
  /** This and `pooled` follow from the rest, and are only compared with it. */
  proven: z.unknown().optional(),
  measured: z.strictObject({
    models: z.array(measuredModel).max(MAX_AGREED_MODELS),
    traffic,
    mailed: z.array(mailed).max(256),
    gaps: z.array(text).max(512),
  }),
  stated: z.array(result.extend({ model: name, owner: name })).max(MAX_AGREED_MODELS * MAX_OWNERS),
  pooled: z.unknown().optional(),
  signed: z.strictObject({
    agreements: z.array(z.unknown()).max(2048),
    versions: z.array(signedVersions).max(MAX_AGREED_MODELS),
  }),
});
export type Report = z.output<typeof reportSchema>;

/** Thrown for a report whose format only a later release knows. */
export class LaterFormatError extends Error {}

const WHAT = 'the report';

/** Checks the form, and gives the fields their order. Nothing is verified yet. @throws MalformedError, LaterFormatError */
export function checkReport(value: unknown): Report {
  const { apiVersion } = isRecord(value) ? value : {};
  if (typeof apiVersion === 'string' && apiVersion.startsWith(FORMAT) && apiVersion !== API_VERSION)
    throw new LaterFormatError(
      `it has the format ${shown(apiVersion, 80)}, and this release reads only ${API_VERSION}`,
    );
  const { data, error } = reportSchema.safeParse(value);
  if (data !== undefined) return data;
  const [issue] = error.issues;
  throw new MalformedError(WHAT, shown(`${issue?.path.map(String).join('.') || 'its content'}: ${issue?.message}`));
}

export const encodeReport = (report: Report): string => `${JSON.stringify(report, null, 2)}\n`;

/** SHA-256 of the canonical JSON. It covers the unsigned parts too, and is the same for both files. */
export const reportDigest = (report: Report): string =>
  createHash('sha256').update(canonicalJson(report)).digest('hex');

/** @throws MalformedError, LaterFormatError */
export function decodeReport(json: string): Report {
  const { quotes, depth } = outlineOf(json);
  if (depth > MAX_DEPTH) throw new MalformedError(WHAT, `it has more than ${MAX_DEPTH} levels`);
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    // The parser's message quotes the text.
    throw new MalformedError(WHAT, 'it is not JSON');
  }
  const report = checkReport(value);
  // A person would read the first of two fields with one name, and the parser takes the last.
  if (outlineOf(JSON.stringify(report)).quotes !== quotes) throw new MalformedError(WHAT, 'it has a field twice');
  return report;
}

function outlineOf(json: string): { readonly quotes: number; readonly depth: number } {
  let [quotes, level, depth] = [0, 0, 0];
  for (let at = 0; at < json.length; at++) {
    const character = json[at];
    if (character === '"') quotes++;
    else if (quotes % 2 === 1) at += character === '\\' ? 1 : 0;
    else if (character === '[' || character === '{') depth = Math.max(depth, ++level);
    else if (character === ']' || character === '}') level--;
  }
  return { quotes, depth };
}
