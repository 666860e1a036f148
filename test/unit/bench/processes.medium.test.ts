import { afterEach, describe, expect, it, vi } from 'vitest';
import { table } from '../../../bench/learning/figures.ts';
import { evaluationPoints, secondsToReach } from '../../../bench/learning/processes/curve.ts';
import { PROCESS_FLAGS, processFlags } from '../../../bench/learning/processes/flags.ts';
import { idxFile, mnistImages } from '../../../bench/learning/processes/mnist.ts';
import {
  type Comparison,
  FLOWER,
  figuresOf,
  markdownOf,
  type Result,
  rowsOf,
} from '../../../bench/learning/processes/report.ts';
import { DEFAULT_RUNS, modelOf, nameOf, runOf } from '../../../bench/learning/processes/runs.ts';
import { throttle } from '../../../bench/learning/processes/throttle.ts';
import { UpdateLimiter } from '../../../bench/learning/processes/update-limiter.ts';
import { trainingShare, utilisationRow } from '../../../bench/learning/processes/utilisation.ts';
import { TrainingSpec } from '../../../src/api/index.ts';
import { readTable } from '../../../src/ml/data/tables.ts';

describe('an update limiter', () => {
  const turn = () => new Promise((resolve) => setImmediate(resolve));

  it('pauses before the first update, and after each limit', async () => {
    let updates = 0;
    const pausedAt: number[] = [];
    const limiter = new UpdateLimiter(() => pausedAt.push(updates));
    const learner = { update: async () => ({ age: ++updates, loss: 0 }), message: async () => undefined };
    limiter.watch(learner);
    const loop = async () => {
      for (;;) await learner.update();
    };
    void loop();
    for (const limit of [3, 4]) {
      await turn();
      limiter.allow(limit);
    }
    await turn();
    expect([updates, pausedAt]).toEqual([4, [0, 3, 4]]);
  });

  it('keeps a message behind the update that it holds', async () => {
    const calls: string[] = [];
    const learner = {
      update: async () => ({ age: calls.push('update'), loss: 0 }),
      message: async () => void calls.push('message'),
    };
    const limiter = new UpdateLimiter(() => undefined);
    limiter.watch(learner);
    const both = Promise.all([learner.update(), learner.message()]);
    await turn();
    expect(calls).toEqual([]);
    limiter.allow(1);
    await both;
    expect(calls).toEqual(['update', 'message']);
  });
});

describe('a throttled process', () => {
  afterEach(() => void vi.useRealTimers());

  it('runs for a tenth of the time, and is left running', () => {
    vi.useFakeTimers({ now: 0 });
    const signals: string[] = [];
    const throttled = throttle({ kill: (signal) => signals.push(`${Date.now()} ${signal}`) });
    vi.advanceTimersByTime(1500);
    throttled[Symbol.dispose]();
    vi.advanceTimersByTime(5000);
    expect(signals).toEqual(['100 SIGSTOP', '1000 SIGCONT', '1100 SIGSTOP', '1500 SIGCONT']);
  });
});

describe('a learning curve', () => {
  const curve = [0.5, 0.75, 0.25, 0.875].map((accuracy, nth) => ({ seconds: nth + 1, accuracy }));

  it('reaches a target at its first point with that accuracy, or never', () => {
    expect([0.75, 0.8, 0.9].map((target) => secondsToReach(target, curve))).toEqual([2, 4, Number.POSITIVE_INFINITY]);
  });

  it('has a point for each of the first updates, fewer later, and one for the last', () => {
    expect(evaluationPoints(3)).toEqual([1, 2, 3]);
    expect(evaluationPoints(26).slice(-4)).toEqual([21, 23, 25, 26]);
  });
});

describe('a run', () => {
  it('is read from its name, and its length may be changed', () => {
    expect(runOf('mnist/cnn')).toMatchObject({ task: 'mnist', preset: 'cnn', partition: 'iid', updates: 40 });
    expect(runOf('digits/mlp/byLabel')).toMatchObject({ partition: 'byLabel', updates: 60, target: 0.9 });
    expect(runOf('digits/mlp/iid', { updates: 7 })).toMatchObject({ updates: 7, target: 0.95 });
    expect(DEFAULT_RUNS.map((name) => nameOf(runOf(name)))).toEqual(DEFAULT_RUNS);
  });

  it.each([
    ['letters/mlp', '"letters" can be digits or mnist'],
    ['mnist', '"" can be mlp or cnn'],
    ['mnist/cnn/own', '"own" can be iid or byLabel'],
    ['mnist/cnn/iid/8', 'more than three words'],
  ])('is refused: %s', (text, why) => {
    expect(() => runOf(text)).toThrow(why);
  });

  it('is a Model with the default settings and without certification', () => {
    const { spec } = modelOf(runOf('mnist/cnn/byLabel'));
    expect(spec.data).toMatchObject({ format: 'idx', classes: 10, partition: 'byLabel', split: { testRows: 1000 } });
    expect(spec.learning).toEqual(
      TrainingSpec.parse({ data: { source: { builtin: 'digits' }, classes: 10 } }).learning,
    );
    expect(spec.versions.everyAge).toBe(1_000_000_000);
  });
});

describe('flags', () => {
  const usual = Object.fromEntries(
    Object.entries(PROCESS_FLAGS).map(([name, flag]) => [name, 'default' in flag ? flag.default : undefined]),
  ) as Parameters<typeof processFlags>[0];

  afterEach(() => void vi.restoreAllMocks());

  it('have defaults', () => {
    expect(processFlags(usual)).toEqual({
      runs: DEFAULT_RUNS,
      overrides: {},
      seeds: 1,
      seconds: 60,
      minutes: 30,
      isWithFlower: true,
    });
    expect(processFlags({ ...usual, updates: '5', flower: 'none' })).toMatchObject({
      overrides: { updates: 5 },
      isWithFlower: false,
    });
  });

  it.each([
    [{ runs: 'digits/tree' }, '--runs: "digits/tree" is not a run: "tree" can be mlp or cnn.'],
    [{ flower: 'rose' }, '--flower rose: give flwr or none.'],
    [{ minutes: '0' }, '--minutes 0: give a whole number above 0.'],
  ])('are refused: %o', (wrong, why) => {
    const told: string[] = [];
    vi.spyOn(console, 'error').mockImplementation((line) => void told.push(line));
    vi.spyOn(process, 'exit').mockImplementation((code) => {
      throw new Error(`ends with ${code}`);
    });
    expect(() => processFlags({ ...usual, ...wrong })).toThrow('ends with 2');
    expect(told).toEqual([why]);
  });
});

describe('MNIST', () => {
  it('is ten thousand digits of the package, in files that a validator reads', async () => {
    const { pixels, labels } = mnistImages();
    expect(labels).toHaveLength(10_000);
    const few = { pixels: pixels.subarray(0, 3 * 784), labels: Uint8Array.of(0, 7, 9) };
    const records = idxFile(few.pixels, [3, 28, 28]);
    const { spec } = modelOf(runOf('mnist/cnn'));
    const read = await readTable({ records, labels: idxFile(few.labels, [3]) }, 'images', {
      ...spec.data,
      schema: undefined,
    });
    expect(read).toMatchObject({ rows: 3, columns: 784, shape: [28, 28], kind: 'uint8' });
    expect([...read.labels]).toEqual([0, 7, 9]);
    // The package has .992 for a stroke of 253.
    expect(Math.max(...read.read(Int32Array.of(0, 1, 2)))).toBeGreaterThan(250);
  });
});

describe('a comparison', () => {
  const result = (accuracy: number, secondsToTarget: number, seconds: number, bytes = 0): Result => ({
    accuracy,
    secondsToTarget,
    seconds,
    bytes,
  });
  const comparison: Comparison = {
    run: runOf('digits/mlp/iid', { updates: 100 }),
    validators: 2,
    results: {
      alone: [result(0.95, 0.02, 0.5)],
      flower: [result(0.96, 0.4, 40, 16e6)],
      fleet: [result(0.94, 3, 10, 4e6), result(0.9, Number.POSITIVE_INFINITY, 10, 4e6), result(0.92, 2, 10, 4e6)],
    },
    withStraggler: { alone: [], flower: [], fleet: [result(0.91, 4, 11)] },
  };

  it('has tables with the median and the range over the seeds', () => {
    const markdown = markdownOf([comparison]).replaceAll(/ +/g, ' ');
    expect(markdown).toContain('| digits, MLP | 2000 | .950 | .960 | .920 (.900–.940) | 16.0 | 4.0 |');
    expect(markdown).toContain('| digits, MLP | .950 | 0.02 | 0.40 | 3.0 (2.0–never) |');
    expect(markdown).toContain('| fleet, one is slow | 4.0 | 11.0 | .910 |');
    expect(markdown).not.toContain('Flower, one is slow');
  });

  it('has figures for the gap to one trainer, and beside Flower', () => {
    expect(rowsOf(comparison)).toMatchObject([
      { name: 'digits_mlp_gap_to_central', value: 0.03, peer: 'centralized', peerValue: 0.95 },
      { name: 'digits_mlp_accuracy', value: 0.92, peer: FLOWER, peerValue: 0.96 },
      { name: 'digits_mlp_seconds', value: 10, unit: 's', peerValue: 40, ratio: 0.25 },
      { name: 'digits_mlp_mb', value: 4, unit: 'MB', peerValue: 16, ratio: 0.25 },
    ]);
  });

  it('has figures without Flower too, and none for parts by label', () => {
    const rows = rowsOf({ ...comparison, results: { ...comparison.results, flower: [] } });
    expect(rows.map(({ peer }) => peer)).toEqual(['centralized', undefined, undefined, undefined]);
    expect(figuresOf(runOf('mnist/cnn/iid'))).toEqual(['mnist_cnn_gap_to_central']);
    expect(figuresOf(runOf('mnist/cnn/byLabel'))).toEqual([]);
  });
});

describe('utilisation', () => {
  it('is what gossip leaves of the share of CPU time that trains, and has to be 95 at least', () => {
    const begun = { all: 100, training: 90 };
    const [gossip, lone] = [
      { all: 200, training: 162 },
      { all: 300, training: 250 },
    ].map((later) => trainingShare(begun, later));
    const row = utilisationRow(gossip!, lone!, '2 cores');
    expect(row).toMatchObject({ name: 'utilisation_pct', value: 90, unit: '%' });
    expect(row.detail).toBe('72.0 % of CPU time is training, 80.0 % without peers; 2 cores');
    expect(table([row])).toContain('| >= 95 | NO      |');
    expect(table([{ ...row, value: 95 }])).toContain('| >= 95 | yes     |');
    expect(() => trainingShare(begun, { ...begun, all: 101 })).toThrow('increase --seconds');
  });

  it('has company without a goal in the table', () => {
    const gap = { name: 'mnist_cnn_gap_to_central', value: 0.5, unit: 'accuracy', detail: '' } as const;
    expect(table([gap]).split('\n')[2]).toBe(
      '| mnist_cnn_gap_to_central | 0.5 accuracy |        |      |         |  |',
    );
  });
});
