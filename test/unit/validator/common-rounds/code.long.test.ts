/** One Model with code in a fleet. Each test continues from the one before. */
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { runPod, type Script, TOKEN, vector } from '../code/scripted-pod.ts';
import { digits } from '../flock.ts';
import { Fleet } from './fleet.ts';
import { type Bird, loseVolume, type Shown, until, untilFinal } from './members.ts';

const modelWith = (code: object) => ({
  ...digits({
    data: { partition: 'own' },
    code: { runtime: 'local', ...code },
    learning: { commonRounds: {}, waitMilliseconds: 10 },
    versions: { everyAge: 5, minimumVoters: 1 },
    serving: { version: 'best' },
  }),
  code: { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') },
});

let fleet: Fleet;
let last: Shown;
const pods: ReturnType<typeof runPod>[] = [];
/** The numbers of the rounds that any pod has trained in the present test. */
const rounds: number[] = [];

let change = 1;

/** Each round adds 1 to the only weight, so the loss tells how many rounds are in a version. */
const counts: Script = (task, [weights]) => {
  if (task.do === 'start') return { tensors: vector(0) };
  if (task.do === 'evaluate') return { result: { loss: 100 - weights!.data[0]! } };
  rounds.push(task.round!);
  return { tensors: vector(weights!.data[0]! + change), result: { rows: 10 } };
};

const startPod = ({ member }: Bird) =>
  pods.push(runPod(`http://127.0.0.1:${codeAddress(member.addresses[0]!).port}`, counts));

async function ended(above: number = last?.certified.age) {
  [last] = await untilFinal([fleet], above);
  await until('the pods to be free', [fleet], ({ hasEnded }) => hasEnded);
  return { trained: rounds.splice(0), weight: Math.round(100 - last.best.metrics.loss) };
}

beforeAll(async () => {
  fleet = await Fleet.of(2, modelWith({ rounds: 3 }));
  fleet.birds.forEach(startPod);
});

afterAll(async () => {
  await Promise.all(pods.map((pod) => pod.kill()));
  await fleet[Symbol.asyncDispose]();
});

test('each pod trains each round once', async () => {
  expect(await ended()).toEqual({ trained: [1, 1, 2, 2, 3, 3], weight: 3 });
});

test('more rounds continue the run, also below the number of its last version', async () => {
  await fleet.edit(modelWith({ rounds: 4 }));
  expect(await ended()).toEqual({ trained: [4, 4], weight: 4 });
});

test('a validator that is added after the end trains nothing', async () => {
  await fleet.grow(1);
  startPod(fleet.birds[2]!);
  expect(await ended(0)).toEqual({ trained: [], weight: 4 });
});

test('more rounds are trained in full if only the versions tell where the run was', async () => {
  await fleet.shrink();
  await fleet.stop();
  await Promise.all(fleet.birds.map((bird) => loseVolume(bird, 'models')));
  await fleet.charter({ ...modelWith({ rounds: 6 }), generation: 10 });
  await fleet.start();
  expect(await ended()).toEqual({ trained: [5, 5, 6, 6], weight: 6 });
});

test('other code goes on from the weights, and counts its rounds anew', async () => {
  await fleet.edit(modelWith({ rounds: 2, config: { rate: '2' } }));
  expect(await ended()).toEqual({ trained: [1, 1, 2, 2], weight: 8 });
});

test('the weights with which a run begins stay the best if its rounds only do harm', async () => {
  change = -1;
  await fleet.edit(modelWith({ rounds: 2, config: { rate: '-1' } }));
  expect(await ended()).toEqual({ trained: [1, 1, 2, 2], weight: 8 });
  change = 1;
});

test('the run begins again when all volumes are lost', async () => {
  await fleet.stop();
  await Promise.all(fleet.birds.map((bird) => loseVolume(bird)));
  await fleet.charter({ isLost: true });
  await fleet.start();
  expect(await ended()).toEqual({ trained: [1, 1, 2, 2], weight: 2 });
});
