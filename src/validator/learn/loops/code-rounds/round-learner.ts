import type { Logger } from 'pino';
import type { Learner, MergeOutcome, Sender } from '../../../../ml/learning/index.ts';
import type { Exchanging } from '../../../training-gate.ts';
import { withOneCopy } from '../../learner/one-copy.ts';
import { type Frame, type RoundFiles, readFrame } from '../round-files.ts';
import { differenceOf } from './round-difference.ts';
import type { Message } from './round-mail.ts';

/** A learner as the loop of rounds uses it. Its messages may be files. The caller discards all frames, also those that it has passed in. */
export interface RoundLearner extends Pick<Learner, 'update'> {
  /** @param base an earlier own frame. The weights are then rounded, and come with their difference to it */
  message(base?: Frame): Promise<Pick<Message, 'bytes' | 'difference'> | undefined>;
  change(): Promise<Frame>;
  merge(frame: Frame, sender?: Sender): Promise<MergeOutcome>;
  mergeAgain(frame: Frame, share: number): Promise<void>;
}

export interface RoundLearnerOptions {
  /** The learner as the gates have wrapped it. */
  readonly metered: Exchanging;
  readonly files: RoundFiles;
  readonly random: () => number;
  readonly log: Logger;
}

export function roundLearner(learner: Learner, { metered, files, random, log }: RoundLearnerOptions): RoundLearner {
  const onError = (error: unknown): undefined =>
    void log.warn({ err: error }, 'the weights of the round cannot be written to the volume, and wait in memory');
  const keep = (bytes: Uint8Array): Promise<Frame> => files.keep(bytes, onError);
  return {
    async update(leased) {
      if (leased !== 0) {
        await learner.beginRound();
        await learner.untilTrained?.();
      }
      return metered.update(leased);
    },
    message: (base) =>
      withOneCopy(learner, async () => {
        const bytes = await metered.message();
        if (bytes === undefined) return undefined;
        const seed = Math.floor(2 ** 32 * random());
        const difference = base && (await differenceOf(bytes, base, files, seed).catch(onError));
        return { bytes: await keep(bytes), ...(base && difference && { difference: { bytes: difference, base } }) };
      }),
    change: () => withOneCopy(learner, async () => keep(await learner.change())),
    merge: (frame, sender) => withOneCopy(learner, async () => metered.merge(await readFrame(frame), sender)),
    mergeAgain: (frame, share) => withOneCopy(learner, async () => learner.mergeAgain(await readFrame(frame), share)),
  };
}
