/** The versions of a Model with `learning.commonRounds`. A vote says that a quorum has decided on these weights, and needs no loss. */
import { deepEqual } from '../../lib/base/index.ts';
import { streamOf, type Weights } from '../../lib/codec/index.ts';
import type { Snapshot } from '../../ml/learning/index.ts';
import {
  type ChunkStore,
  canHold,
  chunksIn,
  type Manifest,
  type Provenance,
  unreadableTensorOf,
  updatesOf,
} from '../../network/chunks/index.ts';
import { certifiedOf, claimOf, weightsOf } from '../learn/loops/common-rounds/certified.ts';
import type { Measured, State } from '../learn/loops/common-rounds/rules/state.ts';
import type { CommonRounds } from '../learn/loops/common-rounds/types.ts';
import { digestOf } from '../learn/loops/common-rounds/weights/store.ts';
import { shapesOf } from '../learn/loops/common-rounds/weights/tensors.ts';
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
export function contentOfRound(
  height: number,
  context: RoundsContext,
): { readonly weights: Measured; readonly provenance: Provenance } | undefined {
  const { run, epochsFrom, incumbent, rounds } = context;
  const claim = rounds?.claim;
  const { best, due } = claim?.state ?? {};
  if (rounds === undefined || claim === undefined || best === undefined || due === undefined) return undefined;
  const isLinked = incumbent !== undefined && isBestCertified(claim.state, context);
  const weights = isLinked ? due : best;
  const provenance = {
    ...{ ...run, ...(epochsFrom && { epochsFrom }), updates: Math.min(weights.age, height), commonRound: claim },
    ...(isLinked ? { best: incumbent } : { validationLoss: best.loss }),
  };
  return { weights, provenance };
}

/**
 * Cuts the chunks of a version from the own copy of the weights that it claims to have, so that they need not be fetched. Others may get
 * those chunks, and the rounds also store what this member has trained alone, so only a decision of a quorum can name the weights.
 * @returns whether it has them @throws WrongBytesError if its chunks are not those of these weights; VolumeFullError
 */
export async function storeOwnChunks(
  manifest: Manifest,
  rounds: CommonRounds | undefined,
  store: Pick<ChunkStore, 'putAll'>,
): Promise<boolean> {
  const claim = claimOf(manifest);
  if (claim === undefined || !rounds?.proves(claim)) return false;
  using file = rounds.open(weightsOf(manifest)?.digest ?? '');
  if (file === undefined || !(await canHold(manifest, file))) return false;
  await store.putAll(chunksIn(file, manifest));
  return true;
}

/**
 * Gives `use` the weights of a certified version, which it must move to the learner. They come from the rounds, if those still have them.
 * @param read reads its chunks
 */
export async function withWeightsOf<T extends object>(
  manifest: Manifest,
  rounds: CommonRounds | undefined,
  read: () => Promise<Weights>,
  use: (weights: Snapshot) => Promise<T>,
): Promise<T> {
  const [result, age] = [weightsOf(manifest), updatesOf(manifest)];
  const fits = result !== undefined && deepEqual(shapesOf(manifest.tensors), rounds?.shapes);
  const used = fits ? await rounds?.lend({ ...result, age }, use) : undefined;
  if (used !== undefined) return used;
  const { tensors, stream } = await read();
  return use({ age, tensors, stream });
}

/**
 * @param read undefined if {@link storeOwnChunks} has compared them
 * @returns why a proposed version is not what the rounds have decided, if it is not
 */
export async function checkRound(
  manifest: Manifest,
  read: (() => Promise<Weights>) | undefined,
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
  const fits = deepEqual(shapesOf(manifest.tensors), rounds.shapes) && unreadableTensorOf(manifest) === undefined;
  const isResult = fits && (read === undefined || (await digestOf(streamOf(await read()).pieces())) === weights.digest);
  return isResult ? undefined : 'its weights are not the result of its round';
}
