import type { Model } from '../../api/index.ts';
import { type Connection, withConnection } from '../cluster/connection.ts';
import { failed, usageError, withSource } from '../errors.ts';
import type { ClusterFlags } from '../flags.ts';
import { listFleets } from '../fleet/read.ts';
import type { Io } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { API_KEY_ADVICE, apiKeyOf } from '../predict/api-key.ts';
import { askValidator } from '../predict/ask.ts';
import { predictAll } from '../predict/batches.ts';
import { chooseModel, chooseValidators } from '../predict/choose.ts';
import { describeVersion } from '../predict/describe.ts';
import { type InputFile, openInput, recordsOf } from '../predict/input-file.ts';
import { type Answer, correctionOf } from '../predict/instances.ts';
import { answerCsv, answerFields, answerNotes, answerText } from '../render/answer.ts';
import { printJson } from '../render/json.ts';

/** Flags of `murmur predict`. */
export interface PredictFlags extends ClusterFlags {
  readonly model: string;
  readonly file: string;
  readonly output?: 'json' | 'csv';
  /** The CID or the number of a certified version. */
  readonly version?: string;
  readonly sheet?: string;
  readonly apiKeyFile?: string;
}

/** A file is started again on the same validator once, if another version begins to answer. */
const ATTEMPTS = 2;
const LINES_PER_WRITE = 10_000;

/** Asks a ready validator of the model's network, through the API server. Prints nothing until all rows have been answered. */
export async function predict(flags: PredictFlags, io: Io): Promise<void> {
  if (flags.version !== undefined && !/^(\d{1,15}|b[a-z2-7]{20,200})$/.test(flags.version)) {
    throw usageError(
      `"${flags.version}" is neither the CID nor the number of a version.`,
      'List the versions: murmur search -o wide',
    );
  }
  const input = await openInput(flags.file, io);
  const answer = await withConnection(flags, io, async (connection): Promise<Answer> => {
    const listed = await listFleets(connection.client, connection.namespace, io.signal);
    const model = chooseModel(listed, flags.model, connection);
    const pods = chooseValidators(listed, flags.model, connection);
    const apiKey = await apiKeyOf(model, flags.apiKeyFile, connection, io);
    return firstAnswer(pods, { connection, model, input, apiKey, flags, signal: io.signal });
  }).finally(() => input.close());
  if (flags.output === 'json') return printJson(io.out, 'Prediction', { model: flags.model, ...answerFields(answer) });
  const lines = flags.output === 'csv' ? answerCsv(answer) : answerText(answer);
  for (let at = 0; at < lines.length; at += LINES_PER_WRITE) {
    io.out.write(`${lines.slice(at, at + LINES_PER_WRITE).join('\n')}\n`);
  }
  for (const note of answerNotes(answer)) io.err.write(`${note}\n`);
}

/** What to ask, and how. */
export interface Question {
  readonly connection: Pick<Connection, 'transport' | 'namespace' | 'where'>;
  readonly model: Model;
  readonly input: InputFile;
  readonly apiKey: string | undefined;
  readonly flags: Pick<PredictFlags, 'version' | 'sheet'>;
  readonly signal: AbortSignal;
}

/** The predictions of the first validator that answers for the whole file. @throws CommandError */
export async function firstAnswer(pods: readonly string[], question: Question): Promise<Answer> {
  const refusals: string[] = [];
  for (const pod of pods) {
    const result = await answerOf(pod, question);
    if (typeof result !== 'string') return result;
    refusals.push(withSource(pod, result));
  }
  const { connection, model, flags } = question;
  throw failed(
    `No validator answered for model ${model.metadata.name}. ${refusals.join('; ')}.`,
    flags.version === undefined
      ? `Check the validators: murmur status ${connection.where}`
      : `List the versions: murmur search -o wide ${connection.where}`,
  );
}

/** The answer of one validator, or why it has none. */
async function answerOf(name: string, question: Question): Promise<Answer | string> {
  const { connection, input, apiKey, flags, signal } = question;
  const { label, ignore, missing, dialect, classes } = question.model.spec.data ?? {};
  const model = question.model.metadata.name;
  const pod = { transport: connection.transport, namespace: connection.namespace, pod: name };
  for (let attempt = 1; ; attempt++) {
    const described = await describeVersion(pod, model, flags.version, signal);
    if ('refusal' in described) return described.refusal;
    const { version, task, inputs } = described.value;
    const age = version !== undefined && 'cid' in version ? version.age : undefined;
    const notes: string[] = [];
    const onNote = (note: string): void => void notes.push(printable(note));
    const outcome = await predictAll(
      recordsOf(input, inputs, { label, ignore, missing, dialect, sheet: flags.sheet, onNote }),
      {
        version,
        outputs: inputs?.schema?.classes?.length ?? classes ?? 1,
        ask: (instances) => askValidator({ ...pod, model, age, apiKey, instances, signal }),
      },
    );
    if ('predictions' in outcome) {
      if (outcome.predictions.length > 0)
        return { ...outcome, validator: name, notes, isRegression: task === 'regression' };
      throw usageError(`${input.name === '-' ? 'The input' : input.name} has no rows or images.`);
    }
    if (outcome.blames === 'request') {
      const fix = outcome.refusal.includes('API key') ? API_KEY_ADVICE : correctionOf(outcome.record, input.name);
      throw usageError(`Model ${model} rejected the request: ${outcome.refusal}`, fix);
    }
    if (outcome.blames === 'validator' || attempt === ATTEMPTS) return outcome.refusal;
  }
}
