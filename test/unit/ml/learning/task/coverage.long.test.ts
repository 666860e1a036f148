/** Simulates many test sets, and counts how often an interval has the value of the metric on very many further rows. */
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { BY_ROW, resamplingBy } from '../../../../../src/ml/learning/task/resampling.ts';
import { type ScoreName, valuesOf } from '../../../../../src/ml/learning/task/row-metrics.ts';
import { differencesOf } from '../../../../../src/ml/learning/task/score-differences.ts';
import type { ScoredRows } from '../../../../../src/ml/learning/task/scored-rows.ts';
import { scoresOf } from '../../../../../src/ml/learning/task/scores.ts';

const RUNS = 200;
const GROUP_ROWS = 12;

/** A model predicts `signal`, and the label is `signal + error`. */
type Row = { readonly signal: number; readonly error: number; readonly group?: number };
type Draw = (normal: () => number, rows: number) => readonly Row[];

const independent: Draw = (normal, length) => Array.from({ length }, () => ({ signal: 2 * normal(), error: normal() }));

const skewed: Draw = (normal, length) =>
  Array.from({ length }, () => {
    const signal = Math.exp(0.5 * normal());
    return { signal, error: signal * Math.expm1(0.3 * normal()) };
  });

const rare: Draw = (normal, length) => Array.from({ length }, () => ({ signal: 2 * normal() - 3.5, error: normal() }));

const skewedErrors: Draw = (normal, length) =>
  Array.from({ length }, () => ({ signal: 2 * normal(), error: Math.exp(0.7 * normal()) - 1.28 }));

/** The largest of eight groups has about ten times the rows of the smallest. */
const grouped: Draw = (normal, rows) =>
  independent(normal, Math.floor(rows / GROUP_ROWS)).flatMap(({ signal, error }, group) =>
    Array.from({ length: Math.ceil(0.7 * GROUP_ROWS * Math.exp(0.8 * normal())) }, () => ({
      signal: signal + normal(),
      error: error + 0.4 * normal(),
      group,
    })),
  );

/** Each error keeps nine tenths of the one before. */
const inTime: Draw = (normal, length) => {
  let error = normal();
  return Array.from({ length }, () => {
    error = 0.9 * error + 0.436 * normal();
    return { signal: 2 * normal(), error };
  });
};

/** The size of the errors drifts, so that some periods have three times the errors of others. */
const calmAndWild: Draw = (normal, length) =>
  inTime(normal, length).map(({ signal, error }) => ({ signal, error: Math.exp(0.4 * error) * normal() }));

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

interface Case {
  readonly draw: Draw;
  readonly task: ScoredRows['task'];
  readonly rows: number;
  readonly by?: 'group' | 'time' | undefined;
  /** Whether the figures are differences to a second model, whose predictions have a further error. */
  readonly isCompared?: boolean;
}

/** For each metric, the share of its intervals that have the true value. */
function coverageOf({ draw, task, rows, by, isCompared }: Case): Record<string, number> {
  const random = seeded(1);
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const blurred = (sample: readonly Row[]): ScoredRows => {
    const moved = sample.map(({ signal, error }) => {
      const noise = 0.5 * normal();
      return { signal: signal + noise, error: error - noise };
    });
    return scored(moved, task);
  };
  const population = draw(normal, 200_000);
  const others = isCompared ? valuesOf(blurred(population)) : undefined;
  const runs = Array.from({ length: RUNS }, () => {
    const sample = draw(normal, rows);
    const values = sample.map(({ group }, row) => group ?? row);
    const resampling = by === undefined ? BY_ROW : resamplingBy(by, values);
    const first = scored(sample, task);
    return isCompared ? differencesOf(first, blurred(sample), resampling) : scoresOf(first, resampling).metrics;
  });
  return Object.fromEntries(
    (Object.entries(valuesOf(scored(population, task))) as [ScoreName, number][]).map(([name, value]) => {
      const truth = value - (others?.[name] ?? 0);
      const intervals = runs.map((run) => run[name]).filter((estimate) => estimate?.low !== undefined);
      const hits = intervals.filter((interval) => interval!.low! <= truth && truth <= interval!.high!);
      return [name, hits.length / intervals.length];
    }),
  );
}

function expectCoverage(title: string, simulated: Case): void {
  const coverage = Object.entries(coverageOf(simulated));
  console.log(title, simulated.rows, coverage.map(([name, share]) => `${name} ${share.toFixed(2)}`).join(', '));
  for (const [name, share] of coverage) expect.soft(share, name).toBeGreaterThan(0.85);
}

describe('a 95 % interval has the true value', () => {
  it.each([
    ['independent rows', 'regression', 40, independent, undefined],
    ['independent rows', 'classification', 40, independent, undefined],
    ['skewed labels', 'regression', 40, skewed, undefined],
    ['skewed labels', 'regression', 400, skewed, undefined],
    ['a few large errors', 'regression', 40, skewedErrors, undefined],
    ['a few large errors', 'regression', 200, skewedErrors, undefined],
    ['a class of about 12 rows', 'classification', 200, rare, undefined],
    ['8 unequal groups', 'regression', 96, grouped, 'group'],
    ['8 unequal groups', 'classification', 96, grouped, 'group'],
    ['33 unequal groups', 'regression', 400, grouped, 'group'],
    ['33 unequal groups', 'classification', 400, grouped, 'group'],
    ['errors that last', 'regression', 40, inTime, 'time'],
    ['errors that last', 'regression', 400, inTime, 'time'],
    ['errors that last', 'classification', 40, inTime, 'time'],
    ['errors whose size drifts', 'regression', 40, calmAndWild, 'time'],
    ['errors whose size drifts', 'regression', 120, calmAndWild, 'time'],
    ['errors whose size drifts', 'classification', 120, calmAndWild, 'time'],
  ] as const)('in most runs with %s, in a %s of %d rows', (title, task, rows, draw, by) =>
    expectCoverage(title, { draw, task, rows, by }),
  );

  it.each([
    ['few rows', 'regression', 20, independent, undefined],
    ['few rows', 'classification', 40, independent, undefined],
    ['a class of about 12 rows', 'classification', 200, rare, undefined],
    ['6 unequal groups', 'regression', 72, grouped, 'group'],
    ['6 unequal groups', 'classification', 72, grouped, 'group'],
    ['errors that last', 'regression', 120, inTime, 'time'],
  ] as const)('of the difference between two models in most runs with %s, in a %s', (title, task, rows, draw, by) =>
    expectCoverage(`difference, ${title}`, { draw, task, rows, by, isCompared: true }),
  );

  it.each([
    ['groups', grouped],
    ['time', inTime],
  ])('far less often if it ignores %s', (_, draw) => {
    expect(coverageOf({ draw, task: 'regression', rows: 96 }).mae).toBeLessThan(0.8);
  });
});
