import { expect, test } from 'vitest';
import { Network, normal, type Row } from '../../../../../../bench/common-rounds/network.ts';
import { simulate } from '../../../../../../bench/common-rounds/run.ts';
import { seeded } from '../../../../../../src/lib/base/index.ts';

const CENTRE = [0.9, -0.7, 0.5, 0.4, 0, 0.3];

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
  const rules = {
    ...{ steps: 1, everyAge: 10, rounds: 150, comparesOften: true, keepsBest: false, patience: 1000 },
    ...{ minDelta: undefined, stopsEarly: false, shortens: true, maxShare: 0.5, distrusted: 1 },
  };
  const { state, best } = await simulate({ seed: 4, network, sites, rules });
  expect(state.members.map(({ rounds }) => rounds)).toEqual([150, 150, 150, 2]);
  expect(network.score(best, rows(3000, 0.39)).loss).toBeLessThan(0.23);
});
