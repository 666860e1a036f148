import type { Model } from '../../api/index.ts';
import { chooseModel, chooseValidators } from '../../client/cluster/choose.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { listFleets } from '../../client/cluster/list.ts';
import { failed, usageError, withSource } from '../../client/errors.ts';
import type { CheckedReceipt } from '../../client/evidence/receipts.ts';
import { printable } from '../../client/pod/exchange.ts';
import { API_KEY_ADVICE, apiKeyOf } from '../../client/predict/api-key.ts';
import { askValidator } from '../../client/predict/ask.ts';
import { predictAll } from '../../client/predict/batches.ts';
import { describeVersion } from '../../client/predict/describe.ts';
import { type InputFile, openInput, recordsOf } from '../../client/predict/input-file.ts';
import { type Answer, correctionOf, type ReceiptReader } from '../../client/predict/instances.ts';
import { RAW_BATCH_ROWS, type RawSource, rawRecords } from '../../client/predict/raw-inputs.ts';
import { checkCommand, whenFree } from '../../client/predict/servers.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { answerCsv, answerFields, answerNotes, answerText } from '../render/answer.ts';
import { printJson } from '../render/json.ts';

/** Flags of `murmur predict`. */
export interface PredictFlags extends ClusterFlags {
  readonly model: string;
  readonly file?: string;
  readonly text?: readonly string[];
  readonly column?: readonly string[];
  readonly output?: 'json' | 'csv';
  /** The CID or the number of a certified version. */
  readonly version?: string;
  readonly sheet?: string;
  readonly apiKeyFile?: string;
  readonly verify?: boolean;
  /** A folder. It implies `verify`. */
  readonly saveReceipts?: string;
  readonly authority?: string;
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
  if (flags.file === undefined && flags.text === undefined)
    throw usageError('There is nothing to predict.', 'Give --file, or --text for a pretrained model.');
  if (flags.authority !== undefined && flags.verify !== true)
    throw usageError('--authority has no effect without --verify.', 'Add --verify.');
  const input = flags.file === undefined ? { texts: flags.text ?? [] } : await openInput(flags.file, io);
  const answer = await withConnection(flags, io, async (connection): Promise<Answer> => {
    const listed = await listFleets(connection.client, connection.namespace, io.signal);
    const model = chooseModel(listed, flags.model, connection);
    checkCommand(model, 'predict');
    const pods = chooseValidators(listed, flags.model, connection);
    const apiKey = await apiKeyOf(model, flags.apiKeyFile, connection, io);
    const question = {
      connection,
      model,
      input,
      apiKey,
      flags,
      signal: io.signal,
      time: { now: io.now, wait: io.wait },
    };
    return flags.verify === true ? verifiedAnswer(pods, question, flags, connection, io) : firstAnswer(pods, question);
  }).finally(() => ('close' in input ? input.close() : undefined));
  if (flags.output === 'json') return printJson(io.out, 'Prediction', { model: flags.model, ...answerFields(answer) });
  const lines = flags.output === 'csv' ? answerCsv(answer) : answerText(answer);
  for (let at = 0; at < lines.length; at += LINES_PER_WRITE) {
    io.out.write(`${lines.slice(at, at + LINES_PER_WRITE).join('\n')}\n`);
  }
  for (const note of answerNotes(answer)) io.err.write(`${note}\n`);
}

/** The modules for it are large, so they are loaded only here. */
async function verifiedAnswer(
  pods: readonly string[],
  question: Question,
  { model, authority, saveReceipts: save }: PredictFlags,
  connection: Connection,
  io: Io,
): Promise<Answer> {
  const { receiptReader, verifyAnswers } = await import('../../client/evidence/receipts.ts');
  const { choose } = await import('../../client/pull/pull-version.ts');
  const from = await choose({ model, authority }, connection, io.signal);
  const { receipts = [], ...answer } = await firstAnswer(pods, {
    ...question,
    readReceipt: receiptReader(from, io.now),
  });
  return { ...answer, verified: await verifyAnswers(receipts, { from, connection, save }, io) };
}

/** With `readReceipt`, it has the receipts of all its requests. */
type SignedAnswer = Answer & { readonly receipts?: readonly CheckedReceipt[] };

/** What to ask, and how. */
export interface Question {
  readonly connection: Pick<Connection, 'transport' | 'namespace' | 'where'>;
  readonly model: Model;
  readonly input: RawSource;
  readonly apiKey: string | undefined;
  readonly flags: Pick<PredictFlags, 'version' | 'sheet' | 'column'>;
  readonly signal: AbortSignal;
  /** With it, only signed answers are accepted. */
  readonly readReceipt?: ReceiptReader<CheckedReceipt>;
  /** Without it, a busy validator is not asked again. */
  readonly time?: Pick<Io, 'now' | 'wait'>;
}

/** The predictions of the first validator that answers for the whole file. @throws CommandError */
export async function firstAnswer(pods: readonly string[], question: Question): Promise<SignedAnswer> {
  const refusals: string[] = [];
  for (const pod of pods) {
    const result = await answerOf(pod, question);
    if (typeof result !== 'string') return result;
    refusals.push(withSource(pod, result));
  }
  const { connection, model, flags } = question;
  throw failed(
    `No validator answered for model ${model.metadata.name}. ${refusals.join('; ')}.`,
    flags.version === undefined && !refusals.some((refusal) => refusal.endsWith('--version'))
      ? `Check the validators: murmur status ${connection.where}`
      : `List the versions: murmur search -o wide ${connection.where}`,
  );
}

/** The file for a model that is not pretrained. @throws CommandError */
function tableOf({ input, flags, model }: Question): InputFile {
  if ('name' in input && flags.column === undefined) return input;
  throw usageError(
    `--text and --column are for pretrained models, and model ${model.metadata.name} is not one.`,
    'Give --file a table with the columns of its data.',
  );
}

/** The answer of one validator, or why it has none. */
async function answerOf(name: string, question: Question): Promise<SignedAnswer | string> {
  const { connection, input, apiKey, flags, signal, time, readReceipt } = question;
  const { label, ignore, missing, missingValues, dialect, classes } = question.model.spec.data ?? {};
  const model = question.model.metadata.name;
  const pod = { transport: connection.transport, namespace: connection.namespace, pod: name };
  const isPretrained = question.model.spec.architecture?.pretrained !== undefined;
  const patiently = <T extends object>(ask: () => Promise<T>): Promise<T> =>
    isPretrained && time !== undefined ? whenFree(ask, { ...time, signal }) : ask();
  const file = 'name' in input ? input.name : '-';
  for (let attempt = 1; ; attempt++) {
    const described = await patiently(() => describeVersion(pod, model, flags.version, signal, isPretrained));
    if ('refusal' in described) return described.refusal;
    const { version, task, inputs, raw } = described.value;
    const age = version !== undefined && 'cid' in version ? version.age : undefined;
    if (readReceipt !== undefined && age === undefined)
      return 'its weights in training answer, and only certified versions give receipts; choose one with --version';
    const receipts: CheckedReceipt[] = [];
    const acceptReceipt: ReceiptReader<undefined> | undefined =
      readReceipt &&
      ((...given) => {
        const read = readReceipt(...given);
        return typeof read === 'string' ? read : void receipts.push(read);
      });
    const notes: string[] = [];
    const onNote = (note: string): void => void notes.push(printable(note));
    if (isPretrained && raw === undefined) return 'it has not loaded the pretrained model';
    const reading = { missing, dialect, sheet: flags.sheet, onNote };
    const outcome = await predictAll(
      raw === undefined
        ? recordsOf(tableOf(question), inputs, { ...reading, label, ignore })
        : rawRecords(input, { ...reading, ...raw, missingValues, columns: flags.column }),
      {
        version,
        outputs: (raw ?? inputs?.schema)?.classes?.length ?? classes ?? 1,
        maxRows: raw && RAW_BATCH_ROWS,
        ask: (instances) =>
          patiently(() => askValidator({ ...pod, model, age, apiKey, instances, isPretrained, acceptReceipt, signal })),
      },
    );
    if ('predictions' in outcome) {
      if (outcome.predictions.length > 0)
        return {
          ...outcome,
          validator: name,
          notes,
          ...(readReceipt && { receipts }),
          isRegression: task === 'regression',
          ...(isPretrained && { isBase: age === 0 }),
        };
      throw usageError(`${file === '-' ? 'The input' : file} has no rows or images.`);
    }
    if (outcome.blames === 'request') {
      const fix = outcome.refusal.includes('API key') ? API_KEY_ADVICE : correctionOf(outcome.record, file);
      throw usageError(`Model ${model} rejected the request: ${outcome.refusal}`, fix);
    }
    if (outcome.blames === 'validator' || attempt === ATTEMPTS) return outcome.refusal;
  }
}
