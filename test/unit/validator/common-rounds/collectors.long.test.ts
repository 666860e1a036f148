/** Weights that are large enough for collectors, on real connections. */

import { createHash } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { samplesOf, sum } from '../../../../bench/operator/parse-metrics.ts';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { agreedSpecOf } from '../../../../src/network/joint/index.ts';
import { codeAddress } from '../../../../src/validator/code/server.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';
import { runPod, type Script, TOKEN } from '../code/scripted-pod.ts';
import { digits } from '../flock.ts';
import { Consortium } from '../joint/consortium.ts';
import { Fleet } from './fleet.ts';
import { untilFinal, type Validators } from './members.ts';

/** Three stripes, whose slices cannot be equal. With 8 bits, it is still large enough. */
const SIZE = 2_100_003;
const ROUNDS = 3;
const code = { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') };
const learning = { commonRounds: {}, waitMilliseconds: 10, clip: 'none' };

const tensorsOf = (data: Float32Array) => [{ name: 'w', shape: [SIZE], data }];
/** Whole numbers would travel as bfloat16. */
const changeOf = (site: number, at: number): number => 0.999 * (((at * (site + 1)) % 11) - 5);
const rowsOf = (site: number): number => 10 + site;

/** Trains to the end. @returns how far the result is from FedAvg, and the bytes that each site has sent in a round, in sizes of the weights */
async function train(all: readonly Validators[]) {
  const sites = all.flatMap(({ flock, birds }) => birds.map((bird) => ({ flock, bird })));
  let last: Float32Array = new Float32Array();
  for (const [site, { bird }] of sites.entries()) {
    const script: Script = (task, [weights]) => {
      if (task.do === 'start') return { tensors: tensorsOf(new Float32Array(SIZE)) };
      if (task.do === 'evaluate' && task.round === ROUNDS) last = weights!.data.slice();
      if (task.do === 'evaluate') return { result: { loss: 100 + weights!.data[0]! } };
      const trained = weights!.data.map((weight, at) => weight + changeOf(site, at));
      return { tensors: tensorsOf(trained), result: { rows: rowsOf(site) } };
    };
    const pod = runPod(`http://127.0.0.1:${codeAddress(bird.member.addresses[0]!).port}`, script);
    onTestFinished(async () => void (await pod.kill()));
  }
  await untilFinal(all);
  const rows = sites.reduce((total, _, site) => total + rowsOf(site), 0);
  const wanted = (at: number) =>
    (ROUNDS * sites.reduce((to, _, site) => to + rowsOf(site) * changeOf(site, at), 0)) / rows;
  expect(last).toHaveLength(SIZE);
  const texts = await Promise.all(
    sites.map(async ({ flock, bird }) => (await fetch(`${flock.birds.get(bird.name)?.running.url}/metrics`)).text()),
  );
  const bytes = texts.flatMap((text) => samplesOf(text, 'murmuration_exchange_bytes_total'));
  return {
    error: last.reduce((worst, weight, at) => Math.max(worst, Math.abs(weight - wanted(at))), 0),
    sent: sum(bytes.filter(({ labels }) => labels.direction === 'out')) / (sites.length * ROUNDS * 4 * SIZE),
  };
}

test('four validators get the result of FedAvg, and each sends its weights one and a half times', async () => {
  const spec = { data: { partition: 'own' }, code: { runtime: 'local', rounds: ROUNDS }, serving: { version: 'best' } };
  await using fleet = await Fleet.of(4, { ...digits({ ...spec, learning }), code });
  const { error, sent } = await train([fleet]);
  expect(error).toBeLessThan(1e-5);
  expect(sent).toBeCloseTo(1.5, 1);
});

test.each([
  [8, 1.5 * (8.25 / 32), 0.14],
  // That is too little for collectors.
  [4, 3 * (4.25 / 32), 0.4],
])('with %i bits, they send %f times their weights', async (bits, share, limit) => {
  const spec = { data: { partition: 'own' }, code: { runtime: 'local', rounds: ROUNDS }, serving: { version: 'best' } };
  const compression = { bits, explicit: ['bits'] };
  await using fleet = await Fleet.of(4, { ...digits({ ...spec, learning: { ...learning, compression } }), code });
  const { error, sent } = await train([fleet]);
  expect(error).toBeLessThan(limit);
  expect(sent).toBeCloseTo(share, 1.5);
});

test.each([
  ['so do three owners, of which one only dials out', learning, 'exposed', ROUNDS],
  // Their first weights are summed too.
  ['so do three owners with masks, of which two only dial out', { ...learning, secureSum: true }, 'dials', ROUNDS + 1],
] as const)('%s', async (_, learning, second, sums) => {
  const agreed = agreedSpecOf({ code: { rounds: ROUNDS, tensors: { shapes: { w: [SIZE] } } }, learning });
  const local = { code: { runtime: 'local' }, serving: { version: 'best' } };
  const spec = TrainingSpec.parse(withLocalFields(agreed.spec, local));
  await using consortium = new Consortium({ ...digits(), spec, code });
  const owners = [
    await consortium.owner('a', 'exposed', ['']),
    await consortium.owner('b', second, ['']),
    await consortium.owner('c', 'dials', ['']),
  ];
  await consortium.agree(owners);
  await Promise.all(owners.map((owner) => consortium.start(owner)));
  const { error, sent } = await train(owners);
  expect(error).toBeLessThan(1e-5);
  expect(sent).toBeCloseTo((4 / 3) * (sums / ROUNDS), 1);
});
