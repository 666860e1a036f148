import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { command } from '../e2e/cluster.ts';
import { lenderOf } from '../unit/worker/lender.ts';
import { adapterHost } from '../unit/worker/scripted-host.ts';

test('the image trains as a worker with the command of the guide', async () => {
  const tag = (await command('tools/image.sh', ['tag'])).trim();
  await command('tools/image.sh', ['build', 'murmuration', tag]);
  const { file, env, verdict } = await adapterHost();
  const line = /docker run .+(?= < laptop.json)/.exec(await readFile('docs/guides/lending.md', 'utf8'))![0];
  const words = line
    .replace(/murmuration:\S+/, `--network host ${tag}`)
    // A volume without a name is deleted with the container.
    .replace('murmur-worker:', '')
    .split(' ');
  const lender = lenderOf(words, { env, input: await readFile(file) });
  await lender.says('Contributed', 120);
  expect(await lender.stop()).toMatchObject({ code: 0 });
  expect(await verdict()).toBe('passed');
});
