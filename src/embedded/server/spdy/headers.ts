/** Compresses and decompresses headers of SPDY streams. All headers of a connection share one zlib stream. */
import { constants, inflateRawSync } from 'node:zlib';
import { DICTIONARY } from './dictionary.ts';
import { SpdyError } from './error.ts';

/** Limit for headers. A port-forward sends three short ones. */
const MAX_HEADER_BYTES = 16 * 1024;
/** Window size of deflate. */
const WINDOW_BYTES = 32 * 1024;
/** Length of the zlib header with the dictionary's checksum. */
const ZLIB_HEADER = 6;

/** Reads the header blocks of one connection, in order. */
export class HeaderReader {
  #before: Buffer | undefined;

  /** Returns the headers with names in lower case. @throws SpdyError */
  read(block: Buffer): ReadonlyMap<string, string> {
    const first = this.#before === undefined;
    const dictionary = this.#before ?? DICTIONARY;
    let text: Buffer;
    try {
      // Each block ends at a byte boundary, so the previous text is enough to decompress the next block, without
      // keeping zlib's state.
      text = inflateRawSync(first ? block.subarray(ZLIB_HEADER) : block, {
        dictionary,
        finishFlush: constants.Z_SYNC_FLUSH,
        maxOutputLength: MAX_HEADER_BYTES,
      });
    } catch (cause) {
      throw new SpdyError('headers cannot be decompressed', { cause });
    }
    this.#before = Buffer.concat([dictionary, text]).subarray(-WINDOW_BYTES);
    return parse(text);
  }
}

function parse(text: Buffer): ReadonlyMap<string, string> {
  const headers = new Map<string, string>();
  let at = 0;
  const number = (): number => {
    if (at + 4 > text.length) throw new SpdyError('headers end too early');
    at += 4;
    return text.readUInt32BE(at - 4);
  };
  const word = (): string => {
    const length = number();
    if (at + length > text.length) throw new SpdyError('headers end too early');
    at += length;
    return text.toString('latin1', at - length, at);
  };
  for (let left = number(); left > 0; left -= 1) {
    const name = word().toLowerCase();
    headers.set(name, word());
  }
  return headers;
}

/**
 * Writes the header blocks of one connection. Responses have no headers, so nothing is compressed: a stored deflate
 * block contains the number of headers, 0, and an empty block marks the end.
 */
export class HeaderWriter {
  #first = true;

  none(): Buffer {
    const zlib = this.#first ? [0x78, 0x01] : [];
    this.#first = false;
    return Buffer.from([...zlib, 0, 4, 0, 0xfb, 0xff, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]);
  }
}
