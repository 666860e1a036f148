import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { allocatedBytes } from '../../../../src/disk/index.ts';
import { layoutOfFiles } from '../../../../src/downloads/base-format.ts';
import { loadOnnxRuntime, removeUnfinished } from '../../../../src/graph/index.ts';
import { claimSource, loadDecoder, openCheckpoint, openDecoder } from '../../../../src/pretrained/index.ts';
import { footprintOf } from '../../../../src/validator/pretrained/footprint.ts';
import { folder } from '../fixtures.ts';

const cases = ['llama', 'gpt2', 'qwen2'].flatMap((family) => [
  { family, quantize: undefined },
  { family, quantize: 'int8' as const },
]);

test.each(cases)(
  'the converted weights of $family with quantize $quantize fit their footprint',
  async ({ family, quantize }) => {
    const files = path.join(import.meta.dirname, '../../pretrained/models', family);
    const claim = { claimName: 'models' };
    const pin = await claimSource(files, claim).pin({
      signal: new AbortController().signal,
    });
    const spec = ModelSpec.parse({ task: 'generation', architecture: { pretrained: { claim, quantize } } });
    const cache = await folder();
    const empty = (await allocatedBytes(cache)).get(cache)!;
    const options = { executor: await loadOnnxRuntime(1), memoryLimit: 2 ** 32, cache, quantize };
    (await loadDecoder(await openDecoder(await openCheckpoint(files)), options)).dispose();
    const { converted } = footprintOf(pin, await layoutOfFiles(files, pin), [spec]);
    expect((await allocatedBytes(cache)).get(cache)! - empty).toBeLessThanOrEqual(converted);
  },
);

test('conversions that a crash has left unfinished are deleted', async () => {
  const cache = await folder();
  for (const name of ['a.float32', `b.int8-64.${crypto.randomUUID()}`]) await writeFile(path.join(cache, name), '');
  await removeUnfinished(cache);
  expect(await readdir(cache)).toEqual(['a.float32']);
});
