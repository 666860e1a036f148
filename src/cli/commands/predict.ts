import { withConnection } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import { checkVersionFlag } from '../../client/predict/describe.ts';
import { openInput } from '../../client/predict/input-file.ts';
import type { Answer } from '../../client/predict/instances.ts';
import { type PredictOptions, predictFile, type Question } from '../../client/predict/predict.ts';
import { withProgress } from '../../client/predict/progress.ts';
import { findServed, type InferenceOptions } from '../../client/predict/servers.ts';
import { readThreshold } from '../../client/predict/threshold.ts';
import type { Io } from '../io.ts';
import { PredictionPrinter } from '../predict/printer.ts';

/** Flags of `murmur predict`. */
export interface PredictFlags extends InferenceOptions, PredictOptions {
  readonly file?: string;
  readonly text?: readonly string[];
  readonly keep?: readonly string[];
  readonly keepAll?: boolean;
  /** `CLASS=PROBABILITY` */
  readonly threshold?: string;
  readonly output?: 'json' | 'csv';
  readonly verify?: boolean;
  /** A folder. It implies `verify`. */
  readonly saveReceipts?: string;
  readonly authority?: string;
}

/** Asks a ready validator of the model's network, through the API server. */
export async function predict(flags: PredictFlags, io: Io): Promise<void> {
  checkVersionFlag(flags);
  if (flags.file === undefined && flags.text === undefined)
    throw usageError('There is nothing to predict.', 'Give --file, or --text for a model that takes texts.');
  if (flags.authority !== undefined && flags.verify !== true)
    throw usageError('--authority has no effect without --verify.', 'Add --verify.');
  const keep = keepOf(flags);
  const threshold = flags.threshold === undefined ? undefined : readThreshold(flags.threshold);
  const printer = new PredictionPrinter({ ...flags, threshold }, io);
  const input =
    flags.file === undefined ? { texts: flags.text ?? [] } : await openInput(flags.file, io, { isLazy: true });
  try {
    const last = await withConnection(flags, io, async (connection): Promise<Answer> => {
      const { pods, ...served } = await findServed('predict', flags, connection, io);
      const time = { now: io.now, wait: io.wait };
      const question = { ...served, connection, input, keep, options: flags, signal: io.signal, time };
      if (flags.verify !== true) return (await predictFile(pods, question, withProgress(printer, io))).last;
      // The modules for it are large, so they are loaded only here.
      const { verifiedAnswer } = await import('../../client/evidence/receipts.ts');
      const options = { connection, authority: flags.authority, save: flags.saveReceipts };
      // No row is printed before all are verified.
      const answer = await verifiedAnswer(pods, question, options, io);
      await printer.add(answer);
      return answer;
    });
    await printer.end(last);
  } catch (error) {
    printer.abandon();
    throw error;
  } finally {
    printer.close();
    if ('close' in input) await input.close();
  }
}

/** @throws CommandError */
function keepOf({ keep, keepAll }: PredictFlags): Question['keep'] {
  if (keepAll === true) return { columns: 'all', flag: '--keep-all' };
  if (keep?.length === 0) throw usageError('--keep names no column.', 'Write it as in --keep id,name');
  return keep && { columns: keep, flag: '--keep' };
}
