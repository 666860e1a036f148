/** The versions of a Model with `learning.commonRounds`. A vote says that a quorum has decided on these weights, and needs no loss. */
import { deepEqual } from '../../lib/base/index.ts';
import type { NamedTensor } from '../../lib/codec/index.ts';
import type { Manifest, Provenance } from '../../network/chunks/index.ts';
import { certifiedOf } from '../learn/loops/common-rounds/certified.ts';
import type { State } from '../learn/loops/common-rounds/rules/state.ts';
import type { CommonRounds } from '../learn/loops/common-rounds/types.ts';
import { digestOf } from '../learn/loops/common-rounds/weights/store.ts';
import { piecesOfTensors, shapesOf } from '../learn/loops/common-rounds/weights/tensors.ts';
import type { VersionContext } from './propose-version.ts';

export interface RoundsContext extends VersionContext {
  /** Undefined until the rounds have begun. */
  readonly rounds?: CommonRounds | undefined;
  /** Of the newest certified version. */
  readonly newest?: Manifest | undefined;
}

const isBestCertified = ({ best }: State, { newest, run }: RoundsContext): boolean =>
  certifiedOf(newest, run)?.state.best?.digest === best?.digest;

/** The best weights unless a version has them, and otherwise the due ones with a link to that version. */
export async function contentOfRound(
  height: number,
  context: RoundsContext,
): Promise<{ readonly tensors: readonly NamedTensor[]; readonly provenance: Provenance } | undefined> {
  const { run, epochsFrom, incumbent, rounds } = context;
  const claim = rounds?.claim;
  const { best, due } = claim?.state ?? {};
  if (rounds === undefined || claim === undefined || best === undefined || due === undefined) return undefined;
  const isLinked = incumbent !== undefined && isBestCertified(claim.state, context);
  const { tensors, age } = await rounds.read(isLinked ? due : best);
  const provenance = {
    ...{ ...run, ...(epochsFrom && { epochsFrom }), updates: Math.min(age, height), commonRound: claim },
    ...(isLinked ? { best: incumbent } : { validationLoss: best.loss }),
  };
  return { tensors, provenance };
}

/** @returns why a proposed version is not what the rounds have decided, if it is not */
export async function checkRound(
  manifest: Manifest,
  tensors: () => Promise<readonly NamedTensor[]>,
  context: RoundsContext,
): Promise<string | undefined> {
  const { rounds, run } = context;
  const proposed = certifiedOf(manifest, run);
  if (manifest.v === 1 || proposed === undefined || !rounds?.proves(proposed))
    return 'no quorum of the present members has decided its round';
  const { state, weights } = proposed;
  if ((state.due?.age ?? -1) < Math.min(manifest.age, rounds.claim?.state.due?.age ?? 0))
    return 'its round is outdated';
  const namesBest =
    manifest.best === undefined ? manifest.validationLoss === state.best?.loss : isBestCertified(state, context);
  if (!namesBest) return 'it does not name the weights that the members have chosen as the best';
  if (
    manifest.updates !== Math.min(weights.age, manifest.age) ||
    (manifest.epochsFrom?.age ?? state.firstAge) !== state.firstAge
  )
    return 'it names other ages than its round';
  const fits = deepEqual(shapesOf(manifest.tensors), rounds.shapes);
  const isResult = fits && (await digestOf(piecesOfTensors(await tensors()))) === weights.digest;
  return isResult ? undefined : 'its weights are not the result of its round';
}
