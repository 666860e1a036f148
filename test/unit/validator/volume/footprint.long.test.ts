import { open, readdir, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test, vi } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { allocatedBytes } from '../../../../src/lib/disk/index.ts';
import { loadOnnxRuntime, removeUnfinished } from '../../../../src/ml/graph/index.ts';
import { loadDecoder, openCheckpoint, openDecoder } from '../../../../src/ml/pretrained/index.ts';
import { footprintOf } from '../../../../src/validator/pretrained/footprint.ts';
import { folder } from '../fixtures.ts';
import { heldBase, modelFolder } from '../pretrained/held.ts';

const cases = ['llama', 'gpt2', 'qwen2'].flatMap((family) => [
  { family, quantize: undefined },
  { family, quantize: 'int8' as const },
  { family, quantize: 'int4' as const },
]);

test.each(cases)(
  'the converted weights of $family with quantize $quantize fit their footprint',
  async ({ family, quantize }) => {
    const { hold, held, pin, base } = await heldBase(modelFolder(family));
    await hold();
    const claim = { claimName: 'models' };
    const spec = ModelSpec.parse({ task: 'generation', architecture: { pretrained: { claim, quantize } } });
    const cache = await folder();
    const empty = (await allocatedBytes(cache)).get(cache)!;
    const options = { executor: await loadOnnxRuntime(1), memoryLimit: 2 ** 32, cache, quantize };
    (await loadDecoder(await openDecoder(await openCheckpoint(held.files)), options)).dispose();
    const { converted } = footprintOf(pin, base.layout, [spec]);
    expect((await allocatedBytes(cache)).get(cache)! - empty).toBeLessThanOrEqual(converted);
  },
);

test('conversions that a crash has left unfinished are deleted', async () => {
  const cache = await folder();
  for (const name of ['a.float32', `b.int8-64.${crypto.randomUUID()}`]) await writeFile(path.join(cache, name), '');
  await removeUnfinished(cache);
  expect(await readdir(cache)).toEqual(['a.float32']);
});

async function converter() {
  const { hold, held, cache, store } = await heldBase(modelFolder('llama'));
  await hold();
  await store.flush();
  const model = await openDecoder(await openCheckpoint(held.files));
  const options = { executor: loadOnnxRuntime(1), memoryLimit: 2 ** 32, cache };
  return { cache, convert: async () => (await loadDecoder(model, options)).dispose() };
}

test('a conversion that fills the volume names the fix, keeps what is done, and goes on later', async () => {
  const { cache, convert } = await converter();
  await using handle = await open(import.meta.filename);
  {
    using sync = vi.spyOn(Object.getPrototypeOf(handle), 'datasync');
    sync.mockImplementation(async () => {
      if ((await readdir(cache)).length > 3) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    });
    const message = expect.stringContaining('Raise storage.size');
    await expect(convert()).rejects.toMatchObject({ reason: 'VolumeFull', message });
  }
  expect(await readdir(cache)).toHaveLength(3);
  await expect(convert()).resolves.toBeUndefined();
});

test('two conversions at once leave one copy, and delete what an ended thread was writing', async () => {
  const { cache, convert } = await converter();
  await convert();
  const names = await readdir(cache);
  for (const name of names) await rename(path.join(cache, name), path.join(cache, `${name}.${crypto.randomUUID()}`));
  await Promise.all([convert(), convert()]);
  expect(await readdir(cache)).toEqual(names);
});
