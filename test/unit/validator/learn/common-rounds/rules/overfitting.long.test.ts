import { expect, test } from 'vitest';
import { Network, normal, type Row } from '../../../../../../bench/common-rounds/network.ts';
import { simulate } from '../../../../../../bench/common-rounds/run.ts';
import { seeded } from '../../../../../../src/lib/base/index.ts';

const CENTRE = [0.9, -0.7, 0.5, 0.4, 0, 0.3];
const RULES = {
  ...{ steps: 1, everyAge: 10, rounds: 150, comparesOften: true, keepsBest: false, patience: 1000 },
  ...{ minDelta: undefined, stopsEarly: false, shortens: true, maxShare: 0.5, distrusted: 1 },
};

test('reversed labels do not win their share back once the model overfits, and no honest owner loses its own', async () => {
  const random = seeded(4);
  const rows = (length: number, ill: number, isReversed = false): Row[] =>
    Array.from({ length }, () => {
      const y = Number(random() < ill);
      return { x: CENTRE.map((one) => normal(random) + (2 * y - 1) * one), y: isReversed ? 1 - y : y };
    });
  const site = (size: number, ill: number, isReversed = false) => ({
    ...{ rows: rows(size * 0.8, ill, isReversed), validation: rows(size / 10, ill, isReversed) },
    ...{ test: [], rate: 0.2, steps: 60 },
  });
  const sites = [site(1000, 0.3), site(300, 0.75), site(150, 0.15), site(750, 0.5, true)];
  const network = new Network([6, 48, 2]);
  const { state, best } = await simulate({ seed: 4, network, sites, rules: RULES });
  expect(state.members.map(({ rounds }) => rounds)).toEqual([150, 150, 150, 1]);
  expect(network.score(best, rows(3000, 0.39)).loss).toBeLessThan(0.23);
});

test('with noisy labels, a large reversed owner loses its share at once, although the smallest judge sees nothing', async () => {
  const counted: number[] = [];
  for (let seed = 1; seed <= 10; seed++) {
    const random = seeded(seed);
    const rows = (length: number, ill: number, isReversed: boolean): Row[] =>
      Array.from({ length }, () => {
        const y = Number(random() < ill);
        return { x: CENTRE.map((one) => normal(random) + (y - 0.5) * one), y: isReversed ? 1 - y : y };
      });
    const site = (size: number, ill: number, isReversed = false) => ({
      ...{ rows: rows(size * 0.8, ill, isReversed), validation: rows(size / 10, ill, isReversed) },
      ...{ test: [], rate: 0.05, steps: 60 },
    });
    const sites = [site(2000, 0.3), site(600, 0.65), site(150, 0.15), site(1500, 0.5, true)];
    const { state } = await simulate({
      seed,
      network: new Network([6, 32, 2]),
      sites,
      rules: { ...RULES, rounds: 40 },
    });
    expect(state.members.slice(0, 3).map(({ lowered }) => lowered)).toEqual([undefined, undefined, undefined]);
    counted.push(state.members[3]!.rounds);
  }
  expect(counted.filter((rounds) => rounds > 10).length, counted.join()).toBeLessThanOrEqual(1);
});

test('three small honest sites rarely lose a share in a long run', async () => {
  const centre = [...CENTRE, ...Array<number>(14).fill(0)];
  const penalised: number[] = [];
  for (let seed = 1; seed <= 12; seed++) {
    const random = seeded(seed);
    const rows = (length: number): Row[] =>
      Array.from({ length }, () => {
        const y = Number(random() < 0.4);
        return { x: centre.map((one) => normal(random) + (2 * y - 1) * one * 0.7), y };
      });
    const sites = [0, 1, 2].map(() => ({ rows: rows(90), validation: rows(20), test: [], rate: 0.3, steps: 20 }));
    const { state } = await simulate({
      seed,
      network: new Network([20, 16, 2]),
      sites,
      rules: { ...RULES, rounds: 120 },
    });
    if (state.members.some(({ lowered }) => lowered)) penalised.push(seed);
  }
  expect(penalised.length).toBeLessThanOrEqual(1);
});
