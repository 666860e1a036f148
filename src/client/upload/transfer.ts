/** Sends one validator the chunks of an upload that it lacks. */
import type { CID } from 'multiformats/cid';
import { Pool } from 'undici';
import { z } from 'zod';
import { uploadLengths } from '../../network/chunks/index.ts';
import { errorIn, MAX_JSON_BYTES, parseJson, readBytes } from '../pod/exchange.ts';
import type { PackedUpload } from './pack.ts';

const TIMEOUT_MS = 60_000;

const manifestReply = z.object({ missing: z.array(z.string()) });

/** A validator has answered with an error. */
export class UploadRefusedError extends Error {
  override readonly name = 'UploadRefusedError';
  readonly status: number;

  constructor(status: number, message: string | undefined) {
    super(message ?? `status ${status}`);
    this.status = status;
  }
}

export interface TransferOptions {
  /** Of the validator's server for blocks. */
  readonly origin: string;
  /** The number of chunks that are under way, and so in memory. */
  readonly parallel: number;
  /** With the bytes that were just sent, and those that are still missing. */
  readonly onSent: (bytes: number, left: number) => void;
  readonly signal: AbortSignal;
}

/** Resolves when all chunks are on the validator's disk. @throws UploadRefusedError, CommandError, or the error of the connection */
export async function transfer(
  packed: PackedUpload,
  { origin, parallel, onSent, signal }: TransferOptions,
): Promise<void> {
  // Not the global dispatcher, which may use an HTTP proxy.
  const pool = new Pool(origin, {
    allowH2: false,
    connections: parallel,
    headersTimeout: TIMEOUT_MS,
    bodyTimeout: TIMEOUT_MS,
  });
  const put = async (block: CID, body: Uint8Array): Promise<unknown> => {
    const headers = { 'content-type': 'application/octet-stream' };
    const answer = await pool.request({
      method: 'PUT',
      path: `/uploads/${packed.cid}/${block}`,
      headers,
      body,
      signal,
    });
    const bytes = await readBytes(answer.body, MAX_JSON_BYTES);
    if (answer.statusCode !== 200) throw new UploadRefusedError(answer.statusCode, errorIn(bytes));
    return parseJson(bytes);
  };
  const askMissing = async () => new Set(manifestReply.parse(await put(packed.cid, packed.block)).missing);
  try {
    const missing = await askMissing();
    const lengths = uploadLengths(packed.manifest);
    let left = [...missing].reduce((sum, name) => sum + (lengths.get(name) ?? 0), 0);
    onSent(0, left);
    if (missing.size === 0) return;
    const chunks = packed.chunks();
    const worker = async (): Promise<void> => {
      for await (const { cid, bytes } of chunks) {
        signal.throwIfAborted();
        if (!missing.delete(cid.toString())) continue;
        await put(cid, bytes);
        left -= bytes.length;
        onSent(bytes.length, left);
      }
    };
    await Promise.all(Array.from({ length: parallel }, worker));
    if ((await askMissing()).size > 0) throw new Error('it has lost chunks that it had accepted');
  } finally {
    await pool.destroy();
  }
}
