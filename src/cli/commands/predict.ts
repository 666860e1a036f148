import { withConnection } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import { checkVersionFlag } from '../../client/predict/describe.ts';
import { openInput } from '../../client/predict/input-file.ts';
import type { Answer } from '../../client/predict/instances.ts';
import { firstAnswer, type PredictOptions } from '../../client/predict/predict.ts';
import { findServed, type InferenceOptions } from '../../client/predict/servers.ts';
import type { Io } from '../io.ts';
import { answerCsv, answerFields, answerNotes, answerText } from '../render/answer.ts';
import { printJson } from '../render/json.ts';

/** Flags of `murmur predict`. */
export interface PredictFlags extends InferenceOptions, PredictOptions {
  readonly file?: string;
  readonly text?: readonly string[];
  readonly output?: 'json' | 'csv';
  readonly verify?: boolean;
  /** A folder. It implies `verify`. */
  readonly saveReceipts?: string;
  readonly authority?: string;
}

const LINES_PER_WRITE = 10_000;

/** Asks a ready validator of the model's network, through the API server. Prints nothing until all rows have been answered. */
export async function predict(flags: PredictFlags, io: Io): Promise<void> {
  checkVersionFlag(flags);
  if (flags.file === undefined && flags.text === undefined)
    throw usageError('There is nothing to predict.', 'Give --file, or --text for a pretrained model.');
  if (flags.authority !== undefined && flags.verify !== true)
    throw usageError('--authority has no effect without --verify.', 'Add --verify.');
  const input = flags.file === undefined ? { texts: flags.text ?? [] } : await openInput(flags.file, io);
  const answer = await withConnection(flags, io, async (connection): Promise<Answer> => {
    const { pods, ...served } = await findServed('predict', flags, connection, io);
    const question = {
      ...served,
      connection,
      input,
      options: flags,
      signal: io.signal,
      time: { now: io.now, wait: io.wait },
    };
    if (flags.verify !== true) return firstAnswer(pods, question);
    // The modules for it are large, so they are loaded only here.
    const { verifiedAnswer } = await import('../../client/evidence/receipts.ts');
    return verifiedAnswer(pods, question, { connection, authority: flags.authority, save: flags.saveReceipts }, io);
  }).finally(() => ('close' in input ? input.close() : undefined));
  if (flags.output === 'json') return printJson(io.out, 'Prediction', { model: flags.model, ...answerFields(answer) });
  const lines = flags.output === 'csv' ? answerCsv(answer) : answerText(answer);
  for (let at = 0; at < lines.length; at += LINES_PER_WRITE) {
    io.out.write(`${lines.slice(at, at + LINES_PER_WRITE).join('\n')}\n`);
  }
  for (const note of answerNotes(answer)) io.err.write(`${note}\n`);
}
