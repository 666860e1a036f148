import { readFile } from 'node:fs/promises';
import { withConnection } from '../cluster/connection.ts';
import { failed, fileReason, usageError, withSource } from '../errors.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import { listFleets } from '../fleet/read.ts';
import type { Io } from '../io.ts';
import { askValidator } from '../predict/ask.ts';
import { chooseValidators } from '../predict/choose.ts';
import { type Answer, correctionOf, readInstances } from '../predict/instances.ts';
import { namedFile } from '../project.ts';
import { answerText } from '../render/answer.ts';
import { printJson } from '../render/json.ts';
import { decodeText } from '../text.ts';

/** Flags of `murmur predict`. */
export interface PredictFlags extends ClusterFlags, OutputFlags {
  readonly model: string;
  readonly file: string;
}

/** Asks a ready validator of the model's network, through the API server. Tries the next one if it does not answer. */
export async function predict(flags: PredictFlags, io: Io): Promise<void> {
  const instances = readInstances(await readInput(flags.file, io), flags.file);
  const answer = await withConnection(flags, io, async (connection): Promise<Answer> => {
    const { client, transport, namespace, where } = connection;
    const listed = await listFleets(client, namespace, io.signal);
    const pods = chooseValidators(listed, flags.model, connection);
    const refusals: string[] = [];
    for (const pod of pods) {
      const result = await askValidator({
        transport,
        namespace,
        pod,
        model: flags.model,
        instances,
        signal: io.signal,
      });
      if ('predictions' in result) return { ...result, validator: pod };
      if (result.blames === 'request') {
        throw usageError(
          `Model ${flags.model} rejected the request: ${result.refusal}`,
          correctionOf(result.refusal, flags.file),
        );
      }
      refusals.push(withSource(pod, result.refusal));
    }
    throw failed(
      `No validator answered for model ${flags.model}. ${refusals.join('; ')}.`,
      `Check the validators: murmur status ${where}`,
    );
  });
  if (flags.output === 'json') printJson(io.out, 'Prediction', { model: flags.model, ...answer });
  else io.out.write(`${answerText(answer).join('\n')}\n`);
}

async function readInput(file: string, io: Io): Promise<string> {
  try {
    return file === '-' ? await io.readInput() : decodeText(await readFile(namedFile(file, io.folder)));
  } catch (error) {
    throw usageError(`The file ${file} cannot be read: ${fileReason(error)}.`, 'Give --file a JSON file with rows.');
  }
}
