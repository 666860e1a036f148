/** Code that trains in bfloat16, on real validators. */
import { createHash } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { decodeManifest } from '../../../../src/network/chunks/index.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { runPod, type Script, TOKEN } from '../code/scripted-pod.ts';
import { digits } from '../flock.ts';
import { Fleet } from './fleet.ts';
import { loseVolume, shownBy, untilFinal } from './members.ts';

/** Large enough for collectors. It is odd, so the next tensor begins within a word. */
const SIZE = 600_001;
const ROUNDS = 2;
const code = { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') };
const learning = { commonRounds: {}, waitMilliseconds: 10, clip: 'none' };
const spec = { data: { partition: 'own' }, code: { runtime: 'local', rounds: ROUNDS }, serving: { version: 'best' } };

/** Each site adds its step to all weights, which begin at 128. From there to 256, bfloat16 has the whole numbers. */
function runPods(fleet: Fleet, dtypes: readonly string[]): Map<string, number[]> {
  const evaluated = new Map<string, number[]>();
  for (const [site, { name, member }] of fleet.birds.entries()) {
    const tensorsOf = (half: number, single: number) => [
      { name: 'half', shape: [SIZE], dtype: dtypes[site]!, data: new Float32Array(SIZE).fill(half) },
      { name: 'single', shape: [1], data: Float32Array.of(single) },
    ];
    const script: Script = (task, weights) => {
      if (task.do === 'start') return { tensors: tensorsOf(128, 128) };
      const [half, single] = weights.map(({ data }) => data.at(-1)!) as [number, number];
      const step = [1, 2, 2, 2][site]!;
      if (task.do === 'train')
        return {
          tensors: tensorsOf((dtypes[site] === 'bfloat16' ? Math.round(half) : half) + step, single + step),
          result: { rows: 10 },
        };
      if (task.round === ROUNDS) evaluated.set(name, [half, single]);
      return { result: { loss: 1000 - single } };
    };
    const pod = runPod(`http://127.0.0.1:${codeAddress(member.addresses[0]!).port}`, script);
    onTestFinished(async () => void (await pod.kill()));
  }
  return evaluated;
}

async function certifiedTypes(fleet: Fleet): Promise<string[]> {
  const [{ certified }] = await shownBy([fleet]);
  const answer = await fetch(
    `${fleet.flock.birds.get(fleet.birds[0]!.name)!.running.blocksUrl}/ipfs/${certified.cid}?format=raw`,
  );
  return decodeManifest(await answer.bytes()).tensors.map(({ dtype }) => dtype);
}

test('tensors in bfloat16 are rounded and certified in that type, and validators go on from such a version', async () => {
  await using fleet = await Fleet.of(4, { ...digits({ ...spec, learning }), code });
  const evaluated = runPods(fleet, Array(4).fill('bfloat16'));
  await untilFinal([fleet]);
  expect([...evaluated.values()]).toEqual(Array(4).fill([132, 131.5]));
  expect(await certifiedTypes(fleet)).toEqual(['bfloat16', 'float32']);

  await fleet.stop();
  for (const bird of fleet.birds) await loseVolume(bird, 'models');
  evaluated.clear();
  await fleet.start();
  await untilFinal([fleet]);
  expect([...evaluated.values()]).toEqual(Array(4).fill([132, 131.5]));
});

test('one member in float32 keeps the mean exact', async () => {
  await using fleet = await Fleet.of(2, { ...digits({ ...spec, learning, versions: { minimumVoters: 2 } }), code });
  const evaluated = runPods(fleet, ['bfloat16', 'float32']);
  await untilFinal([fleet]);
  expect([...evaluated.values()]).toEqual(Array(2).fill([(131 + 131.5) / 2, 131]));
  expect(await certifiedTypes(fleet)).toEqual(['float32', 'float32']);
});
