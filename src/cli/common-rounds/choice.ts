/** The flags that take common rounds from a new Model, or add a secure sum to them. Existing Models keep what they have. Pure. */
import { fieldAt, hasCommonRounds, MAX_ROUND_VOTERS, type Model, specOf, withValue } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { isRecord } from '../../lib/base/index.ts';
import type { ManifestObject } from '../up/manifest.ts';

const FIELD = 'learning.commonRounds';
const SUM_FIELD = 'learning.secureSum';
const SKIP_FIELD = 'learning.skipAbsentOwners';

type Spec = Readonly<Record<string, unknown>>;

export interface RoundsFlags {
  /** False with --no-common-rounds. */
  readonly commonRounds?: boolean;
}

export interface SumFlags extends RoundsFlags {
  readonly secureSum?: boolean;
  readonly skipAbsentOwners?: boolean;
}

/** For a new Model with code in one fleet. The notes say why it does not get the default. */
export function roundsInFleet(
  flags: RoundsFlags,
  validators = 0,
): { readonly commonRounds: boolean; readonly notes: readonly string[] } {
  if (flags.commonRounds === false) return { commonRounds: false, notes: [] };
  if (validators <= MAX_ROUND_VOTERS) return { commonRounds: true, notes: [] };
  const note = `With more than ${MAX_ROUND_VOTERS} validators, the Model gets no common rounds: each validator decides alone which weights it merges.`;
  return { commonRounds: false, notes: [note] };
}

/** @throws CommandError if the flag cannot have its effect */
export function checkRoundsFlag(model: Model, flags: RoundsFlags): void {
  if (flags.commonRounds !== false || !hasCommonRounds(specOf(model))) return;
  throw usageError(
    `The Model ${model.metadata.name} has common rounds, which cannot be removed.`,
    'Leave out --no-common-rounds, or choose another --name.',
  );
}

/**
 * The manifest for a new Model of an agreement, with the fields of the flags. What is wrong with it is said when it becomes a part of that.
 * @throws CommandError if a flag contradicts the manifest
 */
export function withRoundsFlags(manifest: ManifestObject, flags: SumFlags): ManifestObject {
  if (!isRecord(manifest.spec)) return manifest;
  const given =
    flags.skipAbsentOwners === true ? withFlag(manifest.spec, SKIP_FIELD, '--skip-absent-owners') : manifest.spec;
  if (flags.secureSum === true) return { ...manifest, spec: withSum(given) };
  if (flags.commonRounds !== false) return { ...manifest, spec: given };
  if (fieldAt(given, FIELD) !== undefined)
    throw usageError(`The Model sets ${FIELD}.`, 'Remove that, or leave out --no-common-rounds.');
  return { ...manifest, spec: withValue(given, 'learning.strategy', fieldAt(given, 'learning.strategy') ?? 'gossip') };
}

/** Call it before any work is done. @throws CommandError */
export function checkSumFlag({ secureSum, commonRounds }: SumFlags): void {
  if (secureSum === true && commonRounds === false)
    throw usageError(
      '--secure-sum cannot be used with --no-common-rounds, since the sum is a part of them.',
      'Leave out one of the two.',
    );
}

/** What does not go with the field is said when the Model becomes a part of the agreement. */
const withSum = (given: Spec): Spec =>
  withFlag(withValue(given, FIELD, fieldAt(given, FIELD) ?? {}), SUM_FIELD, '--secure-sum');

function withFlag(given: Spec, field: string, flag: string): Spec {
  if (fieldAt(given, field) === false)
    throw usageError(`The Model sets ${field}: false.`, `Remove that, or leave out ${flag}.`);
  return withValue(given, field, true);
}
