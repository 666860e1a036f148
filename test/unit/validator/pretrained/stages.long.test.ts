import { rm } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { layoutOfFiles, wantedChunks } from '../../../../src/ml/downloads/index.ts';
import { cidOf, decodeManifest } from '../../../../src/network/chunks/index.ts';
import { patient } from '../../../time-limits.ts';
import { scratchFolder } from '../../ml/graph/executors.ts';
import { deepLlama } from '../../ml/pipeline/deep-model.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { eventually, Flock } from '../flock.ts';
import { baseOf, pinOf } from './stage.ts';

const scratch = scratchFolder();
const STAGES = [0, 2, 4].map((from) => ({ from, to: from + 2 }));

test('validators keep only their stages, also when these move and when a volume is lost', async () => {
  const files = await deepLlama(scratch);
  await using hub = await MockHub.start({ 'test/llama': files });
  await using flock = await Flock.make();
  const birds = await Promise.all(STAGES.map((_, at) => flock.hatch(`flock-${at}`)));
  const members = birds.map(({ member }) => member);
  const architecture = { pretrained: { hub: 'test/llama', endpoint: hub.url } };
  const spec = ModelSpec.parse({ task: 'generation', architecture, pipeline: { stages: 3 } });
  const model = { uid: 'llama', name: 'llama', generation: 1, probeSeed: 1, spec };
  await flock.charter(members, [model]);
  await Promise.all(birds.map((bird) => flock.start(bird)));
  const pin = await pinOf(flock, 'flock-0');
  await flock.charter(members, [{ ...model, pin }]);
  const base = await baseOf(flock, 'flock-0');
  const layout = await layoutOfFiles(files, pin);
  const first = () => flock.birds.get('flock-0')!.running;

  /** Gives each validator the stage that is `shift` after its number, and waits until it has nothing else. */
  const answerWith = async (shift: number): Promise<string> => {
    const placements = members.map(({ peerId }, at) => {
      const index = (at + shift) % 3;
      return { model: model.uid, index, of: 3, layers: STAGES[index]!, holders: [peerId] };
    });
    await flock.charter(members, [{ ...model, pin, base }], placements);
    for (const [at, { layers }] of placements.entries()) {
      const expected = { held: [{ have: wantedChunks(layout, [layers]).length }], models: [{ stages: [layers] }] };
      await expect.poll(() => flock.status(`flock-${at}`), { timeout: patient(90_000) }).toMatchObject(expected);
    }
    const body = JSON.stringify({ model: model.name, prompt: 'the owl and the', temperature: 0, max_tokens: 8 });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    return eventually('an answer', 60, async () => {
      const answer = await (await fetch(`${first().url}/v1/completions`, request)).json();
      return (answer as { choices?: { text: string }[] }).choices?.[0]?.text;
    });
  };
  const text = await answerWith(0);
  expect(await answerWith(1)).toBe(text);
  const weightBytes = pin.files.find((file) => file.path === 'model.safetensors')!.bytes;
  expect(hub.weightBytes).toBe(weightBytes);

  // A client may reach only one gateway.
  const block = async (cid: unknown) => (await fetch(`${first().blocksUrl}/ipfs/${cid}?format=raw`)).bytes();
  const elsewhere = decodeManifest(await block(base.cid)).chunks[base.layerStarts[0]!];
  expect(String(cidOf(await block(elsewhere)))).toBe(String(elsewhere));

  await flock.stop('flock-0');
  await rm(path.join(birds[0]!.folder, 'state'), { recursive: true });
  await flock.start(birds[0]!);
  expect(await answerWith(1)).toBe(text);
  expect(hub.weightBytes).toBeLessThan(1.4 * weightBytes);
});
