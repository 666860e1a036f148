/**
 * Takes all that can come from rows out of the objects and logs of a support bundle. Pure.
 *
 * Validators keep cells out of their messages, but those of release 0.6.0 did not, and events and statuses outlast an upgrade. Specs have
 * values that their owner has written down for the cluster, and not for whoever reads a bundle.
 */
import { CODE_VARIABLES, REASONS } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import { REMOVED } from './redact.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Their messages come from the readers of data, from the owner's code, or from a program that gets prompts. */
const OF_DATA: ReadonlySet<unknown> = new Set([
  ...[REASONS.DataUnreachable, REASONS.DataMalformed, REASONS.DataTruncated, REASONS.DataShapeMismatch],
  ...[REASONS.DataFormatUnknown, REASONS.DataTooLarge, REASONS.LabelOutOfRange, REASONS.ArchitectureInvalid],
  ...[REASONS.OwnDataMismatch, REASONS.OwnDataOutdated, REASONS.TrainerCrashed, REASONS.CannotHost],
  ...[REASONS.CodeFailed, REASONS.ServingFailed, REASONS.EngineUnavailable],
]);

/** Of such a message, only where the fault is: `Row 12, column 3: (removed)`. */
function placeOf(message: string): string {
  const row = /(?:^|[.:)] )Row (\d{1,9}) of /.exec(message)?.[1];
  const column = row && / in column (\d{1,6})\b/.exec(message)?.[1];
  const line = /^[^"']{0,200}?\b(\w+ at [\w.-]+\.py:\d+)/.exec(message)?.[1];
  const place = line ?? (row && `Row ${row}${column ? `, column ${column}` : ''}`);
  return place ? `${place}: ${REMOVED}` : REMOVED;
}

const mapValues = (fields: Fields, change: (value: unknown, name: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, change(value, name)]));

const blanked = (value: unknown): unknown =>
  Array.isArray(value) ? value.map(() => REMOVED) : isRecord(value) ? mapValues(value, () => REMOVED) : REMOVED;

/** Hashes, times and numbers that Kubernetes and the operator write. */
const isOwnAnnotation = (value: unknown, name: string): boolean =>
  /^(?:[\w.-]+\.)?(?:murmuration\.dev|kubernetes\.io|k8s\.io)\/(?!description)/.test(name) &&
  /^[\w.:/@+-]{0,128}$/.test(String(value));

/** The arguments of a script are its owner's. */
function upToScript(command: readonly unknown[]): readonly unknown[] {
  const script = command.findIndex((word) => /^\S+\.py$/.test(String(word)));
  return command.map((word, at) => (at <= Math.max(0, script) ? word : REMOVED));
}

/** Paths of fields that hold cells or can quote them. Lists add no step to a path. */
const BLANKED = new RegExp(
  `\\.(?:${[
    ...['notes', 'sites.warnings', 'site.warnings', 'classes.positive', 'loading', 'models.data.file'],
    ...['missingValues', 'schema.classes', 'schema.columns.(?:categories|fill)', 'mapping.columns.(?:unknown|values)'],
    ...['code.config', 'nodeConfig.config', 'terminated.message', 'servingProblem'],
  ].join('|')})$`,
);

/** An object of the cluster, or the status of a validator. */
export function withoutCells(value: unknown, path = ''): unknown {
  if (Array.isArray(value))
    return value.map((item, at) => (value[at - 1] === '--own-mapping' ? REMOVED : withoutCells(item, path)));
  if (!isRecord(value)) return value;
  const isCode = path.endsWith('.code') || value.name === 'code';
  return mapValues(value, (field, name) => {
    const inner = `${path}.${name}`;
    if (BLANKED.test(inner)) return blanked(field);
    if (typeof field === 'string' && (name === 'message' || name === 'note') && OF_DATA.has(value.reason))
      return placeOf(field);
    if (name === 'byClass' || (name === 'value' && value.name === CODE_VARIABLES.config)) return REMOVED;
    if (name === 'annotations' && isRecord(field))
      return mapValues(field, (text, key) => (isOwnAnnotation(text, key) ? text : REMOVED));
    if (isCode && (name === 'command' || name === 'args') && Array.isArray(field)) return upToScript(field);
    return withoutCells(field, inner);
  });
}

/** Fields of log lines that only name things of the cluster. */
const NAMES: ReadonlySet<string> = new Set([
  ...['level', 'time', 'command', 'node', 'network', 'model', 'peer', 'peerId', 'validator', 'proposer', 'protocol'],
  ...['version', 'cid', 'backend'],
]);

/** The fixed messages of the program are like this. Those about data are sentences, or have quotes or numbers. */
const FIXED = /^[a-z][A-Za-z ,;'-]*$/;

function oldLine(line: string): string {
  const fields = recordOf(line);
  // The output of a crash.
  if (fields === undefined) return /^ {4}at \S/.test(line) ? line : REMOVED;
  return JSON.stringify(
    mapValues(fields, (value, name) => {
      if (NAMES.has(name) || typeof value === 'number' || typeof value === 'boolean') return value;
      if (typeof value !== 'string') return REMOVED;
      if (name === 'reason' && value in REASONS) return value;
      if (name !== 'msg') return REMOVED;
      return FIXED.test(value) && !OF_DATA.has(fields.reason) ? value : placeOf(value);
    }),
  );
}

/** The lines of a validator's container. Those of the releases that keep cells out of them name their release. */
export const logWithoutCells = (lines: readonly string[]): readonly string[] =>
  lines.some((line) => typeof recordOf(line)?.release === 'string') ? lines : lines.map(oldLine);

function recordOf(line: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return isRecord(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
