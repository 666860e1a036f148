import { resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { command } from '../e2e/cluster.ts';

/** A program that trains on the bundled digits with the code in the image. */
const TRAIN = `
import { readFile } from 'node:fs/promises';
import { ModelSpec } from '/app/dist/api/index.js';
import { createLearner } from '/app/dist/ml/learning/index.js';
const spec = ModelSpec.parse({
  architecture: { preset: 'mlp' },
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
  learning: {},
});
const learner = createLearner({
  model: { uid: 'uid-1', name: 'digits', spec, probeSeed: 7 },
  partition: { index: 0, of: 1 },
  data: await readFile('/app/data/digits.csv.gz'),
  log: () => {},
});
await learner.ready();
for (let i = 0; i < 60; i += 1) await learner.update();
console.log(JSON.stringify({ backend: learner.backend, ...(await learner.evaluate()) }));
await learner.close();
`;

async function built(): Promise<string> {
  const tag = (await command('tools/image.sh', ['tag'])).trim().replace(':', '-tensorflow:');
  await command('tools/image.sh', ['build', 'murmuration-tensorflow', tag]);
  return tag;
}

describe('the image with native TensorFlow', () => {
  test('trains with a read-only root file system and without privileges', async () => {
    const tag = await built();
    const limits = ['--read-only', '--tmpfs', '/tmp', '--cap-drop', 'ALL', '--network', 'none'];
    const node = ['--entrypoint', 'node', tag, '--input-type=module', '-e', TRAIN];
    const said = JSON.parse(await command('docker', ['run', '--rm', ...limits, ...node]));
    expect(said.backend).toBe('tensorflow');
    expect(said.accuracy).toBeGreaterThan(0.85);
  });

  test('passes the unit tests of graphs and of all model families', async () => {
    // The image's packages are found first, and Vitest in the folder above them.
    const mounts = {
      src: '/app/src',
      test: '/app/test',
      bench: '/app/bench',
      'vitest.config.ts': '/app/vitest.config.ts',
      node_modules: '/node_modules',
    };
    const volumes = Object.entries(mounts).flatMap(([from, to]) => ['--volume', `${resolve(from)}:${to}:ro`]);
    const env = ['--env', 'MURMURATION_TEST_BACKEND=tensorflow', '--env', 'NO_COLOR=1'];
    const vitest = ['/node_modules/vitest/vitest.mjs', 'run', '--configLoader=native', '--no-cache', '--project=unit*'];
    const tests = [
      '--reporter=verbose',
      '-t',
      'on tensorflow',
      'unit/ml/graph/',
      'pretrained/encoder',
      'pretrained/decoders',
      'pretrained/lora',
    ];
    const container = ['--rm', '--user', '0', '--network', 'none', ...volumes, ...env, '--entrypoint', 'node'];
    const said = await command('docker', ['run', ...container, await built(), ...vitest, ...tests]);
    for (const family of ['bert', 'distilbert', 'roberta', 'vit', 'dinov2', 'gpt2', 'llama', 'qwen2'])
      expect(said).toMatch(new RegExp(`✓.* > .*\\b${family}\\b`));
  });
});
