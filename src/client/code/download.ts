/** Fetches the upload of a Model from the validator of a training pod. See docs/reference/code-protocol.md. */
import { readFile } from 'node:fs/promises';
import { request } from 'undici';
import { backoffMs } from '../../lib/base/index.ts';
import { CommandError, failed, fileReason, reasonOf } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { bytes } from '../numbers.ts';
import { MAX_ARCHIVE_BYTES } from './limits.ts';

/** How a training pod reaches its validator. */
export interface ValidatorAccess {
  readonly url: URL;
  readonly tokenFile: string;
  /** In a serving pod: the id of its code. */
  readonly predictor?: string | undefined;
}

const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 2000;
/** How long the validator may be silent during one attempt. */
const SILENCE_MS = 30_000;

/** Waits until the validator has the archive, and says why whenever the reason changes. @throws CommandError */
export async function downloadCode(
  access: ValidatorAccess,
  { wait, signal, note }: Pick<ClientIo, 'wait' | 'signal' | 'note'>,
): Promise<Uint8Array> {
  let lastReason: string | undefined;
  for (let retries = 0; ; retries += 1) {
    const answer = await attempt(access, signal);
    if (typeof answer !== 'string') return answer;
    if (answer !== lastReason) note(`Waiting for the code: ${answer}.`);
    lastReason = answer;
    await wait(backoffMs(retries, FIRST_RETRY_MS, MAX_RETRY_MS), signal);
  }
}

/** The archive, or why it is worth trying again. */
async function attempt(
  { url, tokenFile, predictor }: ValidatorAccess,
  signal: AbortSignal,
): Promise<Uint8Array | string> {
  // It is read each time, since the Secret can be replaced.
  const token = await readFile(tokenFile, 'utf8').catch((error: unknown) => {
    throw failed(`Could not read the token in ${tokenFile}: ${fileReason(error)}.`);
  });
  try {
    const { statusCode, body } = await request(
      new URL(predictor ? `/v1/predictors/${predictor}/code` : '/v1/code', url),
      {
        headers: { authorization: `Bearer ${token.trim()}` },
        headersTimeout: SILENCE_MS,
        bodyTimeout: SILENCE_MS,
        signal,
      },
    );
    if (statusCode === 200) return await readArchive(body);
    await body.dump();
    if (statusCode === 401) return 'the validator does not know the token of this Model yet';
    if (statusCode >= 500) return `the validator does not have all of the upload yet (status ${statusCode})`;
    throw failed(
      `The validator at ${url.origin} answers the request for the code with status ${statusCode}.`,
      'Check that the Model has code.upload.',
    );
  } catch (error) {
    if (error instanceof CommandError || signal.aborted) throw error;
    return `${url.origin} cannot be reached: ${reasonOf(error)}`;
  }
}

async function readArchive(body: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const part of body) {
    size += part.length;
    if (size > MAX_ARCHIVE_BYTES) {
      throw failed(`The upload has more than ${bytes(MAX_ARCHIVE_BYTES)}.`, 'Send the folder with murmur train.');
    }
    parts.push(part);
  }
  return Buffer.concat(parts);
}
