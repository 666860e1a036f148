import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkFiles } from '../../../../../src/client/results/check-files.ts';
import { describedManifest } from '../../../../../src/client/results/job-folder.ts';
import { manifestCid } from '../../../../../src/network/chunks/index.ts';
import { folder } from '../../../validator/fixtures.ts';
import { asked, csv, loans } from './loans.ts';
import { type Folder, restore, train } from './pulled-folders.ts';

/**
 * Written by release 0.3.0: folders of `murmur pull` with the answers of `murmur predict`, and Models that continued `scaled`. The
 * folder of release 0.2.0, which did not serve versions, has the answers of TensorFlow.js.
 */
const RECORDED: {
  readonly pulled: Record<string, { readonly files: Record<string, string>; readonly predictions: number[][] }>;
  readonly continued: readonly {
    readonly data: object;
    readonly description: object;
    readonly tensors: readonly { name: string; shape: number[]; data: number[] }[];
    readonly predictions: number[][];
  }[];
} = JSON.parse(readFileSync(new URL('earlier-releases.json', import.meta.url), 'utf8'));

const folderOf = (name: string): Folder =>
  Object.fromEntries(
    Object.entries(RECORDED.pulled[name]!.files).map(([file, text]) => [file, Buffer.from(text, 'base64')]),
  );
const [TABLE, REGRESSION, SCALED] = ['income,debt,region,outcome', 'income,debt,region,limit', 'income,debt,outcome'];

describe('a folder that an earlier release has pulled', () => {
  it.each([
    ['table', 'manifest.cbor', TABLE, {}],
    ['table', 'model.json', TABLE, {}],
    ['table', 'model.json', TABLE, { data: { scale: '1' } }],
    ['table of 0.2.0', 'model.json', TABLE, {}],
    ['regression', 'manifest.cbor', REGRESSION, { task: 'regression' }],
    ['regression', 'model.json', REGRESSION, { task: 'regression' }],
    ['scaled', 'manifest.cbor', SCALED, { data: { scale: '4000' } }],
    ['scaled', 'model.json', SCALED, { data: { scale: '1' } }],
  ])('answers as it did, and trains on a newer export: %s from %s', async (name, file, header, spec) => {
    const restored = await restore(folderOf(name), { file: csv(header, loans(2)), ...spec }, file);
    const expected = RECORDED.pulled[name]!.predictions.flat().map((value) => expect.closeTo(value, value > 1 ? 1 : 5));
    expect(restored.engine.predict(asked(header)).flat()).toEqual(expected);
    const { loss } = restored.engine.score();
    expect(train(restored).engine.score().loss).toBeLessThan(loss + 0.05);
  });

  it.each(['table', 'regression', 'scaled'])('is unchanged for `murmur provenance`: %s', async (name) => {
    const [files, into] = [folderOf(name), await folder()];
    for (const [file, bytes] of Object.entries(files)) writeFileSync(join(into, file), bytes);
    const version = String(manifestCid(files['manifest.cbor']!));
    const metadata = { model: { name }, version: { cid: version } };
    const found = { ...describedManifest(version, files['manifest.cbor']!), version, metadata };
    expect((await checkFiles(into, found, '0.4.0')).matching).toEqual(Object.keys(files).sort());
  });

  it('gets a note that model.json has no names', async () => {
    const { engine } = await restore(folderOf('table'), { file: csv(TABLE) }, 'model.json');
    expect(engine.input.notes?.[0]).toMatch(/no names of columns.*manifest\.cbor/);
  });

  it('is not scaled twice by a new Model', async () => {
    const given = { file: csv(SCALED), data: { scale: '4000' }, options: { isUntrained: true } };
    await expect(restore(folderOf('scaled'), given, 'model.json')).rejects.toThrow('Set data.scale to "1"');
  });
});

it.each(RECORDED.continued)(
  'a Model that release 0.3.0 trained from a pulled one keeps its checkpoint and description: $data',
  async ({ data, tensors, description, predictions }) => {
    const resume = { age: 100, tensors: tensors.map((one) => ({ ...one, data: Float32Array.from(one.data) })) };
    const resumed = await restore(folderOf('scaled'), { file: csv(SCALED), data, options: { resume } }, 'model.json');
    expect(resumed.description).toEqual(description);
    expect(resumed.engine.predict(asked(SCALED)).flat()).toEqual(
      predictions.flat().map((value) => expect.closeTo(value, 5)),
    );
  },
);
