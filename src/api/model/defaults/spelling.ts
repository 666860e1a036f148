/**
 * Two complete specs can mean the same and still have different digests: one has `data.missing: refuse`, and the other leaves that out. A
 * Model that stands for a signed spec keeps such differences in an annotation. Pure. See ADR 42.
 */
import { z } from 'zod';
import { deepEqual } from '../../../lib/base/index.ts';
import { ANNOTATIONS } from '../../names.ts';
import { fieldAt, withValue } from '../../rules.ts';
import type { ModelSpec, WrittenModel } from '../model.ts';
import { EXPLICIT_PATHS, SETTING_PATHS } from './encoding.ts';
import { isLora, settingsOf } from './settings.ts';

const OPTIMIZER = 'learning.optimizer';

/**
 * The settings of a complete spec whose defaults depend on other fields, by path, with what their absence means. One that decides the
 * default of another comes before it.
 */
export function meaningOf(spec: ModelSpec): Readonly<Record<string, unknown>> {
  const { task, architecture, data, learning, code } = spec;
  const { optimizer, ...settings } = settingsOf(spec);
  const { layers, keras, from, pretrained } = architecture;
  const isRead = data !== undefined && code === undefined && from === undefined;
  const hasLabels = isRead && task !== 'generation';
  const { earlyStopping } = learning;
  return {
    'data.columnEncoding': data?.columnEncoding ?? (isRead && pretrained === undefined ? 'basic' : undefined),
    'architecture.preset': architecture.preset ?? ((layers ?? keras ?? from ?? pretrained ?? code) ? undefined : 'mlp'),
    'data.missing': data?.missing ?? (hasLabels || data?.text !== undefined ? 'refuse' : undefined),
    'data.classLabels': data?.classLabels ?? (hasLabels ? 'numbers' : undefined),
    'data.tokenization': data?.tokenization ?? (isRead && !hasLabels ? 2 : undefined),
    'data.split.findGroups': data?.split.findGroups ?? false,
    'learning.strategy': learning.commonRounds === undefined ? learning.strategy : undefined,
    'learning.pace': learning.pace ?? 'fixed',
    [`${OPTIMIZER}.name`]: optimizer.name,
    [`${OPTIMIZER}.momentum`]: optimizer.momentum ?? (isLora(spec) ? '0.9' : '0'),
    [`${OPTIMIZER}.nesterov`]: optimizer.nesterov ?? false,
    [`${OPTIMIZER}.weightDecay`]: optimizer.weightDecay ?? '0',
    'learning.earlyStopping.enabled': earlyStopping !== undefined,
    ...Object.fromEntries(Object.entries(SETTING_PATHS).map(([name, path]) => [path, fieldAt(settings, name)])),
    [SETTING_PATHS.patience]: earlyStopping && settings.patience,
    'learning.earlyStopping.minDelta': earlyStopping && (earlyStopping.minDelta ?? '0'),
  };
}

/** It cannot be written. A Model that was signed without it goes on holding out the same rows. */
export const SPLIT_SIZES = 'data.split.maxTestRows';

const spelledPathsOf = (spec: ModelSpec): readonly string[] => [
  SPLIT_SIZES,
  ...Object.keys(meaningOf(spec)).filter((path) => !/\.(enabled|strategy)$/.test(path)),
  ...EXPLICIT_PATHS,
];

/** By path. Null stands for an absent field. */
const Spelling = z.record(z.string(), z.union([z.null(), z.string(), z.number(), z.boolean(), z.array(z.string())]));

/** The text of the annotation that turns `complete` into `signed`. */
export function spellingOf(complete: ModelSpec, signed: ModelSpec): string {
  const paths = spelledPathsOf(signed).filter((path) => !deepEqual(fieldAt(complete, path), fieldAt(signed, path)));
  return JSON.stringify(Object.fromEntries(paths.map((path) => [path, fieldAt(signed, path) ?? null])));
}

/**
 * Anybody who may edit a Model can write its annotations, so these cannot change what it means. After an edit of the spec, the entries that
 * no longer fit are left out.
 */
export function withSpelling(complete: ModelSpec, annotation: string | undefined): ModelSpec {
  if (annotation === undefined) return complete;
  const known = spelledPathsOf(complete);
  const entries = Object.entries(parsed(annotation)).filter(([path, value]) =>
    path === SPLIT_SIZES
      ? value === null
      : known.includes(path) && (value === null || Array.isArray(value) === EXPLICIT_PATHS.includes(path)),
  );
  const meaning = meaningOf(complete);
  const apply = (spec: ModelSpec, some: typeof entries): ModelSpec | undefined => {
    const next = some.reduce((one, [path, value]) => withValue(one, path, value ?? undefined) as ModelSpec, spec);
    return deepEqual(meaningOf(next), meaning) ? next : undefined;
  };
  return apply(complete, entries) ?? entries.reduce((spec, entry) => apply(spec, [entry]) ?? spec, complete);
}

/** Whether the signed spec of a Model lacks a field, so that the Model has its value only to keep that meaning. */
export const isImplied = ({ metadata }: Pick<WrittenModel, 'metadata'>, path: string): boolean =>
  parsed(metadata.annotations?.[ANNOTATIONS.signedAs] ?? '{}')[path] === null;

function parsed(annotation: string): z.output<typeof Spelling> {
  try {
    return Spelling.parse(JSON.parse(annotation));
  } catch {
    return {}; // An annotation can be any text.
  }
}
