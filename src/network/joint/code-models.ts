/** Models with `code` in an agreement. See ADR 104. */
import {
  CODE_DEFAULTS,
  conflictsOf,
  fieldAt,
  LEARNING_DEFAULTS,
  MAX_CODE_WEIGHTS,
  type ModelSpec,
  settingsOf,
  weightsIn,
  withValue,
} from '../../api/index.ts';
import { deepEqual, isRecord } from '../../lib/base/index.ts';

type Json = Readonly<Record<string, unknown>>;

/**
 * Release 0.4.0 drops `code` when it parses, and would then ask for a schema. With this one, it gets as far as saying that `code` is unknown
 * to it. A higher `v` would say so too, but would make it discard the whole record of the owner who proposes.
 */
const SCHEMA_FOR_OLD_RELEASES = { columns: [{ name: 'code' }], classes: ['needs', 'release 0.5.0'] };

const hasCode = (spec: unknown): boolean => fieldAt(spec, 'code') !== undefined;

/** A complete spec as it is written into an agreement. */
export const asAgreed = (spec: Json): Json =>
  hasCode(spec) ? withValue(spec, 'data.schema', SCHEMA_FOR_OLD_RELEASES) : spec;

/** The spec of a Model that an agreed one stands for. Call it before parsing. */
export function fromAgreed<Spec>(spec: Spec): Spec | Json {
  const isMarked = hasCode(spec) && deepEqual(fieldAt(spec, 'data.schema'), SCHEMA_FOR_OLD_RELEASES);
  return isMarked && isRecord(spec) ? withValue(spec, 'data.schema', undefined) : spec;
}

/** What is wrong with `code` whatever else the spec has. Without its runtime, which is local, such a spec would not even parse. */
export function codeRefusals(spec: unknown, place: 'agreement' | 'job'): readonly string[] {
  if (!hasCode(spec)) return [];
  if (place === 'job') return conflictsOf(place, { code: {} }).map(({ says }) => says);
  return fieldAt(spec, 'code.tensors') === undefined
    ? ['code.tensors is required in a joint network: murmur network model PATH writes the Model for your code.']
    : [];
}

/** Why a valid spec with `code` cannot be agreed on. */
export function codeProblems(spec: ModelSpec): readonly string[] {
  if (spec.code?.tensors === undefined) return [];
  const weights = weightsIn(spec.code.tensors);
  const { merge, fanout } = settingsOf(spec);
  const isSet = {
    merge: merge !== CODE_DEFAULTS.merge,
    fanout: fanout !== CODE_DEFAULTS.fanout,
    peers: spec.learning.peers !== LEARNING_DEFAULTS.peers,
  };
  return [
    ...(weights > 0 && weights <= MAX_CODE_WEIGHTS
      ? []
      : [`code.tensors has ${weights} weights, but 1 to ${MAX_CODE_WEIGHTS} can be exchanged: change the model.`]),
    ...Object.entries(isSet).flatMap(([name, is]) =>
      is
        ? `learning.${name} cannot be used with code in a joint network, whose rounds average all owners: remove it.`
        : [],
    ),
  ];
}
