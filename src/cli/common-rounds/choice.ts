/** The flags that take common rounds from a new Model, or add a secure sum to them. Existing Models keep what they have. Pure. */
import { fieldAt, withValue } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { isRecord } from '../../lib/base/index.ts';
import type { ManifestObject } from '../up/manifest.ts';

const FIELD = 'learning.commonRounds';
const SUM_FIELD = 'learning.secureSum';
const SKIP_FIELD = 'learning.skipAbsentOwners';

type Spec = Readonly<Record<string, unknown>>;

export interface SumFlags {
  /** False with --no-common-rounds. */
  readonly commonRounds?: boolean;
  readonly secureSum?: boolean;
  readonly skipAbsentOwners?: boolean;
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
  if (fieldAt(given, 'code') !== undefined)
    throw usageError('Code always trains in common rounds.', 'Leave out --no-common-rounds.');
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
