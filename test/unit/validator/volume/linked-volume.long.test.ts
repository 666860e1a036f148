import { cp, readdir, symlink } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { eventually, Flock } from '../flock.ts';
import { BERT, baseOf, embedder, pinOf } from '../pretrained/stage.ts';

test('a validator keeps its converted weights when it reaches its volume through another link', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const { name, member, folder } = bird;
  const converted = async (): Promise<string[]> => {
    await eventually('the model', 60, async () => (await flock.status(name)).models[0]?.serves);
    await flock.stop(name);
    return readdir(path.join(folder, 'state/converted'), { recursive: true });
  };
  await cp(BERT, path.join(folder, 'mounts/claim/models'), { recursive: true });
  const model = embedder({ claim: { claimName: 'models' }, quantize: 'int8' });
  await flock.charter([member], [model]);
  await flock.start(bird);
  const pin = await pinOf(flock, name);
  await flock.charter([member], [{ ...model, pin }]);
  await flock.charter([member], [{ ...model, pin, base: await baseOf(flock, name) }]);
  const before = await converted();

  await symlink(folder, `${folder}-link`);
  await flock.start({ ...bird, folder: `${folder}-link` });

  expect(before).toContainEqual(expect.stringContaining('.int8'));
  expect(await converted()).toEqual(before);
});
