import { isUtf8 } from 'node:buffer';
import type { IncomingHttpHeaders } from 'node:http';
import {
  brotliDecompressSync,
  constants,
  gunzipSync,
  inflateRawSync,
  inflateSync,
  zstdDecompressSync,
} from 'node:zlib';
import { errorCode } from '../../lib/disk/index.ts';

type Decompress = (bytes: Buffer, limit: { readonly maxOutputLength: number }) => Buffer;

/** RFC 9659 limits the window of zstd in HTTP to 8 MiB. */
const ZSTD_PARAMS = { [constants.ZSTD_d_windowLogMax]: 23 };

/** Synchronous, so that many small requests cannot all grow at once, before the server counts their bytes. */
const CODINGS = new Map<string, Decompress>([
  ['gzip', gunzipSync],
  // Some clients leave out the header of zlib.
  ['deflate', (bytes, limit) => (bytes.readUInt8() % 16 === 8 ? inflateSync : inflateRawSync)(bytes, limit)],
  ['br', brotliDecompressSync],
  ['zstd', (bytes, limit) => zstdDecompressSync(bytes, { ...limit, params: ZSTD_PARAMS })],
]);

const ACCEPTED_ENCODINGS = [...CODINGS.keys()].join(', ');

/** The bytes of a request cannot be read as text. */
class BodyError extends Error {
  override readonly name = 'BodyError';
  readonly statusCode: number;

  constructor(statusCode: 400 | 413 | 415, message: string) {
    super(message);
    this.statusCode = statusCode;
  }
}

/**
 * The text of a request. A byte order mark stays, since receipts cover it.
 * @param maxBytes of the text in UTF-8, in which it is forwarded and signed
 * @throws Error with the `statusCode` of the answer
 */
export function bodyText(sent: Buffer, headers: IncomingHttpHeaders, maxBytes: number): string {
  const text = decoded(decompressed(sent, headers['content-encoding'] ?? '', maxBytes), headers['content-type'] ?? '');
  if (Buffer.byteLength(text) > maxBytes) throw tooLarge(maxBytes);
  return text;
}

/** @throws Error with the `statusCode` of the answer */
export function decompressed(sent: Buffer, header: string, maxBytes: number): Buffer {
  const coding = header.toLowerCase().replace(/^x-/, '');
  if (coding === '' || coding === 'identity') return sent;
  const decompress = CODINGS.get(coding);
  try {
    if (decompress !== undefined) return decompress(sent, { maxOutputLength: maxBytes });
  } catch (error) {
    if (errorCode(error) === 'ERR_BUFFER_TOO_LARGE') throw tooLarge(maxBytes);
  }
  // Clients put their charset into this header, and gateways decompress without removing it.
  if (isUtf8(sent) && sent.toString().trimStart().startsWith('{')) return sent;
  throw decompress === undefined
    ? new BodyError(
        415,
        `Content-Encoding "${header.slice(0, 80)}" is not supported. Use one of: ${ACCEPTED_ENCODINGS}.`,
      )
    : new BodyError(400, `The body is not valid ${coding}, or is cut off. Check it and its Content-Encoding.`);
}

/** The bytes count more than the declared charset, which is often only the default of a library. */
function decoded(bytes: Buffer, contentType: string): string {
  const wide = utf16Of(bytes);
  if (wide === undefined && isUtf8(bytes)) return bytes.toString();
  const charset = wide ?? /charset="?([\w.:-]{1,40})/i.exec(contentType)?.[1] ?? 'UTF-8';
  try {
    return new TextDecoder(charset, { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (error) {
    if (error instanceof RangeError) throw new BodyError(415, `The charset ${charset} is not supported. Send UTF-8.`);
    throw new BodyError(
      400,
      `The body is not text in ${charset}. Name its charset in Content-Type, or its compression in Content-Encoding.`,
    );
  }
}

/** JSON begins with a byte order mark, or with a character of ASCII. */
function utf16Of([first, second]: Buffer): string | undefined {
  if ((first === 0xfe && second === 0xff) || first === 0) return 'UTF-16BE';
  return (first === 0xff && second === 0xfe) || second === 0 ? 'UTF-16LE' : undefined;
}

const tooLarge = (maxBytes: number): BodyError =>
  new BodyError(413, `The body has more than ${maxBytes} bytes as uncompressed UTF-8. Split it into several requests.`);
