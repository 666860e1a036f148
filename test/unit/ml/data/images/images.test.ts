import { mkdtempSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { featuresOf } from '../../learning/fleet.ts';
import { png, rarePng, tar, tarGz, zip } from '../data-files.ts';
import { type Given, ownOf, problemOf, refusal, scratch, shown, tableOf } from '../read-data.ts';
import { jpeg } from './jpeg-files.ts';

const dark = png(2, 2, [0, 1, 2, 3]);
const light = png(2, 2, [252, 253, 254, 255]);
const red = png(1, 1, [255, 0, 0], 'rgb');

describe('images', () => {
  const files = { '2/a.png': light, '0/a.png': dark, '0/b.png': light };

  it.each([
    ['a zip', zip(files, { deflate: true })],
    ['a tar', tar(files)],
    ['a tar.gz', tarGz(files)],
  ])('reads %s with folders that are named by class number', async (_, archive) => {
    const table = await tableOf(archive);
    expect(shown(table)).toEqual({
      rows: 3,
      shape: [2, 2, 1],
      features: [252, 253, 254, 255, 0, 1, 2, 3, 252, 253, 254, 255],
      labels: [2, 0, 0],
    });
    expect(table.kind).toBe('uint8');
  });

  it('reads a folder sorted by name, and does not follow links to outside', async () => {
    const folder = mkdtempSync(path.join(scratch, 'images-'));
    for (const name of ['train/cat', 'train/bird', 'train/dog', 'train/.cache']) {
      await mkdir(path.join(folder, name), { recursive: true });
    }
    await writeFile(path.join(folder, 'train/cat/1.png'), dark);
    await writeFile(path.join(folder, 'train/bird/1.png'), light);
    await writeFile(path.join(folder, 'train/readme.txt'), 'about');
    await writeFile(path.join(folder, 'train/.cache/x.png'), 'no image');
    await symlink('/etc/hostname', path.join(folder, 'train/cat/link.png'));
    const table = await tableOf({ folder });
    // bird, cat, dog: the empty folder is a class, but not the folder that contains them.
    expect(shown(table)).toMatchObject({ rows: 2, labels: [0, 1] });
  });

  it('has as many channels as the first image or the spec', async () => {
    const archive = zip({ '0/a.png': red });
    expect(shown(await tableOf(archive))).toMatchObject({ shape: [1, 1, 3], features: [255, 0, 0] });
    expect(await tableOf(archive, { data: { shape: [1, 1, 1] } }).then(featuresOf)).toEqual(Float32Array.of(76));
    expect((await tableOf(archive, { data: { shape: [1, 1, 4] } }).then(featuresOf)).at(-1)).toBe(255);
  });

  it('keeps the colour of transparent pixels', async () => {
    const [grey, white] = [
      png(2, 1, [0, 255]),
      rarePng(2, 1, [[0, 255]], { colour: 0, depth: 8, chunks: { tRNS: [0, 255] } }),
    ];
    const shared = zip({ '0/a.png': grey, '1/b.png': white });
    expect([...featuresOf(await tableOf(shared))]).toEqual([0, 255, 0, 255]);
    const colour = [9, 8, 7, 9, 8, 6];
    const chunks = { tRNS: [0, 9, 0, 8, 0, 6] };
    const rgb = zip({ '0/a.png': rarePng(2, 1, [colour], { colour: 2, depth: 8, chunks }) });
    expect([...featuresOf(await tableOf(rgb))]).toEqual(colour);
    const withAlpha = await tableOf(rgb, { data: { shape: [1, 2, 4] } });
    expect([...featuresOf(withAlpha)]).toEqual([9, 8, 7, 255, 9, 8, 6, 0]);
  });

  it('scales pixels with 16 bits to 0 .. 255, with fractions', async () => {
    const pixel = (...values: number[]) => values.flatMap((value) => [value >> 8, value & 255]);
    const deep = (...values: number[]) => rarePng(values.length, 1, [pixel(...values)], { colour: 0, depth: 16 });
    const table = await tableOf(zip({ '0/a.png': png(3, 1, [0, 4, 255]), '1/b.png': deep(1000, 1050, 65_535) }));
    expect([table.kind, table.scale]).toEqual(['float32', 255]);
    expect([...featuresOf(table)]).toEqual([0, 4, 255, 1000 / 257, 1050 / 257, 255].map(Math.fround));
    expect((await tableOf(zip({ '0/a.png': deep(0, 257, 65_535) }))).kind).toBe('uint8');
  });

  it('reads interlaced images, and images with few bits a pixel', async () => {
    const interlaced = rarePng(2, 2, [[1], [2], [3, 4]], { colour: 0, depth: 8, isInterlaced: true });
    const bits = rarePng(2, 2, [[0b0001_0000], [0b1011_0000]], { colour: 0, depth: 2 });
    expect([...featuresOf(await tableOf(zip({ '0/a.png': interlaced, '1/b.png': bits })))]).toEqual([
      1, 2, 3, 4, 0, 85, 170, 255,
    ]);
    const chunks = { PLTE: [1, 2, 3, 4, 5, 6], tRNS: [0] };
    const palette = rarePng(2, 1, [[0b0100_0000]], { colour: 3, depth: 1, chunks });
    expect([...featuresOf(await tableOf(zip({ '0/a.png': palette })))]).toEqual([1, 2, 3, 4, 5, 6]);
  });

  it.each([
    [{ '0/a.png': png(1, 1, [7]), '1/b.png': red }, [7, 7, 7, 255, 0, 0]],
    [{ '0/b.png': red, '1/a.png': png(1, 1, [7]) }, [255, 0, 0, 7, 7, 7]],
  ])('reads grey and colour images together as colour, in any order', async (mixed, features) => {
    expect(shown(await tableOf(zip(mixed)))).toMatchObject({ shape: [1, 1, 3], features });
    // The validator's own images get the same number of channels, even if all are grey.
    expect((await ownOf(zip(mixed), zip({ '0/a.png': png(1, 1, [9]) }))).shape).toEqual([1, 1, 3]);
  });

  it("matches the folders of a validator's own images with the classes of the model", async () => {
    const shared = zip({ 'cat/a.png': dark, 'dog/a.png': light });
    const given = { data: { classes: 2 } };
    const own = await ownOf(shared, zip({ 'Dog/a.png': dark, 'cat/a.png': light }), given);
    expect([...own.labels]).toEqual([1, 0]);
    expect([...(await ownOf(shared, zip({ 'dog/a.png': dark }), given)).labels]).toEqual([1]);
    expect(await refusal(ownOf(shared, zip({ 'cow/a.png': dark }), given))).toMatch(
      /^LabelOutOfRange: .* folder cow, but the classes of the model's data are cat, dog/,
    );
  });

  it('can be combined with own data in a table of numbers', async () => {
    const shared = zip({ 'cat/a.png': dark, 'dog/a.png': light });
    for (const labels of [
      ['dog', 'cat'],
      [1, 0],
    ]) {
      const table = Buffer.from(`1,2,3,4,${labels[0]}\n5,6,7,8,${labels[1]}\n`);
      const own = await ownOf(shared, table, { data: { classes: 2 } });
      expect(shown(own)).toMatchObject({ features: [1, 2, 3, 4, 5, 6, 7, 8], labels: [1, 0] });
    }
  });

  it('accepts folders that are numbered from 1 on', async () => {
    const table = await tableOf(zip({ '1/a.png': dark, '3/a.png': dark, '2/a.png': dark }));
    expect([[...table.labels], table.schema?.classes]).toEqual([
      [0, 2, 1],
      ['1', '2', '3'],
    ]);
  });

  it('says that folders for training and testing are read as one set', async () => {
    const files = {
      'd/train/0/a.png': png(1, 1, [1]),
      'd/test/0/a.png': png(1, 1, [2]),
      'd/test/1/a.png': png(1, 1, [3]),
    };
    const { rows, notes } = await tableOf(zip(files), { data: { classes: 2 } });
    expect(rows).toBe(3);
    expect(notes?.[0]).toMatch(/^The folders test, train are read as one set/);
  });

  it('names the classes that only the test images have', async () => {
    const dot = png(1, 1, [1]);
    const training = { 'train/cat/1.png': dot, 'train/dog/1.png': dot };
    const all = zip({ ...training, 'test/cat/1.png': dot, 'test/unknown/1.png': dot });
    const { notes } = await tableOf(all, { data: { classes: 3 } });
    expect(notes?.at(-1)).toMatch(/^These folders are read as classes, .*: test\/unknown\. /);
    expect((await tableOf(zip(training), { data: { classes: 2 } })).notes ?? []).toEqual([]);
  });

  it('reads long names in a tar, and ignores files that macOS adds', async () => {
    const long = `${'deep/'.repeat(30)}1/a.png`;
    const archive = tar({ [long]: dark, '__MACOSX/1/._a.png': Buffer.from('no image') });
    expect([...(await tableOf(archive)).labels]).toEqual([1]);
  });

  it.each<[string, Buffer, RegExp, Given?]>([
    [
      'a shape that is not that of an image',
      zip({ '0/a.png': dark }),
      /Set it to \[2, 2, 1\]/,
      { data: { shape: [4] } },
    ],
    [
      'a folder that is not a class',
      zip({ '3/a.png': dark }),
      /^LabelOutOfRange: .*folder 3, but with data\.classes 3/,
    ],
    [
      'too few named folders',
      zip({ 'cat/a.png': dark, 'dog/a.png': dark }),
      /^LabelOutOfRange: .*2 folders \(cat, dog\)/,
    ],
    [
      'too many folders',
      zip({ 'a/a.png': dark, 'b/a.png': dark, 'c/a.png': dark, 'd/a.png': dark }),
      /^LabelOutOfRange: .*more than 3 folders/,
    ],
    ['an image outside of folders', zip({ 'a.png': dark }), /^DataMalformed: a\.png .* is not in a folder/],
    ['other images', zip({ '0/b.png': dark, '0/a.gif': dark }), /^DataFormatUnknown: 0\/a\.gif .*Convert/],
    [
      'a file that only has the name of an image',
      zip({ '0/a.png': Buffer.from('hello') }),
      /^DataMalformed: 0\/a\.png .*not a PNG, JPEG or WebP/,
    ],
    ['an incomplete image', zip({ '0/a.png': dark.subarray(0, 50) }), /^DataMalformed: 0\/a\.png .*damaged PNG/],
    ['an incomplete tar', tar(files).subarray(0, 700), /^DataTruncated/],
    [
      'a damaged tar',
      Buffer.concat([tar(files).subarray(0, 1024), Buffer.alloc(512, 1)]),
      /^DataMalformed: .*wrong checksum/,
    ],
  ])('refuses %s, and says what is wrong', async (_, archive, says, given = {}) => {
    expect(await problemOf(archive, given)).toMatch(says);
  });

  it('refuses images that are larger than allowed, or than their header says, before decoding them', async () => {
    const vast = Buffer.from(dark);
    vast.writeUInt32BE(0x7fffffff, 16);
    expect(await problemOf(zip({ '0/a.png': vast }))).toMatch(/^DataTooLarge: .* is 2147483647 x 2, but the limit is/);
    // The compressed pixels are much larger than the header says.
    const zeros = new Array<number>(1_000_000).fill(0);
    const bomb = rarePng(2, 2, [zeros], { colour: 0, depth: 8, isInterlaced: true });
    expect(await problemOf(zip({ '0/a.png': bomb }))).toMatch(/damaged PNG \(Cannot create a Buffer larger than/);
  });
});

describe('links to images', () => {
  it('are read from a folder if they lead to files in it; others are left out with a note', async () => {
    const folder = mkdtempSync(path.join(scratch, 'links-'));
    await mkdir(path.join(folder, '..data/dogs'), { recursive: true });
    await mkdir(path.join(folder, 'cat'));
    await writeFile(path.join(folder, '..data/1.png'), dark);
    await writeFile(path.join(folder, '..data/dogs/2.png'), light);
    await symlink('../..data/1.png', path.join(folder, 'cat/1.png'));
    await symlink('..data/dogs', path.join(folder, 'dog'));
    await symlink('..', path.join(folder, 'cat/loop'));
    await symlink('/etc/hostname', path.join(folder, 'cat/out.png'));
    const table = await tableOf({ folder }, { data: { classes: 2 } });
    expect(shown(table)).toMatchObject({ features: [0, 1, 2, 3, 252, 253, 254, 255], labels: [0, 1] });
    expect(table.notes).toEqual([expect.stringContaining('are left out: cat/out.png.')]);
  });

  const linked = {
    'train/cat/1.png': '../../all/1.png',
    'all/1.png': dark,
    'train/dog': '../all',
    'train/cat/out.png': '../../../../etc/hostname',
  };

  it.each([
    ['a zip', zip(linked, { links: Object.keys(linked).filter((name) => name.startsWith('train')) })],
    ['a tar', tar(linked)],
  ])('are read from %s', async (_, archive) => {
    const table = await tableOf(archive);
    // all, cat, dog
    expect(shown(table)).toMatchObject({ rows: 3, labels: [0, 1, 2] });
    expect(table.notes?.[0]).toContain('are left out: train/cat/out.png.');
  });

  it('are refused if they lead to one file through too many paths', async () => {
    const links = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`d${i}/x`, `../d${(i + 1) % 12}`]));
    const more = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`d${i}/y`, `../d${(i + 5) % 12}`]));
    const third = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`d${i}/z`, `../d${(i + 7) % 12}`]));
    const archive = tar({ 'd0/a.png': dark, ...links, ...more, ...third });
    expect(await problemOf(archive, { data: { classes: 60 } })).toMatch(
      /^DataTooLarge: .*links that point to each other/,
    );
  });
});

describe('JPEG images', () => {
  // Compression changes colours a little. Pillow gives the same values.
  const pixels = [252, 0, 0, 0, 247, 11, 4, 0, 250, 6, 5, 3, 244, 254, 255, 130, 141, 135];

  it.each(['baseline', 'progressive'] as const)('are read: %s', async (kind) => {
    const table = await tableOf(zip({ '0/a.jpg': jpeg(kind), '1/b.JPEG': jpeg(kind) }));
    expect(shown(table)).toMatchObject({ shape: [2, 3, 3], features: [...pixels, ...pixels], labels: [0, 1] });
  });

  it('are rotated according to their EXIF data', async () => {
    const table = await tableOf(zip({ '0/a.jpg': jpeg('turned') }));
    const features = [6, 5, 3, 252, 0, 0, 244, 254, 255, 0, 247, 11, 130, 141, 135, 4, 0, 250];
    expect(shown(table)).toMatchObject({ shape: [3, 2, 3], features });
  });

  it('can be grey, mixed with PNG images, and have the wrong file extension', async () => {
    const grey = zip({ '0/a.png': jpeg('grey'), '1/b.jpg': png(3, 2, [1, 2, 3, 4, 5, 6]) });
    expect(shown(await tableOf(grey))).toMatchObject({ features: [74, 146, 25, 5, 252, 137, 1, 2, 3, 4, 5, 6] });
  });

  it.each<[string, Buffer, RegExp]>([
    ['is incomplete', jpeg('baseline').subarray(0, -9), /^DataTruncated: 0\/a\.jpg in train\.bin is incomplete/],
    ['has no image', Buffer.from([0xff, 0xd8, 0xff, 0xd9]), /^DataMalformed: .*without an image/],
    [
      'lacks some of its tables',
      Buffer.concat([jpeg('baseline').subarray(0, 20), jpeg('baseline').subarray(158)]),
      /^DataMalformed: .*damaged JPEG/,
    ],
  ])('that %s is refused, and the next one is read', async (_, bytes, says) => {
    expect(await problemOf(zip({ '0/a.jpg': bytes }))).toMatch(says);
    expect((await tableOf(zip({ '0/a.jpg': jpeg('baseline') }))).rows).toBe(1);
  });

  it('that are too large are refused before they are decoded', async () => {
    const vast = Buffer.from(jpeg('baseline'));
    vast.fill(0xff, vast.indexOf(Buffer.from([0xff, 0xc0])) + 5, vast.indexOf(Buffer.from([0xff, 0xc0])) + 9);
    expect(await problemOf(zip({ '0/a.jpg': vast }))).toMatch(
      /^DataTooLarge: .* is 65535 x 65535, but the limit is 65000000 pixels/,
    );
  });

  it('with too many scans are refused before they are decoded', async () => {
    const whole = jpeg('progressive');
    const scan = whole.subarray(whole.lastIndexOf(Buffer.from([0xff, 0xda])), -2);
    const slow = Buffer.concat([whole.subarray(0, -2), ...new Array<Buffer>(300).fill(scan), whole.subarray(-2)]);
    expect(await problemOf(zip({ '0/a.jpg': slow }))).toMatch(/with more than 200 scans/);
  });
});
