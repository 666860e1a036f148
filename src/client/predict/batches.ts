/** Groups records into requests, and joins their answers. Pure. */
import type { Answer, InputRecord } from './instances.ts';

/** Validators take 4096 instances and 4 MiB, and the API server 3 MiB. Smaller batches are answered well within the time limit. */
const MAX_BATCH = { rows: 1024, characters: 1024 * 1024 } as const;
/** So many numbers fit into the largest answer. */
const MAX_OUTPUTS = 500_000;

/** The most records of a request. @param outputs number of outputs for each record, as far as it is known */
export const maxRowsFor = (outputs: number, limit: number = MAX_BATCH.rows): number =>
  Math.max(1, Math.min(limit, Math.floor(MAX_OUTPUTS / outputs)));

/** Groups records into requests. @param maxRows a function is asked again for each record */
export async function* batchesOf(
  records: AsyncIterable<InputRecord> | Iterable<InputRecord>,
  maxRows: number | (() => number),
): AsyncGenerator<readonly InputRecord[]> {
  let batch: InputRecord[] = [];
  let characters = 0;
  for await (const record of records) {
    const size = JSON.stringify(record.instance ?? '').length;
    const limit = typeof maxRows === 'number' ? maxRows : maxRows();
    if (batch.length >= limit || (batch.length > 0 && characters + size > MAX_BATCH.characters)) {
      yield batch;
      [batch, characters] = [[], 0];
    }
    batch.push(record);
    characters += size;
  }
  if (batch.length > 0) yield batch;
}

/** The answers to several batches as one. @param last the answer that says who has answered */
export function joined(parts: readonly Answer[], last: Answer): Answer {
  return {
    ...last,
    predictions: parts.flatMap(({ predictions }) => predictions),
    rows: parts.flatMap(({ rows = [] }) => rows),
    ...(parts.some(({ filled }) => filled) && { filled: parts.flatMap(({ filled = [] }) => filled) }),
    ...(parts.some(({ unknown }) => unknown) && { unknown: parts.flatMap(({ unknown = [] }) => unknown) }),
    ...(last.outputs && { outputs: parts.flatMap(({ outputs = [] }) => outputs) }),
    ...(last.files && { files: parts.flatMap(({ files = [] }) => files) }),
    ...(last.kept && { kept: { names: last.kept.names, cells: parts.flatMap(({ kept }) => kept?.cells ?? []) } }),
  };
}
