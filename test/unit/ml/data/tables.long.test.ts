import { closeSync, openSync, readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ModelData } from '../../../../src/api/index.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { DataError } from '../../../../src/ml/data/errors.ts';
import { featuresOf } from '../learning/fleet.ts';
import { idx, npy, npyOfTexts, png, rarePng, tar, tarGz, zip } from './data-files.ts';
import { jpeg } from './images/jpeg-files.ts';
import { webp } from './images/webp-files.ts';
import { type Given, ownOf, problemOf, scratch, shown, tableOf } from './read-data.ts';

const labels3 = npy([3], [0, 2, 1], { descr: '<i8' });
const npz = (x: Buffer, y: Buffer = labels3, options = {}) => zip({ 'x.npy': x, 'y.npy': y }, options);
const dark = png(2, 2, [0, 1, 2, 3]);
const light = png(2, 2, [252, 253, 254, 255]);

describe('the format', () => {
  it.each<[string, Buffer, ModelData['format']]>([
    ['a CSV', Buffer.from('1,0\n'), 'csv'],
    ['a gzipped CSV', gzipSync('1,0\n'), 'csv'],
    ['an npz', npz(npy([3, 1], [1, 2, 3])), 'npz'],
    ['images', zip({ '0/a.png': dark }), 'images'],
    ['a CSV in a zip', zip({ 'train.csv': Buffer.from('1,0\n') }), 'csv'],
  ])('of %s is detected, and another one in the spec is refused', async (_, file, format) => {
    const found = shown(await tableOf(file));
    expect(shown(await tableOf(file, { data: { format } }))).toEqual(found);
    for (const other of ['csv', 'idx'] as const) {
      if (other === format) continue;
      expect(await problemOf(file, { data: { format: other } })).toMatch(
        new RegExp(`^DataFormatUnknown: train\\.bin is .*, but data\\.format is ${other}`),
      );
    }
  });

  it.each<[string, Uint8Array]>([
    ['a program', Buffer.from('\x7fELF\x02\x01\x01\x00\x00\x00', 'latin1')],
    ['a zip of other files', zip({ 'readme.txt': Buffer.from('x') })],
  ])('of %s is unknown, and the message says what can be read', async (_, file) => {
    expect(await problemOf(file)).toMatch(/^DataFormatUnknown: .*Use a table .*, a file from numpy\.savez, IDX files/);
  });
});

describe("a validator's own table without a header", () => {
  it.each([undefined, 'first', 'label'])(
    'has the labels in the same column as the shared table (data.label: %s)',
    async (label) => {
      const shared = Buffer.from('label,a,b\n2,5,0.5\n1,7,1.5\n0,3,1.5\n');
      const data = label === undefined ? {} : { label };
      const own = await ownOf(shared, Buffer.from('1,8,0\n2,9,1\n'), { data });
      expect([[...own.labels], [...featuresOf(own)]]).toEqual([
        [1, 2],
        [8, 0, 9, 1],
      ]);
    },
  );
});

describe('a table that is larger than the memory limit', () => {
  const rows = Array.from({ length: 5000 }, (_, row) => Array.from({ length: 150 }, (_, c) => row * 150 + c));
  const csv = Buffer.from(rows.map((row) => `${row.join(',')},${(row[0] ?? 0) % 3}`).join('\n'));
  const picked = Int32Array.of(4999, 0, 7, 8, 9, 3, 2500, 2501);

  it('is kept on the scratch volume, and gives the same rows', async () => {
    const held = await tableOf(csv);
    const spooled = await tableOf(csv, { limits: { memoryBytes: 100_000 } });
    expect(spooled.read(picked)).toEqual(held.read(picked));
    expect(spooled.labels).toEqual(held.labels);
    expect(featuresOf(spooled)).toEqual(featuresOf(held));
    expect(readdirSync(scratch).filter((name) => name.startsWith('table-'))).toEqual([]);
    const descriptors = readdirSync('/proc/self/fd').length;
    spooled.close();
    expect(readdirSync('/proc/self/fd').length).toBe(descriptors - 1);
  });

  it('is refused if it is too large for the scratch volume, and leaves no files there', async () => {
    const descriptors = readdirSync('/proc/self/fd').length;
    const limits = { memoryBytes: 100_000, scratchBytes: 2_000_000 };
    expect(await problemOf(csv, { limits })).toMatch(/^DataTooLarge: .*more than 3333 rows of 150 numbers/);
    expect(readdirSync('/proc/self/fd').length).toBe(descriptors);
  });

  it('is read in pieces from an open file', async () => {
    const file = path.join(scratch, 'large.csv');
    await writeFile(file, csv);
    const descriptor = openSync(file, 'r');
    const table = await tableOf({ descriptor, size: csv.length });
    closeSync(descriptor);
    expect(table.read(picked)).toEqual((await tableOf(csv)).read(picked));
  });

  it.each([
    ['npz', npz(npy([3, 1], [1, 2, 3]), labels3, { deflate: true })],
    ['zip', zip({ '0/a.png': png(1, 1, [7]) })],
    ['tar.gz', tarGz({ '0/a.png': png(1, 1, [7]) })],
    ['npy', npy([2, 3], [1.5, 2, 0, 3, 4, 2])],
    ['csv.gz', gzipSync('1,0\n')],
  ])('is read from an open file: %s', async (name, bytes) => {
    const file = path.join(scratch, `file.${name}`);
    await writeFile(file, bytes);
    const descriptor = openSync(file, 'r');
    expect(shown(await tableOf({ descriptor, size: bytes.length }))).toEqual(shown(await tableOf(bytes)));
    closeSync(descriptor);
  });
});

/** Random changes of a file: some bytes changed, a part removed, the end removed. */
const mutated = (file: Buffer) =>
  fc
    .record({
      set: fc.array(fc.tuple(fc.nat(file.length - 1), fc.integer({ min: 0, max: 255 })), { maxLength: 6 }),
      cut: fc.option(fc.tuple(fc.nat(file.length), fc.nat(64))),
      end: fc.option(fc.nat(file.length)),
    })
    .map(({ set, cut, end }) => {
      let bytes = Buffer.from(file);
      for (const [at, value] of set) bytes[at] = value;
      if (cut !== null) bytes = Buffer.concat([bytes.subarray(0, cut[0]), bytes.subarray(cut[0] + cut[1])]);
      return end === null ? bytes : bytes.subarray(0, end);
    });

describe('any file gives a table or a DataError', () => {
  const limits = { rows: 10_000, columns: 10_000, freelyUnpackedBytes: 1_000_000, unpackedRatio: 1 };
  const images = { '0/a.png': dark, '1/b.png': light };
  const label = idx([3], [2, 0, 1]);
  const interlaced = rarePng(
    2,
    2,
    [
      [1, 9],
      [2, 9],
      [3, 9, 4, 9],
    ],
    { colour: 0, depth: 16, isInterlaced: true },
  );
  const seeds: readonly (readonly [string, Buffer, Given])[] = [
    ['csv', Buffer.from('a,b,label\n1,2,0\n3,4,2\n"5",-6e-3,1\n'), {}],
    ['csv.gz', gzipSync('1,2,0\n3,4,2\n'), {}],
    ['npy', npy([2, 3], [1.5, 2, 0, 3, 4, 2]), {}],
    ['npz', npz(npy([3, 2], [1, 2, 3, 4, 5, 6])), {}],
    ['npz deflated', npz(npy([3, 2], [1, 2, 3, 4, 5, 6]), labels3, { deflate: true }), {}],
    ['zip of images', zip(images, { deflate: true }), {}],
    ['tar of images', tar(images), {}],
    ['tar.gz of images', tarGz(images), {}],
    ['npy by column', npy([2, 3], [1.5, 3, 2, 4, 0, 2], { fortran: true }), {}],
    ['npz with names', npz(npy([3, 1], [1, 2, 3]), npyOfTexts(['a', 'b', 'c'], '<U')), {}],
    ['zip of a table', zip({ 'a.csv': Buffer.from('1,2,0\n3,4,2\n') }, { deflate: true }), {}],
    ['zip with links', zip({ '0/a.png': dark, '1/b.png': '../0/a.png' }, { links: ['1/b.png'] }), {}],
    ['tar with links', tar({ '0/a.png': dark, '1': '0', '2/b.png': '../1/a.png' }), {}],
    ['image', dark, {}],
    ['image, interlaced', interlaced, {}],
    ['image, JPEG', jpeg('baseline'), {}],
    ['image, progressive JPEG', jpeg('progressive'), {}],
    ['image, CMYK JPEG', jpeg('printed'), {}],
    ['image, lossy WebP', webp('lossy'), {}],
    ['image, animated WebP', webp('animated'), {}],
    ['idx', idx([3, 2], [0, 1, 2, 3, 4, 5]), {}],
    ['idx.gz', gzipSync(idx([3, 2], [0, 1, 2, 3, 4, 5])), {}],
  ];

  async function check(file: Buffer, given: Given): Promise<void> {
    const table = await tableOf(file, { ...given, limits }).catch((error: unknown) => error);
    if (table instanceof DataError) return;
    if (table instanceof Error) throw table;
    const { rows, labels, columns } = table as Dataset;
    expect(rows).toBeGreaterThan(0);
    expect(labels.every((one) => one >= 0 && one < 3)).toBe(true);
    const features = featuresOf(table as Dataset);
    expect(features.length).toBe(rows * columns);
    expect(features.every(Number.isFinite)).toBe(true);
  }

  it.each(seeds)('%s with random changes', async (name, seed, given) => {
    await fc.assert(
      fc.asyncProperty(mutated(seed), async (bytes) => {
        if (name.startsWith('image')) await check(zip({ '0/a.png': bytes }), given);
        else if (name.startsWith('idx')) {
          const table = await tableOf({ records: bytes, labels: label }, { limits }).catch((error: unknown) => error);
          if (!(table instanceof DataError) && table instanceof Error) throw table;
        } else await check(bytes, given);
      }),
      { numRuns: 300 },
    );
  });

  it('random bytes after the first bytes of each format', async () => {
    const magics = ['', 'PK\x03\x04', 'PK\x05\x06', '\x93NUMPY\x01\x00', '\x1f\x8b\x08\x00', '\x00\x00\x08\x02'];
    const start = fc.constantFrom(...magics.map((magic) => Buffer.from(magic, 'latin1')));
    const formats = fc.constantFrom<ModelData['format']>('auto', 'csv', 'npz', 'images');
    await fc.assert(
      fc.asyncProperty(start, fc.uint8Array({ maxLength: 700 }), formats, (magic, rest, format) =>
        check(Buffer.concat([magic, rest]), { data: { format } }),
      ),
      { numRuns: 500 },
    );
  });
});
