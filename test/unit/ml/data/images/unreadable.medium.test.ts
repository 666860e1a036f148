import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import {
  DEFAULT_DATA_LIMITS,
  inspectData,
  readRawExamples,
  unlabelledExamples,
} from '../../../../../src/ml/data/index.ts';
import { readTable } from '../../../../../src/ml/data/tables.ts';
import { png, zip } from '../data-files.ts';
import { problemOf, refusal, scratch } from '../read-data.ts';
import { jpeg } from './jpeg-files.ts';
import { greyJpeg, withGap } from './photo-files.ts';
import { webp } from './webp-files.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch };
const spec = { format: 'auto' } as const;
const inspect = (files: Parameters<typeof zip>[0]) => inspectData(zip(files), 'a.zip', { spec }, context);

/** `count` images in each of the folders cat and dog. */
function pets(count: number, file: Buffer, extension = 'jpg'): Record<string, Buffer> {
  const paths = ['cat', 'dog'].flatMap((pet) => Array.from({ length: count }, (_, i) => `${pet}/p${i}.${extension}`));
  return Object.fromEntries(paths.map((path) => [path, file]));
}

async function toPredict(file: Buffer) {
  const notes: string[] = [];
  const examples = await Array.fromAsync(unlabelledExamples(file, 'new', { onNote: (note) => notes.push(note) }));
  const without = examples.filter(({ input }) => input === undefined).map(({ file }) => file);
  return { rows: examples.length - without.length, without, notes };
}

describe('unreadable images', () => {
  const broken = {
    'cat/cut.jpg': jpeg('baseline').subarray(0, -9),
    'cat/page.jpg': Buffer.from('<html>'),
    'dog/gap.jpg': withGap(greyJpeg(640, 480)),
    'dog/phone.heic': Buffer.from('any'),
  };
  const mixed = {
    ...broken,
    ...pets(6, jpeg('baseline')),
    'cat/print.jpg': jpeg('printed'),
    'dog/web.webp': webp('lossy'),
  };
  const notes = [
    'Incomplete images are left out (1): cat/cut.jpg. Copy them again.',
    'Damaged images are left out (2): cat/page.jpg, dog/gap.jpg. Save or copy them again.',
    'Images in an unsupported format are left out (1): dog/phone.heic. Convert them to PNG or JPEG.',
  ];

  async function forPretrained(data: Buffer) {
    const source = { configMap: { name: 'c', key: 'train' } };
    const model = { spec: TrainingSpec.parse({ architecture: { pretrained: { hub: 'a/b' } }, data: { source } }) };
    return (await readRawExamples({ model, data, ownData: undefined }, context)).shared;
  }

  it.each<[string, () => Promise<object>]>([
    ['the inspection', () => inspect(mixed)],
    ['training from pixels', () => readTable(zip(mixed), 'a.zip', spec)],
    ['training on a pretrained base', () => forPretrained(zip(mixed))],
    ['predictions', () => toPredict(zip(mixed))],
  ])('are left out of %s, and all are listed', async (_, read) => {
    expect(await read()).toMatchObject({ rows: 14, notes });
  });

  it('are refused in one message if they are more than a quarter', async () => {
    expect(await refusal(readTable(zip({ ...broken, ...pets(5, jpeg('baseline')) }), 'a.zip', spec))).toMatch(
      /4 of the 14 images in a\.zip cannot be read.*cut\.jpg.*page\.jpg.*gap\.jpg.*phone\.heic/,
    );
  });

  it('are counted beyond the first 50', async () => {
    await expect(inspect(pets(30, Buffer.from('no')))).rejects.toThrow(/\(60\): cat\/p0\.jpg.* and 10 more\./);
  });

  it('are refused if a class has no others', async () => {
    const files = { ...pets(6, jpeg('baseline')), 'fox/1.heic': 'a', 'fox/2.heic': 'b' };
    await expect(inspect(files)).rejects.toThrow('No image in the folder fox of a.zip can be read.');
  });

  it('are left out although a table of labels names them', async () => {
    const images = { ...pets(2, jpeg('baseline')), 'cat/old.gif': 'a' };
    const rows = Object.keys(images).map((path) => `${path},${path.slice(0, 3)}`);
    const file = zip({ ...images, 'labels.csv': ['file,kind', ...rows].join('\n') });
    expect((await readTable(file, 'a.zip', { ...spec, label: 'kind' })).rows).toBe(4);
  });

  it('do not hide that all images together are too large', async () => {
    const limits = { columns: 20_000, freelyUnpackedBytes: 200_000, unpackedRatio: 1 };
    const file = zip(pets(3, greyJpeg(200, 200)));
    expect(await problemOf(file, { limits })).toMatch(/pixels in all/);
  });

  it('are records without an input in a prediction, up to a quarter', async () => {
    expect((await toPredict(zip(mixed))).without).toEqual(Object.keys(broken));
    await expect(toPredict(zip({ ...broken, ...pets(5, jpeg('baseline')) }))).rejects.toThrow('4 of the 14 images');
  });

  it('fail a prediction that has no others', async () => {
    await expect(toPredict(zip(broken))).rejects.toThrow('No image in new can be read.');
  });
});

describe('the inspection of images', () => {
  it('finds their usual size, and not that of the first', async () => {
    const icon = png(40, 40, new Array<number>(1600).fill(0));
    expect((await inspect({ 'cat/icon.png': icon, ...pets(6, greyJpeg(224, 160)) })).shape).toEqual([160, 224]);
    expect((await inspect({ 'cat/a.jpg': greyJpeg(224, 160), ...pets(6, icon) })).shape).toEqual([40, 40]);
  });

  it('sets data.format for WebP images beside a table, and they can be predicted', async () => {
    const files = { ...pets(6, webp('lossy'), 'webp'), 'sources.csv': 'site,count\na,1\nb,2\n' };
    expect(await inspect(files)).toMatchObject({ kind: 'images', rows: 12, data: { format: 'images' } });
    expect((await toPredict(zip(files))).rows).toBe(12);
  });
});
