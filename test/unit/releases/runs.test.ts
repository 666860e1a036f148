/** This checkout reads what record-runs.ts has recorded with earlier releases. python/tests/test_releases.py does so for the package. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import type { CodeDescription } from '../../../src/client/pull/describe-version.ts';
import { wholeContent } from '../../../src/client/pull/folder.ts';
import { formatFiles } from '../../../src/client/pull/formats.ts';
import { readNotes } from '../../../src/client/results/check-files.ts';
import { decodeManifest } from '../../../src/network/chunks/index.ts';
import { converse, MODELS, readRecords, runsOf } from './observe-runs.ts';
import { recordedFolders } from './recorded.ts';

describe.each(recordedFolders('runs'))('as in release $release', ({ release }) => {
  const recorded = async (name: string) => JSON.parse(await readFile(join(runsOf(release), name), 'utf8'));

  test.each(MODELS)('the history and the run record of the Model %s have all fields', async (model) => {
    expect(await readRecords(release, model)).toMatchObject(await recorded(`records-${model}.json`));
  });

  test('a training pod gets the same seed and tasks, and its results mean the same', async () => {
    const { tasks, ...rest } = await recorded('code-protocol.json');
    const [start, ...others] = tasks;
    expect(await converse()).toMatchObject({
      ...rest,
      tasks: [{ ...start, commonRounds: true, maxWeights: 2 ** 31 }, ...others],
    });
  });

  test('a version of code gives the same safetensors, with the digest of its frozen tensors', async () => {
    const folder = join(runsOf(release), 'pulled-code');
    const { manifestBlock, version } = await readNotes(folder, folder);
    const manifest = decodeManifest(manifestBlock);
    const { description } = manifest as unknown as { readonly description: CodeDescription };
    const model = { name: 'code', spec: ModelSpec.parse({ code: { runtime: 'local' }, data: { partition: 'own' } }) };
    const files = await formatFiles('safetensors', { manifest, description, version, release, model }, folder);
    expect(files.map(({ name }) => name)).toEqual(['model.safetensors']);
    expect(await wholeContent(files[0]!.content)).toEqual(await readFile(join(folder, 'model.safetensors')));
  });
});
