/** The file that `murmur predict` or `murmur embed` reads. */
import { open, readFile, stat } from 'node:fs/promises';
import { decodeText, isRecord } from '../../lib/base/index.ts';
import {
  BadInputError,
  type Cell,
  type DataBytes,
  DataError,
  type Instance,
  instanceRecords,
  type ModelInputs,
  notData,
  type RowMapping,
  type UnlabelledOptions,
  type UnlabelledRecord,
  unlabelledRecords,
  valuesIn,
} from '../../ml/data/index.ts';

import { CommandError, fileReason, usageError } from '../errors.ts';
import { namedFile } from '../folders.ts';
import type { InputIo } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { readInstances } from './instances.ts';
import { Spool } from './spool.ts';

export interface InputFile {
  /** As the user gave it; `-` is standard input. */
  readonly name: string;
  readonly bytes: DataBytes;
  /** Its rows, if it is the JSON of a request. */
  readonly instances: readonly Instance[] | undefined;
  close(): Promise<void>;
}

export interface InputOptions {
  /** Whether JSON can be a request with instances. Default: true. */
  readonly readsRequests?: boolean;
  /** Whether JSON is checked only when `instances` is read, since a Model's own code takes more than rows. Default: false. */
  readonly isLazy?: boolean;
  /** What to do if the file cannot be read. Default: what to give --file. */
  readonly advice?: string;
}

export const HEAD_BYTES = 4096;
/** Larger files are read in parts, unless they are the JSON of a request. */
const MEMORY_BYTES = 16 * 1024 * 1024;

/** @throws CommandError if the file cannot be read, or is invalid JSON for a request */
export async function openInput(
  name: string,
  io: InputIo,
  { readsRequests = true, isLazy = false, advice }: InputOptions = {},
): Promise<InputFile> {
  const inMemory = (bytes: Uint8Array): InputFile => {
    const read = () => ({ instances: readsRequests ? instancesIn(bytes, name) : undefined });
    let found = isLazy ? undefined : read();
    return {
      name,
      bytes,
      get instances() {
        found ??= read();
        return found.instances;
      },
      close: async () => undefined,
    };
  };
  try {
    if (name === '-') {
      const read = await standardInput(io, readsRequests);
      if (read instanceof Uint8Array) return inMemory(read);
      const bytes = { descriptor: read.descriptor, size: read.size };
      return { name, bytes, instances: undefined, close: async () => read.close() };
    }
    const path = namedFile(name, io.folder);
    const found = await stat(path);
    if (found.isDirectory())
      return { name, bytes: { folder: path }, instances: undefined, close: async () => undefined };
    if (found.size <= MEMORY_BYTES) return inMemory(await readFile(path));
    const handle = await open(path);
    const { buffer } = await handle.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
    if (!readsRequests || !isRequest(decodeText(buffer))) {
      return {
        name,
        bytes: { descriptor: handle.fd, size: found.size },
        instances: undefined,
        close: () => handle.close(),
      };
    }
    await handle.close();
    return inMemory(await readFile(path));
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw usageError(
      `The file ${name} cannot be read: ${fileReason(error)}.`,
      advice ??
        (readsRequests
          ? 'Give --file a table, an array, images, or JSON with rows.'
          : 'Give --file texts, a table or images.'),
    );
  }
}

/** Readers go through a file several times, so a long input waits in a temporary file. The JSON of a request stays in memory. */
async function standardInput(io: InputIo, readsRequests: boolean): Promise<Uint8Array | Spool> {
  const held: Uint8Array[] = [];
  let size = 0;
  let spool: Spool | undefined;
  try {
    for await (const part of io.readParts?.() ?? [await wholeInput(io)]) {
      held.push(part);
      const becomesLong = size <= MEMORY_BYTES && size + part.length > MEMORY_BYTES;
      size += part.length;
      if (becomesLong && !(readsRequests && isRequest(decodeText(Buffer.concat(held, HEAD_BYTES)))))
        spool = new Spool('the standard input');
      if (spool !== undefined) for (const bytes of held.splice(0)) spool.append(bytes);
    }
    return spool ?? Buffer.concat(held);
  } catch (error) {
    spool?.close();
    throw error;
  }
}

const wholeInput = async (io: InputIo): Promise<Uint8Array> => io.readBytes?.() ?? Buffer.from(await io.readInput());

const isFlat = (bytes: DataBytes): boolean =>
  bytes instanceof Uint8Array && !/\[\s*\[/.test(decodeText(bytes.subarray(0, HEAD_BYTES)));
const isRequest = (head: string): boolean => /^\s*\{/.test(head) && /"instances"\s*:\s*\[/.test(head);

/** The rows of a request, of a list of rows, or of one row; undefined for other files, also for JSON that only a table can be. */
function instancesIn(bytes: Uint8Array, name: string): readonly Instance[] | undefined {
  const head = decodeText(bytes.subarray(0, HEAD_BYTES));
  if (!/^\s*[[{]/.test(head)) return undefined;
  const text = decodeText(bytes);
  const isLines = /^\s*\[[^[\]\n]*\]\r?\n\[/.test(head);
  if (isRequest(head) || (/^\s*\[\s*([-\d"[\]]|true|false|null)/.test(head) && !isLines))
    return readInstances(text, name);
  try {
    return readInstances(text, name);
  } catch (error) {
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

/** How to read tables. */
export type ReadingOptions = Omit<UnlabelledOptions, keyof ModelInputs>;

/**
 * The records of the file. Those of a request mean what they mean over HTTP.
 * @param ofRequests the site's mapping, as for a request
 * @throws CommandError
 */
export async function* recordsOf(
  { name, bytes, instances }: InputFile,
  inputs: ModelInputs,
  options: ReadingOptions,
  ofRequests?: RowMapping,
): AsyncGenerator<UnlabelledRecord> {
  const shown = name === '-' ? 'the input' : name;
  try {
    if (instances !== undefined && !isTable(instances, bytes, inputs, options)) {
      // A flat list is one row, unless the model takes one value.
      const [first] = instances;
      const areScalars = instances.length === 1 && Array.isArray(first) && valuesIn(inputs) === 1 && isFlat(bytes);
      const rows = areScalars ? first.map((value: Cell) => [value]) : instances;
      return yield* instanceRecords(rows, notData(shown), { ...options, ...inputs }, ofRequests);
    }
    yield* unlabelledRecords(bytes, notData(shown), { ...options, ...inputs });
  } catch (error) {
    if (error instanceof BadInputError)
      throw usageError(printable(error.message), 'For the names and units of the Model, add --no-mapping.');
    if (!(error instanceof DataError)) throw error;
    // A column of nested values is read only because all are kept, so the spec cannot help.
    const keepsAll = options.keep?.columns === 'all';
    const advice = 'name the other columns with --keep';
    const message = withDecimalFlag(error.message);
    throw usageError(keepsAll ? message.replace('add its name to data.ignore', advice) : message);
  }
}

/** Advises the flag for this file, since a change of the Model's field would train it again. */
export const withDecimalFlag = (text: string): string =>
  text.replace(/(?<=[Ss]et )data\.dialect\.decimal/g, '--decimal');

/** Whether a list of objects has other keys than a request may have, such as ignored columns, or is an owner's table. */
function isTable(
  instances: readonly Instance[],
  bytes: DataBytes,
  inputs: ModelInputs,
  { mapping }: ReadingOptions,
): boolean {
  if (!(bytes instanceof Uint8Array) || isRequest(decodeText(bytes.subarray(0, HEAD_BYTES)))) return false;
  if (mapping !== undefined) return instances.every(isRecord);
  const count = inputs.schema?.columns.length ?? 0;
  const label = inputs.schema?.label?.toLowerCase();
  return instances.some(
    (one) => isRecord(one) && Object.keys(one).filter((key) => key.toLowerCase() !== label).length !== count,
  );
}
