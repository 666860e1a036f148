/** Random changes to files. */
import { crc32 } from 'node:zlib';

/** A whole number from 0 to `below` - 1. */
export type Draw = (below: number) => number;

export const oneOf = <T>(items: readonly T[], draw: Draw): T => items[draw(items.length)] as T;

/** Text that means something to one of the readers. */
const TOKENS = [
  ...[',', ';', '\t', '|', ' ', '\n', '\r', '\r\n', '"', '""', '"\n', "'", '%', '% a \n', '#', '# a\n', '\0', '\x1a'],
  ...['0', '1', '-1', '.', ',000', 'e', '1e39', '1e-50', '3e38', '-3e38', '65536', '4294967296', 'NaN', 'inf', 'NA'],
  ...[
    '$',
    'kg',
    'true',
    '2024-01-31',
    '3/4/2024',
    ' 1:02',
    ' pm',
    '1:1',
    'sep=;\n',
    'label',
    '__proto__',
    '@relation ',
  ],
  ...[
    '\ufeff',
    '\u00a0',
    '\u200b',
    '\u2028',
    '\u0301\u0316',
    '٣',
    '€',
    '/',
    '../',
    '(',
    ')',
    'True',
    '<U9',
    '|b1',
    '>f8',
  ],
].map((token) => Buffer.from(token));
/** Values at which sizes and counts go wrong. */
const EDGES = [0, 1, 2, 0x7f, 0x80, 0xff, 0x100, 0x200, 0x7fff, 0xffff, 0x10000, 0x7fffffff, 0x80000000, 0xffffffff];

/** The bytes with up to three changes. Pieces are repeated up to 65,536 times, to find what takes more than linear time. */
export function mutated(bytes: Buffer, draw: Draw): Buffer {
  let changed = bytes;
  for (let left = 1 + draw(3); left > 0; left--) changed = changedOnce(changed, draw);
  return changed;
}

const MAX_REPEATED_BYTES = 256 * 1024;

function changedOnce(bytes: Buffer, draw: Draw): Buffer {
  const at = draw(bytes.length + 1);
  const spliced = (removed: number, added: Buffer): Buffer =>
    Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removed)]);
  const replaced = (added: Buffer): Buffer => spliced(added.length, added);
  const repeated = (piece: Buffer): Buffer =>
    piece.length === 0 ? piece : Buffer.alloc(Math.min(piece.length * 2 ** draw(17), MAX_REPEATED_BYTES), piece);
  const token = (): Buffer => oneOf(TOKENS, draw);
  const edge = (): Buffer => {
    const number = Buffer.alloc(4);
    number.writeUInt32BE(oneOf(EDGES, draw));
    const part = number.subarray(draw(4));
    return draw(2) === 0 ? part : part.reverse();
  };
  return oneOf(
    [
      () => replaced(Buffer.of(draw(256))),
      () => replaced(Buffer.of((bytes[at] ?? 0) ^ (1 << draw(8)))),
      () => replaced(edge()),
      () => replaced(token()),
      () => spliced(0, token()),
      () => spliced(1 + draw(16), Buffer.alloc(0)),
      () => spliced(0, repeated(Buffer.concat([token(), token()].slice(draw(2))))),
      () => spliced(0, repeated(bytes.subarray(at, at + 1 + draw(32)))),
      () => (draw(4) === 0 ? bytes.subarray(0, at) : replaced(edge())),
    ],
    draw,
  )();
}

/** A PNG with changed, repeated or moved chunks and right checksums, so that the decoder gets further than these. */
export function mutatedPng(bytes: Buffer, draw: Draw): Buffer {
  const chunks: Buffer[] = [];
  for (let at = 8; at < bytes.length; at += 12 + bytes.readUInt32BE(at)) {
    chunks.push(bytes.subarray(at + 4, at + 8 + bytes.readUInt32BE(at)));
  }
  const from = draw(chunks.length);
  const chunk = chunks[from] as Buffer;
  const changed = Buffer.concat([chunk.subarray(0, 4), mutated(chunk.subarray(4), draw)]);
  if (draw(3) === 0) chunks.splice(draw(chunks.length), 0, changed);
  else chunks[from] = changed;
  return Buffer.concat([bytes.subarray(0, 8), ...chunks.map(framed)]);
}

/** A chunk of a PNG, from its name and content. */
export function framed(chunk: Buffer): Buffer {
  const whole = Buffer.concat([Buffer.alloc(4), chunk, Buffer.alloc(4)]);
  whole.writeUInt32BE(chunk.length - 4);
  whole.writeUInt32BE(crc32(chunk), whole.length - 4);
  return whole;
}

/** A tar with a changed header, and the right checksum for it. */
export function mutatedTar(bytes: Buffer, draw: Draw): Buffer {
  const changed = Buffer.from(bytes);
  const blocks = Array.from({ length: bytes.length / 512 }, (_, i) => changed.subarray(512 * i, 512 * (i + 1)));
  const header = oneOf(
    blocks.filter((block) => block.toString('latin1', 257, 262) === 'ustar'),
    draw,
  );
  // Name, size, link and prefix.
  const [start, end] = oneOf(
    [
      [0, 20],
      [124, 136],
      [157, 177],
      [345, 365],
    ],
    draw,
  );
  mutated(header.subarray(start, end), draw).copy(header.subarray(start, end));
  if (draw(3) === 0) header.write(oneOf([...'0125xgLKS'], draw), 156);
  header.fill(' ', 148, 156);
  header.write(
    `${header
      .reduce((sum, byte) => sum + byte, 0)
      .toString(8)
      .padStart(6, '0')}\0`,
    148,
  );
  return changed;
}
