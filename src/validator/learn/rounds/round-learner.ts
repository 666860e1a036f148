import type { Logger } from 'pino';
import type { Learner, MergeOutcome, Sender } from '../../../ml/learning/index.ts';
import type { Exchanging } from '../../training-gate.ts';
import { withOneCopy } from '../one-copy.ts';
import { type Frame, type RoundFiles, takeFrame } from './round-files.ts';

/** A learner as the loop of rounds uses it. Its messages may be files. */
export interface RoundLearner extends Pick<Learner, 'update'> {
  message(): Promise<Frame | undefined>;
  /** The frame cannot be used afterwards. */
  merge(frame: Frame, sender?: Sender): Promise<MergeOutcome>;
}

/** @param metered the learner as the gates have wrapped it @param files absent: own frames stay in memory */
export function roundLearner(
  learner: Learner,
  metered: Exchanging,
  files: RoundFiles | undefined,
  log: Logger,
): RoundLearner {
  const onError = (error: unknown): void =>
    log.warn({ err: error }, 'the weights of the round cannot be written to the volume, and wait in memory');
  return {
    update: (leased) => metered.update(leased),
    message: () =>
      withOneCopy(learner, async () => {
        const bytes = await metered.message();
        return bytes && (files?.keep(bytes, onError) ?? bytes);
      }),
    merge: (frame, sender) => withOneCopy(learner, async () => metered.merge(await takeFrame(frame), sender)),
  };
}
