/** Has one version of a model answer batch after batch. If its validator fails, another one goes on with the same version. */
import type { Model } from '../../api/index.ts';
import { API_KEY_ADVICE } from '../cluster/api-key.ts';
import type { Connection } from '../cluster/connection.ts';
import { CommandError, usageError, withSource } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import type { Pod, Refused, Result } from '../pod/exchange.ts';
import { askValidator } from './ask.ts';
import { maxRowsFor } from './batches.ts';
import { type Description, describeVersion } from './describe.ts';
import {
  type Answer,
  type AnsweringVersion,
  correctionOf,
  type InputRecord,
  type Predictions,
  type ReceiptReader,
} from './instances.ts';
import { RAW_BATCH_ROWS } from './raw-inputs.ts';
import { RejectedError, whenFree } from './servers.ts';

/** The speed of a Model's own code is not known, so its batches are smaller than those of built-in models. */
const MAX_CODE_BATCH_ROWS = 256;
/** Half the length of a number in JSON, so that later outputs may be twice as long as those so far. */
const CHARACTERS_PER_OUTPUT = 10;

/** Whom to ask, and how. */
export interface Asking {
  readonly connection: Pick<Connection, 'transport' | 'namespace' | 'where'>;
  readonly model: Model;
  readonly apiKey: string | undefined;
  readonly signal: AbortSignal;
  /** Without it, a busy validator is not asked again. */
  readonly time?: Pick<ClientIo, 'now' | 'wait'>;
}

export interface PinOptions<Receipt> extends Asking {
  /** All validators of the model. */
  readonly pods: readonly string[];
  /** The CID or the number of a certified version, or `base`. Default: what the Model serves. */
  readonly wanted: string | undefined;
  /** The name of the file, for messages; `-` is standard input. */
  readonly file: string;
  /** With it, only signed answers are accepted. */
  readonly reader?: ReceiptReader<Receipt> | undefined;
}

/** Why a validator has not answered. `version`: another version has begun to answer there. */
interface Failure {
  readonly refusal: string;
  readonly blames: 'validator' | 'version';
}

/** No validator answers with the pinned version. */
export class VersionUnavailable extends CommandError {
  /** Why the validator that was in use has not answered. */
  readonly failure: Failure;

  constructor({ model, connection }: Asking, failure: Failure, refusals: readonly string[]) {
    const { name } = model.metadata;
    super(
      'failed',
      `No validator goes on with the version of model ${name} that has answered so far. ${refusals.join('; ')}.`,
      `Run the command again. If it fails again, check the validators: murmur status ${connection.where}`,
    );
    this.failure = failure;
  }
}

const cidOf = (version: AnsweringVersion | undefined): string | undefined =>
  version !== undefined && 'cid' in version ? version.cid : undefined;
const isPretrained = ({ model }: Asking): boolean => model.spec.architecture?.pretrained !== undefined;
const hasCode = ({ model }: Asking): boolean => model.spec.code !== undefined;
const isSlowToLoad = (asking: Asking): boolean => isPretrained(asking) || hasCode(asking);
const podOf = ({ connection: { transport, namespace }, apiKey }: Asking, pod: string): Pod => ({
  transport,
  namespace,
  pod,
  apiKey,
});

/** Waits for a validator that is busy or loads the model, if `waits` is set. */
const patiently = <T extends object>({ time, signal }: Asking, waits: boolean, ask: () => Promise<T>): Promise<T> =>
  waits && time !== undefined ? whenFree(ask, { ...time, signal }) : ask();

const describeAt = (asking: Asking, pod: string, wanted: string | undefined): Promise<Result<Description>> =>
  patiently(asking, isSlowToLoad(asking), () =>
    describeVersion(podOf(asking, pod), asking.model.metadata.name, wanted, asking.signal, isSlowToLoad(asking)),
  );

/** One entry for each cell, with the number of its row in the file. */
const inRows = <Cells extends { readonly instances: readonly number[] }>(
  all: readonly Cells[],
  asked: readonly InputRecord[],
) =>
  all
    .flatMap(({ instances, ...cell }) => instances.map((at) => ({ row: asked[at]?.row ?? 0, ...cell })))
    .sort((a, b) => a.row - b.row);

export class PinnedVersion<Receipt = unknown> {
  readonly description: Description;
  /** Those of all accepted answers. */
  readonly receipts: Receipt[] = [];
  /** Which validators have taken over. */
  readonly notes: string[] = [];
  readonly #options: PinOptions<Receipt>;
  /** Undefined for weights in training, which differ between validators. */
  readonly #age: number | 'base' | undefined;
  #validator: string;
  #last: Pick<Predictions, 'version' | 'classes'>;
  /** Number of instances that were answered. */
  #answered = 0;
  /** How many of them were texts that were cut. */
  #truncated = 0;
  /** The characters of the longest output of the Model's own code, in JSON. */
  #longestOutput = 0;

  private constructor(validator: string, description: Description, options: PinOptions<Receipt>) {
    const { version } = description;
    this.description = description;
    this.#options = options;
    this.#validator = validator;
    this.#last = { ...(version && { version }) };
    // Version 0 would include an existing adapter.
    if (options.wanted === 'base') this.#age = 'base';
    else this.#age = version !== undefined && 'cid' in version ? version.age : undefined;
  }

  /** The wanted version as this validator has it, or why it cannot answer. */
  static async at<Receipt>(validator: string, options: PinOptions<Receipt>): Promise<PinnedVersion<Receipt> | string> {
    const described = await describeAt(options, validator, options.wanted);
    if ('refusal' in described && described.status === 401)
      throw new RejectedError(options.model.metadata.name, described);
    if ('refusal' in described) return described.refusal;
    if (options.reader !== undefined && cidOf(described.value.version) === undefined)
      return 'its weights in training answer, and only certified versions give receipts; choose one with --version';
    if (isPretrained(options) && described.value.raw === undefined) return 'it has not loaded the pretrained model';
    return new PinnedVersion(validator, described.value, options);
  }

  /** Says how many of the texts so far were cut, if any were. */
  get truncationNotes(): readonly string[] {
    if (this.#truncated === 0) return [];
    const limit = this.description.raw?.contextLength;
    const read = limit === undefined ? 'the start of a text' : `the first ${limit} tokens`;
    return [
      `Texts that were cut, since the model reads only ${read}: ${this.#truncated} of ${this.#answered}. Shorten them, or put what matters first.`,
    ];
  }

  /** The most records of a batch. */
  get maxRows(): number {
    // Only an answer shows how much the code gives for a record.
    if (hasCode(this.#options))
      return this.#answered === 0
        ? RAW_BATCH_ROWS
        : maxRowsFor(this.#longestOutput / CHARACTERS_PER_OUTPUT, MAX_CODE_BATCH_ROWS);
    const { raw, inputs } = this.description;
    const outputs = (raw ?? inputs?.schema)?.classes?.length ?? this.#options.model.spec.data?.classes ?? 1;
    return maxRowsFor(outputs, raw && RAW_BATCH_ROWS);
  }

  /**
   * The predictions for a batch. Records without an instance get null.
   * @throws VersionUnavailable; another CommandError if the request is wrong
   */
  async predict(batch: readonly InputRecord[]): Promise<Answer> {
    const asked = batch.filter(({ instance }) => instance !== undefined);
    const reply = asked.length === 0 ? undefined : await this.#askAny(asked);
    const { predictions: answered = [], outputs = [], filled, unknown } = reply ?? {};
    for (const output of outputs) this.#longestOutput = Math.max(this.#longestOutput, JSON.stringify(output).length);
    this.#answered += asked.length;
    const files = batch.flatMap(({ file }) => file ?? []);
    const names = batch[0]?.kept?.names;
    const { task, version } = this.description;
    const forEachRecord = <T>(given: readonly T[]): (T | null)[] => {
      let next = 0;
      return batch.map(({ instance }) => (instance === undefined ? null : (given[next++] ?? null)));
    };
    return {
      ...this.#last,
      predictions: forEachRecord(answered),
      ...(hasCode(this.#options) && { outputs: forEachRecord(outputs) }),
      rows: batch.map(({ row }) => row),
      ...(files.length > 0 && { files }),
      ...(names && { kept: { names, cells: batch.map(({ kept }) => kept?.cells ?? []) } }),
      ...(filled && { filled: inRows(filled, asked) }),
      ...(unknown && { unknown: inRows(unknown, asked) }),
      validator: this.#validator,
      isRegression: task === 'regression',
      ...(isPretrained(this.#options) && { isBase: cidOf(version) !== undefined && version?.age === 0 }),
    };
  }

  async #askAny(records: readonly InputRecord[]): Promise<Predictions> {
    const failed = this.#validator;
    const first = await this.#ask(failed, records);
    if (!('refusal' in first)) return first;
    const refusals = new Map([[failed, first.refusal]]);
    // Before the first answer nothing is lost by starting again. The same validator comes last: its failure may have passed.
    const mayGoOn = this.#answered > 0 && this.#age !== undefined;
    for (const pod of mayGoOn ? [...this.#options.pods.filter((pod) => pod !== failed), failed] : []) {
      // This makes the validator load the version.
      const described = await describeAt(this.#options, pod, String(this.#age));
      const reply = 'refusal' in described ? described : await this.#ask(pod, records);
      if ('refusal' in reply) {
        refusals.set(pod, reply.refusal);
        continue;
      }
      if (pod !== failed)
        this.notes.push(
          `${pod} went on with the same version after a failure of ${withSource(failed, first.refusal)}.`,
        );
      this.#validator = pod;
      return reply;
    }
    const reasons = [...refusals].map(([pod, refusal]) => withSource(pod, refusal));
    throw new VersionUnavailable(this.#options, first, reasons);
  }

  /** @throws CommandError if the request is wrong */
  async #ask(pod: string, records: readonly InputRecord[]): Promise<Predictions | Failure> {
    const options = this.#options;
    const { model, reader, signal } = options;
    const receipts: Receipt[] = [];
    const acceptReceipt: ReceiptReader<undefined> | undefined = reader && {
      header: reader.header,
      read(...given) {
        const read = reader.read(...given);
        return typeof read === 'string' ? read : void receipts.push(read);
      },
    };
    const instances = records.map(({ instance = [] }) => instance);
    const request = { model: model.metadata.name, age: this.#age, instances, acceptReceipt, signal };
    const reply = await patiently(options, isSlowToLoad(options) || this.#answered > 0, () =>
      askValidator({
        ...podOf(options, pod),
        ...request,
        isPretrained: isPretrained(options),
        hasCode: hasCode(options),
      }),
    );
    if ('refusal' in reply) {
      if (reply.blames === 'request') throw this.#rejected(reply, records);
      return { refusal: reply.refusal, blames: 'validator' };
    }
    const { predictions, truncated = 0, filled: _, unknown: __, outputs: ___, ...about } = reply;
    if (cidOf(reply.version) !== cidOf(this.description.version))
      return { refusal: 'another version has answered', blames: 'version' };
    if (predictions.length !== records.length)
      return { refusal: 'it has not answered for each row', blames: 'validator' };
    this.#last = about;
    this.#truncated += truncated;
    this.receipts.push(...receipts);
    return reply;
  }

  #rejected({ refusal, status }: Refused, records: readonly InputRecord[]): CommandError {
    const { model, file } = this.#options;
    // Validators count the instances of each request from 0.
    const at = Number(/^Instance (\d{1,9}) /.exec(refusal)?.[1]);
    const counted = refusal.replace(/^Instance \d{1,9} /, `Instance ${this.#answered + at} `);
    const fix = status === 401 ? API_KEY_ADVICE : correctionOf(records[at], file);
    return usageError(`Model ${model.metadata.name} rejected the request: ${counted}`, fix);
  }
}
