/** Has one validator predict all records of a file, in batches, with one version. */
import type { Instance } from '../../ml/data/index.ts';
import type { Reply } from './ask.ts';
import type { Answer, AnsweringVersion, InputRecord } from './instances.ts';

/** Validators take 4096 instances and 4 MiB, and the API server 3 MiB. Smaller batches are answered well within the time limit. */
const MAX_BATCH = { rows: 1024, characters: 1024 * 1024 } as const;
/** So many numbers fit into the largest answer. */
const MAX_OUTPUTS = 500_000;

export interface BatchOptions {
  readonly ask: (instances: readonly (Instance | string)[]) => Promise<Reply>;
  /** The version that must answer; absent if the validator names none. */
  readonly version: AnsweringVersion | undefined;
  /** Number of outputs for each record, as far as it is known. */
  readonly outputs: number;
  readonly maxRows?: number | undefined;
}

export type Outcome =
  | Omit<Answer, 'validator'>
  /** `version`: another version has begun to answer. */
  | { readonly refusal: string; readonly blames: 'validator' | 'version' }
  /** `record` is the one that the refusal names. */
  | { readonly refusal: string; readonly blames: 'request'; readonly record?: InputRecord | undefined };

const cidOf = (version: AnsweringVersion | undefined): string | undefined =>
  version !== undefined && 'cid' in version ? version.cid : undefined;

/** Records without an instance get null. @throws what `records` throws */
export async function predictAll(records: AsyncIterable<InputRecord>, options: BatchOptions): Promise<Outcome> {
  const predictions: (readonly number[] | null)[] = [];
  const rows: number[] = [];
  const files: string[] = [];
  let last: Pick<Answer, 'classes' | 'version'> = { ...(options.version && { version: options.version }) };
  let sent = 0;
  const maxRows = Math.max(1, Math.min(options.maxRows ?? MAX_BATCH.rows, Math.floor(MAX_OUTPUTS / options.outputs)));
  for await (const batch of batchesOf(records, maxRows)) {
    const asked = batch.filter(({ instance }) => instance !== undefined);
    const reply =
      asked.length === 0 ? { predictions: [], ...last } : await options.ask(asked.map(({ instance = [] }) => instance));
    if ('refusal' in reply) {
      if (reply.blames === 'validator') return { refusal: reply.refusal, blames: 'validator' };
      // Validators count the instances of each request from 0.
      const at = Number(/^Instance (\d{1,9}) /.exec(reply.refusal)?.[1]);
      const refusal = reply.refusal.replace(/^Instance \d{1,9} /, `Instance ${sent + at} `);
      return { refusal, blames: 'request', record: asked[at] };
    }
    const { predictions: answered, ...about } = reply;
    if (cidOf(reply.version) !== cidOf(options.version))
      return { refusal: 'another version has answered', blames: 'version' };
    if (answered.length !== asked.length) return { refusal: 'it has not answered for each row', blames: 'validator' };
    let next = 0;
    for (const { row, file, instance } of batch) {
      predictions.push(instance === undefined ? null : (answered[next++] ?? null));
      rows.push(row);
      if (file !== undefined) files.push(file);
    }
    last = about;
    sent += asked.length;
  }
  return { ...last, predictions, rows, ...(files.length === 0 ? {} : { files }) };
}

/** Groups records into requests. */
export async function* batchesOf(
  records: AsyncIterable<InputRecord>,
  maxRows: number,
): AsyncGenerator<readonly InputRecord[]> {
  let batch: InputRecord[] = [];
  let characters = 0;
  for await (const record of records) {
    const size = JSON.stringify(record.instance ?? '').length;
    if (batch.length >= maxRows || (batch.length > 0 && characters + size > MAX_BATCH.characters)) {
      yield batch;
      [batch, characters] = [[], 0];
    }
    batch.push(record);
    characters += size;
  }
  if (batch.length > 0) yield batch;
}
