import type { Clock, Log } from '../../../lib/base/index.ts';
import { type ExpectedErrors, startWorker, Thread } from '../../../lib/threads/index.ts';
import { isOfTraining, MAX_TRAINING_CALL_MS, StageError } from '../../pipeline/index.ts';
import { BaseUnusableError } from '../errors.ts';
import type { StageAnswer, StageCommand, StageNotice, StageWorkerOptions } from './protocol.ts';

/** Loading a large stage takes minutes. Each converted tensor starts this time anew. */
const SILENCE_MS = 600_000;

/** An error with a reason, such as a PretrainedError, says what is wrong with the base. */
const ERRORS: ExpectedErrors = {
  classes: { StageError },
  translate: ({ reason, message }) =>
    reason === '' ? new StageError('failed', message) : new BaseUnusableError(reason, message),
};

export interface StageThreadOptions extends StageWorkerOptions {
  readonly clock: Clock;
  readonly log: Log;
}

/** The thread that computes the stages of a validator, which are gone when it stops. It is not that of the drivers, which wait for stages. */
export class StageThread extends Thread<StageCommand, StageNotice> {
  constructor({ backend, clock, log }: StageThreadOptions) {
    const workerData: StageWorkerOptions = { backend };
    super(startWorker(new URL('./worker.ts', import.meta.url), { name: 'stages', heapMb: 768, workerData }), {
      clock,
      errors: ERRORS,
      stoppedError: (what) => new StageError('not-here', `The worker for stages ${what}.`),
      onNotice: ([level, message, fields = {}]) => log[level](fields, message),
      onFailure: (err) => log.error({ err }, 'the worker for stages stopped; they are loaded again'),
    });
  }

  /** Commands run in their order. @throws StageError, BaseUnusableError */
  run(command: StageCommand): Promise<StageAnswer> {
    const isLong = command.kind === 'call' && isOfTraining(command.call);
    return this.call(command, { silenceMs: isLong ? MAX_TRAINING_CALL_MS : SILENCE_MS });
  }
}
