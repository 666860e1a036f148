import type { Logger } from 'pino';
import { FetchStalledError, type Manifest, WrongBytesError } from '../../chunks/index.ts';
import { MalformedError } from '../../codec/index.ts';
import { ModelError } from '../../data/index.ts';
import { type Learner, lossMarginOf, type Snapshot } from '../../learning/index.ts';
import type { CharterModel } from '../../membership/index.ts';
import type { Proposal, Verdict } from '../../trust/index.ts';

/**
 * A proposal is accepted when its loss on the reference set is at most the local model's loss times this factor, plus the task's
 * margin. Honest models differ by what they were trained on last, most where each validator has only some labels; bad ones differ
 * far more.
 */
const LOSS_FACTOR = 1.5;

/** How long fetching a proposal may take; after that it is judged later. */
export const JUDGE_MS = 10_000;

export interface JudgeOptions {
  readonly model: (uid: string) => CharterModel | undefined;
  readonly learner: (uid: string) => Pick<Learner, 'score'> | undefined;
  /** Fetches a proposed version; undefined where the volume has no space for it. */
  readonly open: (proposal: Proposal) => Promise<OpenedVersion | undefined>;
  readonly log: Logger;
}

/** A version's manifest, and its weights when they are asked for. */
export interface OpenedVersion {
  readonly manifest: Manifest;
  snapshot(): Promise<Snapshot>;
}

/** Judges a proposal: whether its content is what it says, and about as good as the local model. `later`: not possible yet. */
export async function judge(proposal: Proposal, options: JudgeOptions): Promise<Verdict> {
  const { log } = options;
  const model = options.model(proposal.model);
  const learner = options.learner(proposal.model);
  if (model === undefined || learner === undefined) return 'later';
  try {
    const opened = await options.open(proposal);
    if (opened === undefined) return 'later';
    if (!describes(opened.manifest, proposal)) return 'reject';
    const theirs = await learner.score(await opened.snapshot());
    const ours = await learner.score();
    const lossMargin = lossMarginOf(model.spec);
    // NaN is above every limit.
    if (theirs.loss <= ours.loss * LOSS_FACTOR + lossMargin) return 'accept';
    log.warn(
      { model: model.name, age: proposal.age, proposer: proposal.proposer, theirs: theirs.loss, ours: ours.loss },
      'rejected a version: its loss is far above that of the local model',
    );
    return 'reject';
  } catch (error) {
    // The proposed bytes are not a version of this model.
    if (error instanceof MalformedError || error instanceof WrongBytesError || error instanceof ModelError)
      return 'reject';
    if (!(error instanceof FetchStalledError)) log.debug({ err: error }, 'a proposal cannot be judged yet');
    return 'later';
  }
}

const describes = (manifest: Manifest, { model, network, age }: Proposal): boolean =>
  manifest.model === model && manifest.network === network && manifest.age === age;
