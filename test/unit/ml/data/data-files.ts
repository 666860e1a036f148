import { crc32, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { PNG } from 'pngjs';

/** Creates data files in the formats of other programs, for tests. */

export interface NpyOptions {
  readonly descr?: string;
  readonly fortran?: boolean;
  readonly version?: 1 | 2;
}

/** A file from numpy.save. */
export function npy(shape: readonly number[], numbers: readonly number[], options: NpyOptions = {}): Buffer {
  return arrayFile(shape, packed(options.descr ?? '<f4', numbers), options);
}

/** A file from numpy.save with strings: type U has four bytes a character, type S one. */
export function npyOfTexts(texts: readonly string[], type: '<U' | '>U' | '|S'): Buffer {
  const length = Math.max(...texts.map((text) => (type === '|S' ? Buffer.byteLength(text) : [...text].length)));
  const bytes = Buffer.concat(
    texts.map((text) => {
      const filled = Buffer.alloc(type === '|S' ? length : 4 * length);
      if (type === '|S') filled.write(text);
      else {
        [...text].forEach((character, i) => {
          const code = character.codePointAt(0) ?? 0;
          if (type === '<U') filled.writeUInt32LE(code, 4 * i);
          else filled.writeUInt32BE(code, 4 * i);
        });
      }
      return filled;
    }),
  );
  return arrayFile([texts.length], bytes, { descr: `${type}${length}` });
}

function arrayFile(shape: readonly number[], elements: Buffer, options: NpyOptions): Buffer {
  const { descr = '<f4', fortran = false, version = 1 } = options;
  const sides = shape.length === 1 ? `${shape[0]},` : shape.join(', ');
  const text = `{'descr': '${descr}', 'fortran_order': ${fortran ? 'True' : 'False'}, 'shape': (${sides}), }`;
  const lengthBytes = version === 1 ? 2 : 4;
  const padded = `${text.padEnd(Math.ceil((text.length + 9 + lengthBytes) / 64) * 64 - 9 - lengthBytes)}\n`;
  const length = Buffer.alloc(lengthBytes);
  if (version === 1) length.writeUInt16LE(padded.length);
  else length.writeUInt32LE(padded.length);
  const magic = Buffer.from([0x93, ...Buffer.from('NUMPY'), version, 0]);
  return Buffer.concat([magic, length, Buffer.from(padded, 'latin1'), elements]);
}

function packed(descr: string, numbers: readonly number[]): Buffer {
  if (numbers.length === 0) return Buffer.alloc(0);
  const size = Number(descr.at(-1));
  const bytes = Buffer.alloc(numbers.length * size);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const isLittle = !descr.startsWith('>');
  for (const [i, value] of numbers.entries()) {
    const at = i * size;
    const type = descr.slice(1);
    if (type === 'f4') view.setFloat32(at, value, isLittle);
    else if (type === 'f8') view.setFloat64(at, value, isLittle);
    else if (type === 'i8') view.setBigInt64(at, BigInt(value), isLittle);
    else if (type === 'i4') view.setInt32(at, value, isLittle);
    else if (type === 'i2') view.setInt16(at, value, isLittle);
    else view.setUint8(at, value);
  }
  return bytes;
}

interface ZipOptions {
  readonly deflate?: boolean;
  /** Files that are links: they hold their targets. */
  readonly links?: readonly string[];
}

/** A zip with the given files, stored or deflated. */
export function zip(files: Readonly<Record<string, Uint8Array | string>>, options: ZipOptions = {}): Buffer {
  const bodies: Buffer[] = [];
  const directory: Buffer[] = [];
  let offset = 0;
  for (const [name, given] of Object.entries(files)) {
    const content = Buffer.from(given as Uint8Array);
    const stored = options.deflate === true ? deflateRawSync(content) : content;
    const common = Buffer.alloc(26);
    common.writeUInt16LE(20, 0);
    common.writeUInt16LE(0x800, 2);
    common.writeUInt16LE(options.deflate === true ? 8 : 0, 4);
    common.writeUInt32LE(crc32(content), 10);
    common.writeUInt32LE(stored.length, 14);
    common.writeUInt32LE(content.length, 18);
    common.writeUInt16LE(Buffer.byteLength(name), 22);
    const local = Buffer.concat([Buffer.from('PK\x03\x04'), common, Buffer.from(name), stored]);
    const at = Buffer.alloc(14);
    at.writeUInt32LE(offset, 10);
    if (options.links?.includes(name) === true) at.writeUInt16LE(0o120777, 8);
    directory.push(Buffer.concat([Buffer.from('PK\x01\x02\x14\x00'), common, at, Buffer.from(name)]));
    bodies.push(local);
    offset += local.length;
  }
  const central = Buffer.concat(directory);
  const end = Buffer.alloc(22);
  end.write('PK\x05\x06', 'latin1');
  end.writeUInt16LE(directory.length, 8);
  end.writeUInt16LE(directory.length, 10);
  end.writeUInt32LE(central.length, 12);
  end.writeUInt32LE(offset, 16);
  return Buffer.concat([...bodies, central, end]);
}

/** A tar with the given files, with pax headers for names longer than 100 bytes. A string is the target of a link. */
export function tar(files: Readonly<Record<string, Uint8Array | string>>): Buffer {
  const parts = Object.entries(files).flatMap(([name, content]) => {
    if (typeof content === 'string') return [entry(name, Buffer.alloc(0), '2', content)];
    if (name.length <= 100) return [entry(name, content, name.endsWith('/') ? '5' : '0')];
    const body = ` path=${name}\n`;
    const length = body.length + String(body.length + 3).length;
    return [entry('PaxHeader', Buffer.from(`${length}${body}`), 'x'), entry(name.slice(0, 100), content, '0')];
  });
  return Buffer.concat([...parts, Buffer.alloc(1024)]);
}

function entry(name: string, content: Uint8Array, type: string, target = ''): Buffer {
  const header = Buffer.alloc(512);
  header.write(name, 0, 100);
  header.write('0000644\0', 100);
  header.write(`${content.length.toString(8).padStart(11, '0')}\0`, 124);
  header.write('        ', 148);
  header.write(type, 156);
  header.write(target, 157, 100);
  header.write('ustar\x0000', 257);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148);
  return Buffer.concat([header, content, Buffer.alloc((512 - (content.length % 512)) % 512)]);
}

export const tarGz = (files: Readonly<Record<string, Uint8Array | string>>): Buffer => gzipSync(tar(files));

/** A PNG with the given pixels, row by row. The number of bytes a pixel depends on the colour type. */
export function png(
  width: number,
  height: number,
  pixels: readonly number[],
  kind: 'grey' | 'rgb' | 'rgba' = 'grey',
): Buffer {
  const [colorType, channels] = ({ grey: [0, 1], rgb: [2, 3], rgba: [6, 4] } as const)[kind];
  const image = { width, height, data: Buffer.from(pixels) } as PNG;
  return PNG.sync.write(image, {
    colorType,
    inputColorType: colorType,
    inputHasAlpha: channels === 4,
    bitDepth: 8,
  });
}

export interface PngOptions {
  /** 0: grey, 2: colour, 3: palette. */
  readonly colour: 0 | 2 | 3;
  readonly depth: 1 | 2 | 4 | 8 | 16;
  readonly isInterlaced?: boolean;
  /** Chunks before the pixels, by their names. */
  readonly chunks?: Readonly<Record<string, readonly number[]>>;
}

/** A PNG of an unusual kind. Lines are the stored bytes, without their filter byte. */
export function rarePng(
  width: number,
  height: number,
  lines: readonly (readonly number[])[],
  options: PngOptions,
): Buffer {
  const { colour, depth, isInterlaced = false, chunks = {} } = options;
  const header = Buffer.alloc(13);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  header.set([depth, colour, 0, 0, isInterlaced ? 1 : 0], 8);
  const pixels = deflateSync(Buffer.from(lines.flatMap((line) => [0, ...line])));
  return Buffer.concat([
    Buffer.from([0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]),
    chunk('IHDR', header),
    ...Object.entries(chunks).map(([name, bytes]) => chunk(name, Buffer.from(bytes))),
    chunk('IDAT', pixels),
    chunk('IEND', Buffer.alloc(0)),
  ]);
}

function chunk(name: string, content: Buffer): Buffer {
  const [length, checksum] = [Buffer.alloc(4), Buffer.alloc(4)];
  const named = Buffer.concat([Buffer.from(name), content]);
  length.writeUInt32BE(content.length);
  checksum.writeUInt32BE(crc32(named));
  return Buffer.concat([length, named, checksum]);
}

/** An IDX file of unsigned bytes, or of the type with this number. */
export function idx(shape: readonly number[], numbers: readonly number[], type = 0x08): Buffer {
  const head = Buffer.alloc(4 + 4 * shape.length);
  head[2] = type;
  head[3] = shape.length;
  shape.forEach((side, i) => {
    head.writeUInt32BE(side, 4 + 4 * i);
  });
  const descr = { 8: '>u1', 11: '>i2', 12: '>i4', 13: '>f4', 14: '>f8' }[type] ?? '>u1';
  return Buffer.concat([head, packed(descr, numbers)]);
}
