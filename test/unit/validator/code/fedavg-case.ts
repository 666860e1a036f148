/** Runs a case that is drawn from a seed on real validators with common rounds, and compares each round with fedavg.py. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { expect } from 'vitest';
import { Network } from '../../../../bench/common-rounds/network.ts';
import {
  BATCH_ROWS,
  batchesOf,
  below,
  CLASSES,
  drawSites,
  FEATURES,
  LABELS,
  times,
} from '../../../../bench/common-rounds/sites.ts';
import type { CommonRoundsStatus } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { numpyPython } from '../../../code/python.ts';
import { digits, eventually } from '../flock.ts';
import { fleetOf } from './scripted-fleet.ts';
import { type Script, TOKEN, vector } from './scripted-pod.ts';

const ROUNDS = 8;
const FAULTS = ['pod', 'validator', 'absence'] as const;
const network = new Network([FEATURES, CLASSES]);

function caseOf(seed: number) {
  const random = seeded(seed);
  const count = 2 + (seed % 7);
  const differences = { rows: random() < 0.75, scales: random() < 0.5, rates: random() < 0.5 };
  const sites = drawSites(count, { ...differences, labels: LABELS[seed % LABELS.length]! }, random);
  // Fewer than four have no quorum without one of them.
  const kind = FAULTS[seed % (count < 4 ? 2 : 3)]!;
  const from = 2 + below(4, random);
  const fault = { kind, site: below(count, random), from, back: from + (kind === 'absence' ? 2 : 0) };
  const isAway = (site: number, round: number) => site === fault.site && round >= from && round < fault.back;
  return { sites, fault, rounds: times(ROUNDS, (at) => [...sites.keys()].filter((site) => !isAway(site, at + 1))) };
}
type Case = ReturnType<typeof caseOf>;

const modelOf = (learning: object) => ({
  ...digits({
    data: { partition: 'own' },
    // Some tasks last until a validator has restarted, however long that takes.
    code: { runtime: 'local', rounds: ROUNDS, timeoutSeconds: 3600 },
    learning: { waitMilliseconds: 50, commonRounds: {}, ...learning },
    versions: { everyAge: 4, minimumVoters: 1 },
    serving: { version: 'best' },
  }),
  code: { tokenDigest: createHash('sha256').update(TOKEN).digest('hex') },
});

/** @returns for each site the weights from which it has trained each round, all that it has evaluated, and its last status */
async function run(drawn: Case, learning: object) {
  const { sites, fault } = drawn;
  await using fleet = await fleetOf(sites.length);
  const seen = sites.map(() => ({ starts: new Map<number, Float32Array>(), evaluated: [] as Float32Array[] }));
  const untilFaultyTrains = (round: number) =>
    eventually(`round ${round}`, 90, async () => seen[fault.site]!.starts.get(round));
  const scriptOf =
    (at: number, diesIn?: number): Script =>
    async ({ do: task, round = 0 }, [tensor]) => {
      if (task === 'start') return { tensors: vector(...new Float32Array(network.size)) };
      const [site, weights] = [sites[at]!, Float32Array.from(tensor!.data)];
      if (task === 'evaluate') {
        seen[at]!.evaluated.push(weights);
        return { result: { loss: network.score(weights, site.validation).loss } };
      }
      seen[at]!.starts.set(round, weights);
      if (round === diesIn) void pods[at]!.kill();
      // The others are slow in this round, so that it is known in which one the absent site counts again.
      if (round === fault.back) await untilFaultyTrains(round);
      const trained = network.train(weights, batchesOf(site, round - 1), site.rate);
      return { tensors: vector(...trained), result: { rows: site.rows.length } };
    };
  await fleet.apply(modelOf(learning));
  let skippedMs = 0;
  const world = { monotonic: () => performance.now() + skippedMs };
  await Promise.all(fleet.birds.map((bird) => fleet.flock.start(bird, world)));
  await fleet.until('all to wait for their pods', ({ problem }) => problem?.reason === 'WaitingForCode');
  const pods = sites.map((_, at) => fleet.startPod(at, scriptOf(at, at === fault.site ? fault.from : undefined)));

  await untilFaultyTrains(fault.from);
  if (fault.kind !== 'pod') {
    await fleet.flock.stop(fleet.birds[fault.site]!.name);
    // An absent member is awaited for two minutes. The clock skips them in steps, between which the others give signs of life.
    await eventually(`round ${fault.back}`, 90, async () => {
      skippedMs += 1000;
      return seen.find(({ starts }) => starts.has(fault.back));
    });
    await fleet.flock.start(fleet.birds[fault.site]!);
  }
  fleet.startPod(fault.site, scriptOf(fault.site));
  const states = await fleet.until('the final result', ({ commonRounds }) => commonRounds?.final === true);
  return seen.map((one, at) => ({ ...one, state: states[at] }));
}

async function referenceOf({ sites, rounds }: Case): Promise<number[][]> {
  const input = JSON.stringify({ sites, rounds, classes: CLASSES, features: FEATURES, batch: BATCH_ROWS });
  return JSON.parse(String(execFileSync(await numpyPython(), [join(import.meta.dirname, 'fedavg.py')], { input })));
}

const errorOf = (found: Float32Array, wanted: readonly number[]): number =>
  Math.hypot(...wanted.map((one, at) => one - found[at]!)) / Math.hypot(...wanted);

/** If the status says that a change was shortened, the case is run again without shortening. */
export async function expectFedAvg(seed: number, learning: { readonly clip?: 'none' } = {}): Promise<void> {
  const drawn = caseOf(seed);
  const reference = await referenceOf(drawn);
  const sites = await run(drawn, learning);
  const { members }: CommonRoundsStatus = sites[0]!.state.commonRounds;
  expect(new Set(sites.map(({ state }) => state.certified.cid)).size).toBe(1);
  expect(
    members.map(({ rounds }) => rounds),
    'the rounds in which each site has counted',
  ).toEqual(
    drawn.sites.map(({ rows }, at) => drawn.rounds.filter((present) => rows.length > 0 && present.includes(at)).length),
  );
  if (learning.clip === undefined && members.some(({ shortened }) => shortened))
    return expectFedAvg(seed, { clip: 'none' });
  for (const { starts, evaluated } of sites) {
    for (const [round, weights] of starts)
      if (round > 1) expect(errorOf(weights, reference[round - 2]!), `before round ${round}`).toBeLessThan(1e-6);
    expect(Math.min(...evaluated.map((one) => errorOf(one, reference.at(-1)!))), 'at the end').toBeLessThan(1e-6);
  }
}
