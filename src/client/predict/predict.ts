/** Has the validators of a model predict a file: the next one is asked if one cannot answer. */
import type { Model } from '../../api/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { failed, usageError, withSource } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { API_KEY_ADVICE } from './api-key.ts';
import { askValidator } from './ask.ts';
import { predictAll } from './batches.ts';
import { describeVersion } from './describe.ts';
import { type InputFile, recordsOf } from './input-file.ts';
import { type Answer, correctionOf, type ReceiptReader } from './instances.ts';
import { RAW_BATCH_ROWS, type RawSource, rawRecords } from './raw-inputs.ts';
import { whenFree } from './servers.ts';

/** A file is started again on the same validator once, if another version begins to answer. */
const ATTEMPTS = 2;

export interface PredictOptions {
  readonly column?: readonly string[];
  /** The CID or the number of a certified version, or `base`. */
  readonly version?: string;
  readonly sheet?: string;
}

/** With a `ReceiptReader`, it has the receipts of all its requests. */
type SignedAnswer<Receipt> = Answer & { readonly receipts?: readonly Receipt[] };

/** What to ask, and how. */
export interface Question {
  readonly connection: Pick<Connection, 'transport' | 'namespace' | 'where'>;
  readonly model: Model;
  readonly input: RawSource;
  readonly apiKey: string | undefined;
  readonly options: PredictOptions;
  readonly signal: AbortSignal;
  /** Without it, a busy validator is not asked again. */
  readonly time?: Pick<ClientIo, 'now' | 'wait'>;
}

/**
 * The predictions of the first validator that answers for the whole file.
 * @param reader with it, only signed answers are accepted
 * @throws CommandError
 */
export async function firstAnswer<Receipt>(
  pods: readonly string[],
  question: Question,
  reader?: ReceiptReader<Receipt>,
): Promise<SignedAnswer<Receipt>> {
  const refusals: string[] = [];
  for (const pod of pods) {
    const result = await answerOf(pod, question, reader);
    if (typeof result !== 'string') return result;
    refusals.push(withSource(pod, result));
  }
  const { connection, model, options } = question;
  throw failed(
    `No validator answered for model ${model.metadata.name}. ${refusals.join('; ')}.`,
    options.version === undefined && !refusals.some((refusal) => refusal.endsWith('--version'))
      ? `Check the validators: murmur status ${connection.where}`
      : `List the versions: murmur versions ${model.metadata.name} ${connection.where}`,
  );
}

/** The file for a model that is not pretrained. @throws CommandError */
function tableOf({ input, options, model }: Question): InputFile {
  if ('name' in input && options.column === undefined) return input;
  throw usageError(
    `--text and --column are for pretrained models, and model ${model.metadata.name} is not one.`,
    'Give --file a table with the columns of its data.',
  );
}

/** The answer of one validator, or why it has none. */
async function answerOf<Receipt>(
  name: string,
  question: Question,
  reader?: ReceiptReader<Receipt>,
): Promise<SignedAnswer<Receipt> | string> {
  const { connection, input, apiKey, options, signal, time } = question;
  const { label, ignore, missing, missingValues, dialect, classes } = question.model.spec.data ?? {};
  const model = question.model.metadata.name;
  const pod = { transport: connection.transport, namespace: connection.namespace, pod: name };
  const isPretrained = question.model.spec.architecture?.pretrained !== undefined;
  const patiently = <T extends object>(ask: () => Promise<T>): Promise<T> =>
    isPretrained && time !== undefined ? whenFree(ask, { ...time, signal }) : ask();
  const file = 'name' in input ? input.name : '-';
  for (let attempt = 1; ; attempt++) {
    const described = await patiently(() => describeVersion(pod, model, options.version, signal, isPretrained));
    if ('refusal' in described) return described.refusal;
    const { version, task, inputs, raw } = described.value;
    const age = version !== undefined && 'cid' in version ? version.age : undefined;
    if (reader !== undefined && age === undefined)
      return 'its weights in training answer, and only certified versions give receipts; choose one with --version';
    // Version 0 would include an existing adapter.
    const asked = options.version === 'base' ? 'base' : age;
    const receipts: Receipt[] = [];
    const acceptReceipt: ReceiptReader<undefined> | undefined = reader && {
      header: reader.header,
      read(...given) {
        const read = reader.read(...given);
        return typeof read === 'string' ? read : void receipts.push(read);
      },
    };
    const notes: string[] = [];
    const onNote = (note: string): void => void notes.push(printable(note));
    if (isPretrained && raw === undefined) return 'it has not loaded the pretrained model';
    const reading = { missing, dialect, sheet: options.sheet, onNote };
    const outcome = await predictAll(
      raw === undefined
        ? recordsOf(tableOf(question), inputs, { ...reading, label, ignore })
        : rawRecords(input, { ...reading, ...raw, missingValues, columns: options.column }),
      {
        version,
        outputs: (raw ?? inputs?.schema)?.classes?.length ?? classes ?? 1,
        maxRows: raw && RAW_BATCH_ROWS,
        ask: (instances) =>
          patiently(() =>
            askValidator({ ...pod, model, age: asked, apiKey, instances, isPretrained, acceptReceipt, signal }),
          ),
      },
    );
    if ('predictions' in outcome) {
      if (outcome.predictions.length > 0)
        return {
          ...outcome,
          validator: name,
          notes,
          ...(reader && { receipts }),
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
