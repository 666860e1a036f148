/**
 * Models that a release up to 0.6.0 has stored. Their defaults were others, and some of their values stood for other values. Each gets a
 * spec that means the same today, so that its split and its digests stay. Pure. See ADR 42.
 */
import {
  ANNOTATIONS,
  agreedUidOf,
  DEFAULT_OPTIMIZER,
  EXPLICIT_PATHS,
  encoded,
  fieldAt,
  type ModelSpec,
  type WrittenSpec,
  withForm,
  without,
  withValue,
  writtenFormOf,
  writtenStatus,
} from '../../api/index.ts';
import { deepEqual, isRecord } from '../../lib/base/index.ts';
import type { Model } from '../kinds.ts';

const RATE = 'learning.optimizer.learningRate';

/** What the API server stored for fields that were not written. `waitMilliseconds` stays, and with it the pace. */
const STORED_DEFAULTS: Readonly<Record<string, unknown>> = {
  'learning.strategy': 'gossip',
  'learning.fanout': 1,
  'learning.clip': 'auto',
  'learning.compression': { bits: 8 },
  'learning.compression.bits': 8,
  'learning.optimizer': DEFAULT_OPTIMIZER,
  'learning.earlyStopping.patience': 5000,
};

/** Whether a program has filled in all defaults, as in an agreement, or in a Model of release 0.3.0. */
const isFilledIn = (spec: WrittenSpec): boolean =>
  ['checkpointSeconds', 'merge', 'peers'].every((name) => fieldAt(spec, `learning.${name}`) !== undefined);

/** The operators of 0.3.0 to 0.6.0 wrote `status.serving.defaultVersion`, and earlier ones no `status.serving`. */
export function needsMigration(model: Model): boolean {
  const status = writtenStatus(model);
  if (status === undefined || model.metadata.annotations?.[ANNOTATIONS.signedAs] !== undefined) return false;
  return status.serving === undefined ? isFilledIn(model.spec) : 'defaultVersion' in status.serving;
}

/**
 * The complete spec that 0.6.0 made of a stored one.
 * @param defaulted `status.defaulted`: the values that had been filled in, as text
 */
export function storedMeaningOf(spec: WrittenSpec, defaulted?: unknown): ModelSpec {
  const { name, learningRate, momentum } = spec.learning.optimizer ?? {};
  // Later edits were merged into the stored optimizer.
  const hasStoredRate = name === DEFAULT_OPTIMIZER.name && learningRate === DEFAULT_OPTIMIZER.learningRate && momentum;
  const others = [
    'data.split.testRows',
    RATE,
    'learning.batchSize',
    'learning.localSteps',
    'learning.merge',
    'versions.everyAge',
  ];
  const wasFilledIn = (path: string): boolean =>
    isRecord(defaulted) ? defaulted[path] === String(fieldAt(spec, path)) : isFilledIn(spec);
  return encoded(spec, [
    ...['learning.fanout', 'learning.earlyStopping.patience', 'learning.compression.bits'],
    ...(hasStoredRate ? [RATE] : []),
    ...others.filter(wasFilledIn),
  ]);
}

/** A Model that needs no migration is returned as it is. */
export function migrated<M extends Model>(model: M): M {
  if (!needsMigration(model)) return model;
  const { metadata, spec, status } = model;
  // The spec of an agreement or a job means the same to all owners, whatever it was before.
  const isSigned = agreedUidOf(model) !== undefined || metadata.annotations?.[ANNOTATIONS.job] !== undefined;
  const meant = storedMeaningOf(withTokenization(model, isSigned), isSigned ? undefined : fieldAt(status, 'defaulted'));
  const stored = Object.keys(STORED_DEFAULTS).filter((path) => deepEqual(fieldAt(spec, path), STORED_DEFAULTS[path]));
  const form = writtenFormOf(meant, isFilledIn(spec) ? undefined : without(spec, [...stored, ...EXPLICIT_PATHS]));
  // Such a Model has no validation rows, so it cannot choose a best version without changing its split.
  const servesLatest =
    fieldAt(status, 'serving.defaultVersion') !== 'best' && (spec.serving?.version ?? spec.serving?.gate) === undefined;
  const served = servesLatest ? (withValue(form.spec, 'serving.version', 'latest') as WrittenSpec) : form.spec;
  return withForm(model, { ...form, spec: served });
}

/** The operator chose the tokenization when the files were pinned, and recorded it in the status. */
function withTokenization({ spec, status }: Model, isSigned: boolean): WrittenSpec {
  const { task, architecture, data } = spec;
  if (task !== 'generation' || data === undefined || architecture.from !== undefined || isSigned) return spec;
  const tokenization = status?.pretrained === undefined ? 3 : fieldAt(status, 'pretrained.tokenization');
  return withValue(spec, 'data.tokenization', data.tokenization ?? tokenization) as WrittenSpec;
}
