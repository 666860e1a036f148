import type { EpochsStart } from '../../api/index.ts';
import { encode, type NamedTensor } from '../../lib/codec/index.ts';
import type { Learner, Snapshot } from '../../ml/learning/index.ts';
import type { BestVersion, Provenance } from '../../network/chunks/index.ts';
import { betterThan } from '../learn/measuring/better-loss.ts';
import type { TrainingRun } from '../learn/run/training-run.ts';

/** A description must leave space in the manifest for the largest list of chunks. */
const MAX_DESCRIPTION_BYTES = 1024 * 1024;

/** What a proposer and a voter know besides the weights. */
export interface VersionContext {
  readonly run: TrainingRun;
  /** Where `learning.epochs` count from, unless that is the first step. */
  readonly epochsFrom?: EpochsStart | undefined;
  /** The best version so far; undefined if there is none that can be compared with the local model. */
  readonly incumbent: BestVersion | undefined;
  /** Whether manifests must have format 1, because a member cannot read format 2. */
  readonly needsFormat1: boolean;
}

/** Whether the description of a model fits into a manifest. */
export const canDescribe = ({ description }: TrainingRun): boolean =>
  encode(description).byteLength <= MAX_DESCRIPTION_BYTES;

/**
 * What to propose for a height: the best weights that this validator has seen, if they beat the incumbent. Otherwise the present
 * weights, which new validators start from, with a link to the incumbent.
 * @param offer chooses the weights with `data.probe: own`. Nobody can check their loss, so the manifest claims nothing
 */
export async function contentOf(
  height: number,
  learner: Pick<Learner, 'best' | 'snapshot'>,
  {
    run: trained,
    epochsFrom,
    incumbent,
    needsFormat1,
    minDelta,
  }: VersionContext & { readonly minDelta?: string | undefined },
  offer?: () => Promise<Snapshot>,
): Promise<{ readonly tensors: readonly NamedTensor[]; readonly provenance?: Provenance }> {
  const run = { ...trained, ...(epochsFrom && { epochsFrom }) };
  // Format 1 cannot name a base. Members that read only that format cannot train such a model anyway.
  if (run.base === undefined && (needsFormat1 || !canDescribe(run)))
    return { tensors: (await learner.snapshot()).tensors };
  if (offer !== undefined) return { tensors: (await offer()).tensors, provenance: { ...run, updates: height } };
  const better = await learner.best(betterThan(incumbent?.validationLoss ?? Number.POSITIVE_INFINITY, minDelta));
  if (better !== undefined) {
    const { tensors, age, validationLoss } = better;
    return { tensors, provenance: { ...run, updates: Math.min(age, height), validationLoss } };
  }
  const { tensors } = await learner.snapshot();
  return { tensors, provenance: { ...run, updates: height, ...(incumbent === undefined ? {} : { best: incumbent }) } };
}
