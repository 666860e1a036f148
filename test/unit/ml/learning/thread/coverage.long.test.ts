/** Simulates many test sets, and counts how often an interval has the value of the metric on very many further rows. */
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import type { SplitBy } from '../../../../../src/ml/data/dataset.ts';
import { totalOf } from '../../../../../src/ml/learning/task/bootstrap.ts';
import { metricsOf } from '../../../../../src/ml/learning/task/row-metrics.ts';
import type { ScoredRows } from '../../../../../src/ml/learning/task/scored-rows.ts';
import { scoresOf } from '../../../../../src/ml/learning/task/scores.ts';
import { resamplingOf } from '../../../../../src/ml/learning/thread/features/analysis/resampling.ts';

const RUNS = 200;
const GROUP_ROWS = 12;

/** A model predicts `signal`, and the label is `signal + error`. */
type Draw = (normal: () => number, rows: number) => readonly { signal: number; error: number }[];

const independent: Draw = (normal, length) => Array.from({ length }, () => ({ signal: 2 * normal(), error: normal() }));

const skewed: Draw = (normal, length) =>
  Array.from({ length }, () => {
    const signal = Math.exp(0.5 * normal());
    return { signal, error: signal * Math.expm1(0.3 * normal()) };
  });

const rare: Draw = (normal, length) => Array.from({ length }, () => ({ signal: 2 * normal() - 3.5, error: normal() }));

const grouped: Draw = (normal, rows) =>
  independent(normal, Math.floor(rows / GROUP_ROWS)).flatMap(({ signal, error }) =>
    Array.from({ length: GROUP_ROWS }, () => ({ signal: signal + normal(), error: error + 0.4 * normal() })),
  );

/** Each error keeps nine tenths of the one before. */
const inTime: Draw = (normal, length) => {
  let error = normal();
  return Array.from({ length }, () => {
    error = 0.9 * error + 0.436 * normal();
    return { signal: 2 * normal(), error };
  });
};

function scored(rows: ReturnType<Draw>, task: ScoredRows['task']): ScoredRows {
  const [signals, labels] = [rows.map(({ signal }) => signal), rows.map(({ signal, error }) => signal + error)];
  if (task === 'regression') return { task, predicted: signals, actual: labels };
  return {
    task,
    classes: ['no', 'yes'],
    actual: labels.map((label) => Number(label > 0)),
    predicted: signals.map((signal) => Number(signal > 0)),
    logOdds: signals,
    likelihoods: signals.map((signal, row) => 1 / (1 + Math.exp(labels[row]! > 0 ? -signal : signal))),
  };
}

/** For each metric, the share of the runs in which its interval has the true value. */
function coverageOf(draw: Draw, task: ScoredRows['task'], rows: number, kind?: SplitBy['kind']) {
  const random = seeded(1);
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const population = metricsOf(scored(draw(normal, 200_000), task));
  const total = totalOf(population);
  const test = Int32Array.from({ length: rows }, (_, row) => row);
  const values = Float64Array.from(test, (row) => (kind === 'group' ? Math.floor(row / GROUP_ROWS) : row));
  const { groups } = resamplingOf({ splitBy: kind && { kind, values } }, test);
  const runs = Array.from({ length: RUNS }, () => scoresOf(scored(draw(normal, rows), task), groups).metrics);
  return Object.fromEntries(
    [...population.overall].map(([name, statistic]) => {
      const truth = statistic(total);
      const hits = runs.filter(
        (run) => (run[name]?.low ?? Number.NaN) <= truth && truth <= (run[name]?.high ?? Number.NaN),
      );
      return [name, hits.length / RUNS];
    }),
  );
}

describe('a 95 % interval has the true value', () => {
  it.each([
    ['independent rows', independent, 'regression', 200, undefined],
    ['independent rows', independent, 'classification', 200, undefined],
    ['a few large errors', skewed, 'regression', 200, undefined],
    ['a class of about 12 rows', rare, 'classification', 200, undefined],
    ['8 groups', grouped, 'regression', 96, 'group'],
    ['8 groups', grouped, 'classification', 96, 'group'],
    ['errors that last', inTime, 'regression', 200, 'time'],
    ['errors that last', inTime, 'classification', 200, 'time'],
  ] as const)('in most runs with %s (%#)', (title, draw, task, rows, kind) => {
    const coverage = coverageOf(draw, task, rows, kind);
    console.log(title, JSON.stringify(coverage));
    for (const [name, share] of Object.entries(coverage)) expect(share, name).toBeGreaterThan(0.85);
  });

  it.each([
    ['groups', grouped],
    ['time', inTime],
  ])('far less often if it ignores %s', (_, draw) => {
    expect(coverageOf(draw, 'regression', 96).mae).toBeLessThan(0.75);
  });
});
