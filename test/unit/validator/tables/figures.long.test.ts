/** The Model that `murmur train` writes, trained by a validator: its figures, and those on rows that it never got. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { Model, specOf } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { homeWith, train } from '../../cli/train/files.ts';
import { fileOf, hourly, type Row } from '../../ml/learning/columns/tables.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { evaluationBy, hatchWith, modelUrl, SOURCE } from './fleet.ts';

/** Validators have chosen the best of the weights up to this step. */
const STEPS = 800;

/** Trains on `rows`, whose last column is the label. @returns the reported figures, and the metrics for `later` */
async function trained(rows: readonly Row[], later: readonly Row[], ...flags: string[]) {
  const label = Object.keys(rows[0]!).at(-1)!;
  const home = await homeWith({ 'rows.csv': fileOf(rows) });
  const spec = specOf(Model.parse(parse((await train(home, 'rows.csv', '--label', label, ...flags, '--dry-run')).out)));
  const model = digits({
    ...spec,
    data: { ...spec.data, source: SOURCE },
    learning: { waitMilliseconds: 20, localSteps: 50 },
    versions: { everyAge: 200, minimumVoters: 1 },
    serving: { version: 'best' },
  });
  await using flock = await Flock.make();
  const bird = await hatchWith(flock, 'a', rows);
  await flock.charter([bird.member], [model], [{ model: model.uid, index: 0, of: 1, holders: [bird.member.peerId] }]);
  await flock.start(bird);
  const reported = await eventually('the training', 120, async () => {
    const { certified } = (await flock.status('a')).models[0] ?? {};
    return certified?.age >= STEPS ? evaluationBy(flock, 'a') : undefined;
  });

  const unused = [label, ...(spec.data?.ignore ?? [])];
  const instances = later.map((row) =>
    Object.fromEntries(Object.entries(row).filter(([name]) => !unused.includes(name))),
  );
  const answer = await fetch(`${modelUrl(flock, 'a')}:predict`, {
    method: 'POST',
    body: JSON.stringify({ instances }),
  });
  expect(answer.status, await answer.clone().text()).toBe(200);
  const { predictions } = (await answer.json()) as { predictions: (number | number[])[] };
  const answers = predictions.map((one) => [one].flat());
  const labels = later.map((row) => row[label]!);
  const classes = reported.confusion?.classes ?? [];
  const meanOf = (value: (label: number, row: number) => number): number =>
    labels.reduce<number>((sum, one, row) => sum + value(Number(one), row), 0) / labels.length;
  const mean = meanOf((one) => one);
  const squaredError = meanOf((one, row) => (answers[row]![0]! - one) ** 2);
  const classOf = (shares: number[]) => classes[shares.indexOf(Math.max(...shares))];
  return {
    reported,
    accuracy: meanOf((_, row) => Number(classOf(answers[row]!) === labels[row])),
    rmse: Math.sqrt(squaredError),
    r2: 1 - squaredError / meanOf((one) => (one - mean) ** 2),
  };
}

/** Each machine has its own wear, and can be recognized by its year and power. These say nothing about other machines. */
function machines(seed: number, length: number): readonly Row[] {
  const random = seeded(seed);
  return Array.from({ length }, (_, i) => {
    const machine = {
      machine: `M${seed}-${i}`,
      built: 1990 + Math.floor(35 * random()),
      power: Math.floor(200 * random()),
    };
    const wear = 100 * random();
    return Array.from({ length: 12 }, () => ({
      ...machine,
      temperature: 50 + Math.floor(20 * random()),
      wear: (wear + 10 * random()).toFixed(1),
    }));
  }).flat();
}

it('with --group, R² is as poor as on other machines, and not that of known ones', async () => {
  const [known, others] = [machines(1, 40), machines(2, 40)];
  const byGroup = await trained(known, others, '--group', 'machine');
  expect(byGroup.reported.metrics.r2).toBeLessThan(0.3);
  expect(byGroup.r2).toBeLessThan(0.3);
  expect((await trained(known, known, '--no-find-groups', '--keep', 'machine')).reported.metrics.r2).toBeGreaterThan(
    0.8,
  );
});

it('with --time, RMSE is of the size of that on the next days, and not that between known days', async () => {
  const random = seeded(1);
  let price = 100;
  const days = Array.from({ length: 700 }, (_, i) => {
    price += 0.3 + 4 * (random() - 0.5);
    const day = new Date(Date.UTC(2022, 0, 1 + i)).toISOString().slice(0, 10);
    return { day, volume: Math.floor(1000 * random()), price: price.toFixed(2) };
  });
  const [past, next] = [days.slice(0, 600), days.slice(600)];
  const { reported, rmse } = await trained(past, next, '--time', 'day');
  expect(reported.metrics.rmse).toBeGreaterThan(rmse / 3);
  expect(reported.metrics.rmse).toBeLessThan(rmse * 3);
  expect((await trained(past, next, '--no-find-groups')).reported.metrics.rmse).toBeLessThan(rmse / 5);
});

it('an empty cell decides whether a loan is repaid, in 95 of 100 rows', async () => {
  const random = seeded(1);
  const loans = Array.from({ length: 1600 }, () => {
    const collateral = ['', 'car', 'car', 'house'][Math.floor(4 * random())]!;
    const repaid = (collateral === '') === random() < 0.95 ? 'no' : 'yes';
    return { months: Math.floor(48 * random()), income: Math.floor(5000 * random()), collateral, repaid };
  });
  const { reported, accuracy } = await trained(loans.slice(0, 600), loans.slice(600));
  expect(reported.metrics.accuracy).toBeGreaterThan(0.88);
  expect(accuracy).toBeGreaterThan(0.92);
});

it('hour and weekday give the orders of the next week', async () => {
  const { reported, r2 } = await trained(hourly(0, 1008), hourly(1008, 168));
  expect(reported.metrics.r2).toBeGreaterThan(0.9);
  expect(r2).toBeGreaterThan(0.9);
});

it('400 codes with about 25 rows each decide the label, in 9 of 10 rows', async () => {
  const random = seeded(1);
  const products = Array.from({ length: 11_000 }, () => {
    const code = Math.floor(400 * random());
    const label = code % 8 < 3 === random() < 0.9 ? 'y' : 'n';
    return { sku: `P${code}`, qty: 1 + Math.floor(9 * random()), label };
  });
  const { reported, accuracy } = await trained(products.slice(0, 10_000), products.slice(10_000));
  // The most frequent class has 0.6.
  expect(reported.metrics.accuracy).toBeGreaterThan(0.8);
  expect(accuracy).toBeGreaterThan(0.8);
});
