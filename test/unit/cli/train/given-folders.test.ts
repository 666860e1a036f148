import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { DEFAULT_DATA_LIMITS, readExamples, readTable } from '../../../../src/ml/data/index.ts';
import { png, zip } from '../../ml/data/data-files.ts';
import { homeWith, train } from './files.ts';

/** Different images, as many in each folder. */
const imagesIn = (folders: readonly string[], each = 6): Record<string, Buffer> =>
  Object.fromEntries(
    folders
      .flatMap((folder) => Array.from({ length: each }, (_, at) => `${folder}/${at}.png`))
      .map((path, at) => [path, png(1, 1, [at])]),
  );
const classesIn = (...sets: string[]): string[] => sets.flatMap((set) => [`${set}/cat`, `${set}/dog`]);

describe('the images of a Model with given sets', () => {
  const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
  const GIVEN = { format: 'auto', splitWay: { kind: 'given' } } as const;
  const read = (folders: readonly string[], more = {}) =>
    readTable(zip({ ...imagesIn(folders, 1), ...more }), 'pets.zip', GIVEN, context);

  it.each([
    ['three sets', classesIn('test', 'd/Train', 'valid'), [2, 2, 0, 0, 1, 1]],
    ['validation images in the place of test images', classesIn('train', 'val'), [0, 0, 2, 2]],
    ['test images without labels', [...classesIn('train', 'val'), 'test'], [0, 0, 2, 2]],
    ['test images in a folder that is no class', [...classesIn('train', 'val'), 'test/unknown'], [0, 0, 2, 2]],
    ['images outside of the sets', [...classesIn('seg_train', 'seg_test'), 'seg_pred'], [0, 0, 2, 2]],
    ['classes that are named like sets', ['train/train', 'train/test_tube', 'test/train'], [0, 0, 2]],
  ])('get their sets with %s', async (_, folders, sets) => {
    const { splitBy, classes } = await read(folders);
    expect([[...splitBy!.values], classes]).toEqual([sets, 2]);
  });

  it('get their sets if a table has the labels', async () => {
    const labels = { 'labels.csv': 'file,label\ntrain/0.png,cat\ntest/0.png,dog\n' };
    expect([...(await read(['train', 'test'], labels)).splitBy!.values]).toEqual([0, 2]);
  });

  it('keep their sets for a pretrained model, also after an unreadable image', async () => {
    const files = { 'train/cat/broken.png': 'no image', ...imagesIn(classesIn('train', 'test'), 1) };
    const examples = await readExamples(zip(files), 'pets.zip', GIVEN, context);
    examples.close();
    expect([...examples.digests.splitBy!.values]).toEqual([0, 0, 2, 2]);
  });

  it('are refused without such folders', async () => {
    await expect(read(['cat', 'dog'])).rejects.toThrow('data.split.given needs');
  });

  it('get a note on a class that is only held out', async () => {
    const { notes } = await read([...classesIn('train', 'test'), 'test/fox']);
    expect(notes).toContain('These classes have no training images, so they cannot be learned: fox.');
  });
});

describe('a new Model for images', () => {
  async function dryRun(folders: readonly string[], ...words: string[]) {
    const home = await homeWith(imagesIn(folders.map((folder) => `pets/${folder}`)));
    const { out, err } = await train(home, ...words, '--dry-run');
    return { split: parse(out)?.spec.data.split, err: err.replaceAll(/\s+/g, ' ') };
  }

  it('uses the sets that they come with, unless it is told not to', async () => {
    const folders = classesIn('train', 'val', 'test');
    const { split, err } = await dryRun(folders, 'pets');
    expect(split).toEqual({ given: true });
    expect(err).toContain('validation images such as val/cat/0.png; test images such as test/cat/0.png');
    expect((await dryRun(folders, 'pets', '--no-given-sets')).split).toBeUndefined();
  });

  it('says why test images without labels are not used', async () => {
    const { split, err } = await dryRun([...classesIn('train'), 'test'], 'pets');
    expect(split).toBeUndefined();
    expect(err).toMatch(/The test files cannot be used.*test images of pets have no labels/);
  });

  it('advises how to avoid a class of unlabelled images', async () => {
    const folders = [...classesIn('train'), 'test/unknown'];
    expect((await dryRun(folders, 'pets')).err).toContain('give only the folder of the training images');
    expect((await dryRun(folders, 'pets/train')).err).toContain('(cat, dog)');
  });

  it('does not take classes for sets', async () => {
    expect((await dryRun(['bus', 'train', 'test_car'], 'pets')).err).not.toContain('held out');
  });
});
