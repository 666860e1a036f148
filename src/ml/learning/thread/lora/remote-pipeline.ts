/** Lets the training worker wait for a pipeline that the main thread drives. */
import { errorMessage } from '../../../../lib/base/index.ts';
import { ModelError } from '../../../data/index.ts';
import type { Pipeline, TrainingPass, TrainingResult } from '../../../pipeline/index.ts';
import { type BlockingPort, callBlocking, serveBlocking } from '../blocking-call.ts';

/** Answers the passes of a worker until it ends. */
export const servePipeline = (pipeline: Pick<Pipeline, 'train'>): BlockingPort =>
  serveBlocking((pass: TrainingPass, signal) =>
    pipeline.train(pass, signal).catch((error: unknown) => {
      throw new ModelError(errorMessage(error));
    }),
  );

/** `Pipeline.train`, which blocks the thread. @param onWaiting is called regularly meanwhile @throws ModelError */
export const trainThrough = (port: BlockingPort, pass: TrainingPass, onWaiting: () => void): TrainingResult =>
  callBlocking(port, pass, onWaiting);
