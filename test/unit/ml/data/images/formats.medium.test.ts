import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS } from '../../../../../src/ml/data/files/limits.ts';
import { checkedImage, decodeImage } from '../../../../../src/ml/data/images/decode.ts';
import { inDecoderTurn } from '../../../../../src/ml/data/images/decoder-turn.ts';
import { decodePhoto } from '../../../../../src/ml/data/images/photo.ts';
import { safe } from '../../../../../src/ml/data/index.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';
import { featuresOf } from '../../learning/fleet.ts';
import { png, rarePng, zip } from '../data-files.ts';
import { problemOf, shown, tableOf } from '../read-data.ts';
import { fixture } from '../typed/fixtures.ts';
import { animation, claiming, withCodeGroups } from './costly-files.ts';
import { jpeg } from './jpeg-files.ts';
import { greyJpeg, noisyPng, withGap } from './photo-files.ts';
import { webp } from './webp-files.ts';

const COLOURS = [255, 0, 0, 0, 255, 0, 0, 0, 255, 0, 0, 0, 255, 255, 255, 128, 128, 128];
const pixelsOf = async (name: string, file: Buffer) => shown(await tableOf(zip({ [`0/${name}`]: file })));
const digestOf = (pixels: Uint8Array): string => createHash('sha256').update(pixels).digest('hex').slice(0, 16);

describe('the pixels on which held-out rows depend', () => {
  it.each<[string, Buffer, string, string]>([
    ['baseline.jpg', jpeg('baseline'), '990904b6a26f691b', 'bcba181b8b3ff263'],
    ['progressive.jpg', jpeg('progressive'), '990904b6a26f691b', 'bcba181b8b3ff263'],
    ['turned.jpg', jpeg('turned'), '7d51014390e6a458', 'c710b7433d895e73'],
    ['grey.jpg', jpeg('grey'), '33601e90b6d3a993', '21b114b17c627820'],
    ['noise.png', fixture('noise.png'), '87577bbf70493c85', '69903a196b73ea03'],
    ['deep.png', rarePng(1, 1, [[1, 2, 3, 4, 5, 6]], { colour: 2, depth: 16 }), '3e83e51ad6dd8c58', '62467691cf583d4f'],
    ['photo.png', noisyPng(600, 450), '2f537ac5cf99c313', 'e649570ef30929ef'],
  ])('are those of release 0.4.0 for %s', async (name, file, ofTable, ofPhoto) => {
    const table = await tableOf(zip({ [`0/${name}`]: file }), { data: { shape: [16, 16, 3] } });
    expect(digestOf(new Uint8Array(featuresOf(table).buffer))).toBe(ofTable);
    expect(digestOf((await decodePhoto(file)).data)).toBe(ofPhoto);
  });

  it.each<[string, Buffer, string]>([
    ['a CMYK JPEG', jpeg('printed'), '2x3x3 d8aeed3d28f24d1f'],
    ['a JPEG that is scaled down', fixture('photo.jpg'), '19x12x3 f0695f34e7678a19'],
    ['a PNG that is scaled down', noisyPng(77, 50), '13x20x3 da77a7c2f183349d'],
  ])('stay the same for %s', async (_, file, digest) => {
    const limits = { columns: 4000, pixels: 2000 };
    const table = await tableOf(zip({ '0/a.jpg': file }), { limits });
    expect(`${table.shape.join('x')} ${digestOf(Uint8Array.from(featuresOf(table)))}`).toBe(digest);
  });
});

describe('WebP images', () => {
  it.each([
    ['a.webp', 'lossless'],
    ['a.WEBP', 'animated'],
    ['a.jpg', 'transparent'],
  ] as const)('are read from %s: %s', async (name, kind) => {
    expect(await pixelsOf(name, webp(kind))).toMatchObject({ shape: [2, 3, 3], features: COLOURS });
  });

  it('have the pixels that Pillow gives them if they are lossy', async () => {
    const features = [83, 84, 24, 154, 154, 142, 18, 18, 103, 5, 6, 0, 254, 254, 243, 119, 118, 203];
    expect(await pixelsOf('a.webp', webp('lossy'))).toMatchObject({ features });
  });

  it('are rotated according to their EXIF data', async () => {
    const features = [0, 0, 0, 255, 0, 0, 255, 255, 255, 0, 255, 0, 128, 128, 128, 0, 0, 255];
    expect(await pixelsOf('a.webp', webp('turned'))).toMatchObject({ shape: [3, 2, 3], features });
  });

  it('are put on white for a pretrained model', async () => {
    expect([...(await decodePhoto(webp('transparent'))).data.subarray(0, 6)]).toEqual([255, 255, 255, 127, 255, 127]);
  });

  it.each<[string, Buffer, RegExp]>([
    ['are incomplete', webp('lossy').subarray(0, -4), /^DataTruncated: 0\/a\.webp/],
    ['are damaged', webp('lossless').fill(0xff, 25), /^DataMalformed: .*damaged WebP/],
    ['have too many frames', animation(1001), /^DataTooLarge: .*more than 1000 frames/],
    ['claim a vast canvas', webp('animated').fill(0x7f, 24, 30), /^DataTooLarge/],
  ])('that %s are refused', async (_, file, says) => {
    expect(await problemOf(zip({ '0/a.webp': file }))).toMatch(says);
  });

  it('that need too much memory are refused, and the next one is read', async () => {
    const results = await Promise.allSettled([decodePhoto(withCodeGroups(208)), decodePhoto(withCodeGroups(8))]);
    expect(results).toMatchObject([
      { reason: { name: 'BadInputError', message: expect.stringContaining('too much memory') } },
      { value: { width: 32 } },
    ]);
  });

  it('of more than 3.25 megapixels are decoded at half of their width and height', () => {
    const shrinkOf = (side: number) => checkedImage(claiming(side, 'lossy'), safe`a.webp`, DEFAULT_DATA_LIMITS).shrink;
    expect([1800, 1810, 3600, 3610].map(shrinkOf)).toEqual([1, 2, 2, 4]);
  });

  it('of 50 megapixels are accepted with EXIF data if they are lossy', () => {
    const check = (kind: 'lossy' | 'lossless') => checkedImage(claiming(7100, kind), safe`a.webp`, DEFAULT_DATA_LIMITS);
    expect(check('lossy').shrink).toBe(4);
    expect(() => check('lossless')).toThrow('the limit is 110 MB');
  });

  it('can be named by a table of labels, with or without their extension', async () => {
    const files = { '1.webp': webp('lossless'), '2.webp': webp('lossy'), 'labels.csv': 'file,y\n2.webp,a\n1,b\n' };
    expect(shown(await readTable(zip(files), 'a.zip', { format: 'images' })).labels).toEqual([1, 0]);
  });

  it('do not change the rows of files that release 0.4.0 reads', async () => {
    const illustrated = zip({ 'plot.webp': webp('lossy'), 'train.csv': 'a,y\n1,0\n2,1\n' });
    expect(shown(await readTable(illustrated, 'a.zip', { format: 'auto' })).features).toEqual([1, 2]);
    const dot = png(1, 1, [7]);
    const converted = { '1.png': dot, '2.png': dot, '3.png': dot, 'y.csv': 'file,y\n1.png,a\n2.png,b\n3.webp,a\n' };
    expect((await readTable(zip(converted), 'a.zip', { format: 'auto', missing: 'drop' })).rows).toBe(2);
  });
});

describe('a PNG', () => {
  it('is refused if its palette would fill the heap', async () => {
    const chunks = { PLTE: new Array<number>(3 * 100_001).fill(0) };
    await expect(decodePhoto(rarePng(1, 1, [[0]], { colour: 3, depth: 8, chunks }))).rejects.toThrow('Save it again');
  });
});

describe('the turn of a decoder', () => {
  it('starts only after that of another thread has ended, also by its termination', async () => {
    const entry = new URL('../../../../../src/ml/data/images/decoder-turn.ts', import.meta.url);
    const code = `import('${entry}').then(({ inDecoderTurn }) => inDecoderTurn(() => new Promise(() => {
      setInterval(() => {}, 1000);
      require('node:worker_threads').parentPort.postMessage('started');
    })))`;
    const worker = new Worker(code, { eval: true, execArgv: [] });
    await once(worker, 'message');
    const events: string[] = [];
    const turn = inDecoderTurn(async () => events.push('turn'));
    await setImmediate();
    events.push('termination');
    await Promise.all([worker.terminate(), turn]);
    expect(events).toEqual(['termination', 'turn']);
  });
});

describe('a PNG that is scaled down', () => {
  it('is decoded from its pixels and palette alone', async () => {
    const lines = Array.from({ length: 50 }, () => new Array<number>(80).fill(0));
    // libpng would refuse the file if it saw the chunk in capitals, which it does not know.
    const chunks = { NOTE: [1], PLTE: [10, 20, 30], zTXt: [97, 0, 0], tRNS: [0] };
    const file = rarePng(80, 50, lines, { colour: 3, depth: 8, chunks });
    const limits = { ...DEFAULT_DATA_LIMITS, columns: 4000, pixels: 2000 };
    const { width, data } = await decodeImage(checkedImage(file, safe`a.png`, limits));
    expect([width, ...data.subarray(0, 4)]).toEqual([20, 10, 20, 30, 0]);
  });
});

describe('JPEG images', () => {
  it('are converted from CMYK', async () => {
    const { features } = await pixelsOf('a.jpg', jpeg('printed'));
    expect(Math.max(...features.map((value, i) => Math.abs(value - (COLOURS[i] ?? 0))))).toBeLessThan(30);
  });

  it('of 48 megapixels are decoded at a quarter of their width and height', async () => {
    const { width, height, data } = await decodePhoto(greyJpeg(8000, 6000));
    expect([width, height, data[0], data.at(-1)]).toEqual([2000, 1500, 128, 128]);
  });

  it('are refused if they would need too much memory even then', async () => {
    const file = greyJpeg(8000, 6000, { isProgressive: true });
    await expect(decodePhoto(file)).rejects.toThrow(/takes 289 MB to decode.* save it as a baseline JPEG/);
  });

  it('that are scaled down are refused if their last lines are missing, and the next one is read', async () => {
    const limits = { columns: 4000, pixels: 2000 };
    const file = greyJpeg(80, 64);
    expect(await problemOf(zip({ '0/a.jpg': withGap(file) }), { limits })).toMatch(/damaged JPEG .*premature end/);
    expect((await tableOf(zip({ '0/a.jpg': file }), { limits })).shape).toEqual([16, 20, 3]);
  });
});
