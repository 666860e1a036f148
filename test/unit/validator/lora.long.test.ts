import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { jsonLines, loraSpec, modelFolder, TEXTS } from '../ml/learning/lora/engines.ts';
import { digits, eventually, Flock } from './flock.ts';

test('validators exchange the adapter of a language model, and certify a version with the defaults of LoRA', async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1'].map((name) => flock.hatch(name)));
  for (const { folder } of birds) {
    await cp(modelFolder('llama'), path.join(folder, 'mounts/claim/models'), { recursive: true });
    await mkdir(path.join(folder, 'mounts/claim/data'));
    await writeFile(path.join(folder, 'mounts/claim/data/rows.jsonl'), jsonLines(TEXTS));
  }
  const members = birds.map(({ member }) => member);
  const model = { ...digits(), spec: loraSpec({ learning: { waitMilliseconds: 50 }, versions: { minimumVoters: 2 } }) };
  const holders = members.map(({ peerId }) => peerId);
  await flock.charter(members, [model], [{ model: model.uid, index: 0, of: 1, holders }]);
  await Promise.all(birds.map((bird) => flock.start(bird)));

  const status = await eventually('a certified and measured adapter', 120, async () => {
    const [seen] = (await flock.status('flock-0')).models;
    const isDone = seen?.best !== undefined && seen.metrics !== undefined && typeof seen.divergence === 'number';
    return isDone ? seen : undefined;
  });
  expect(status.backend).toBe('onnxruntime');
  expect(status.certified.age % 100).toBe(0);
  expect(status.metrics.perplexity).toBeCloseTo(Math.exp(status.metrics.loss));
});
