import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { type ExpectedErrors, fromWire, startWorker, Thread, toWire } from '../../../../src/lib/threads/index.ts';
import { BadInputError, DataError, ModelError, NoRowsError } from '../../../../src/ml/data/errors.ts';
import { safe } from '../../../../src/ml/data/index.ts';
import {
  BackendUnavailableError,
  LearnerStoppedError,
  TrainingDivergedError,
} from '../../../../src/ml/learning/errors.ts';
import { LEARNING_ERRORS } from '../../../../src/ml/learning/thread-errors.ts';
import { PretrainedError } from '../../../../src/ml/pretrained/errors.ts';

const carried = (error: unknown, expected: ExpectedErrors = LEARNING_ERRORS): Error =>
  fromWire(structuredClone(toWire(error)), expected);

describe('an error from a thread', () => {
  it.each([
    new DataError('DataTooLarge', safe`Too large.`),
    new PretrainedError('VolumeFull', 'Full.'),
    new BadInputError('Too long.', { code: 'context_length_exceeded' }),
    new BadInputError('Wrong.'),
    new ModelError('Invalid.'),
    new TrainingDivergedError('Diverged.'),
    new BackendUnavailableError('Missing.'),
    new LearnerStoppedError('Stopped.'),
    new RangeError('Out of range.'),
  ])('keeps the class, the message and the fields of $name', (error) => {
    const received = carried(error);
    expect(received.constructor).toBe(error.constructor);
    expect([received.name, received.message]).toEqual([error.name, error.message]);
    expect({ ...received }).toEqual({ ...error });
  });

  it('has the class whose name a subclass inherits', () => {
    expect(carried(new NoRowsError(safe`Empty.`)).constructor).toBe(DataError);
  });

  it.each(['TypeError', 'constructor', '__proto__'])('is a plain Error if its name %s is not expected', (name) => {
    const received = carried(Object.assign(new Error('Failed.'), { name, reason: 'Other' }));
    expect([received.constructor, received.message, { ...received }]).toEqual([Error, 'Failed.', {}]);
  });

  it('is translated only if its class is not expected', () => {
    const expected: ExpectedErrors = { classes: { DataError }, translate: ({ reason }) => new RangeError(reason) };
    expect(carried(new ModelError('Invalid.'), expected)).toEqual(new RangeError('ModelInvalid'));
    expect(carried(new DataError('DataChanged', safe`Changed.`), expected)).toBeInstanceOf(DataError);
  });

  it('has the text of a thrown value that is no error', () => {
    expect(carried('aborted')).toEqual(new Error('aborted'));
  });

  it('rejects its call, or is the cause of the crash if nobody waits for an answer', async () => {
    const worker = startWorker(new URL('./failing-worker.ts', import.meta.url), { name: 'failing', heapMb: 64 });
    const failure = Promise.withResolvers<Error>();
    const thread = new Thread(worker, {
      clock: systemClock,
      errors: { classes: { DataError } },
      stoppedError: (what, options) => new Error(what, options),
      onFailure: failure.resolve,
    });
    await expect(thread.call('fail')).rejects.toEqual(new DataError('DataTruncated', safe`The file ends early.`));
    thread.send('crash');
    expect(await failure.promise).toMatchObject({ message: 'crashed: out of range', cause: { name: 'RangeError' } });
  });
});
