import { grid, median, round, row } from '../../figures.ts';
import type { FigureName, Row } from '../figures.ts';
import { mean } from '../mean.ts';
import { modelOf, type Run } from './runs.ts';
import type { TrainResult } from './train.ts';

export const SYSTEMS = ['alone', 'flower', 'fleet'] as const;
export type System = (typeof SYSTEMS)[number];

export interface Result extends Omit<TrainResult, 'curve'> {
  /** Infinite if the target accuracy was not reached. */
  readonly secondsToTarget: number;
}

/** One result per seed. */
export type Results = Readonly<Record<System, Result[]>>;

export interface Comparison {
  readonly run: Run;
  readonly validators: number;
  readonly results: Results;
  readonly withStraggler: Results;
}

export const FLOWER = 'Flower 1.41.0';
const TITLES = { alone: 'one trainer', flower: 'Flower', fleet: 'fleet' } as const;
const DISTRIBUTED = ['flower', 'fleet'] as const;

const seconds = (value: number): string => (Number.isFinite(value) ? value.toFixed(value < 1 ? 2 : 1) : 'never');
const accuracy = (value: number): string => value.toFixed(3).replace(/^0/, '');
const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1);
const FORMATS = { secondsToTarget: seconds, seconds, accuracy, bytes: megabytes } as const;

export const progressLine = (result: Result): string =>
  `target after ${seconds(result.secondsToTarget)} s, accuracy ${accuracy(result.accuracy)} after ` +
  `${seconds(result.seconds)} s, ${megabytes(result.bytes)} MB sent`;

/** The median and the range of a measure: `4.1 (3.8–5.0)`. The range is left out if it has no width. */
function cell(results: readonly Result[], measure: keyof Result): string {
  if (results.length === 0) return '';
  const values = results.map((result) => result[measure]);
  const [middle, min, max] = [median(values), Math.min(...values), Math.max(...values)].map(FORMATS[measure]);
  return min === max ? `${middle}` : `${middle} (${min}–${max})`;
}

const titleOf = ({ task, preset, partition }: Run): string =>
  `${task === 'mnist' ? 'MNIST' : task}, ${preset.toUpperCase()}${partition === 'iid' ? '' : ', by label'}`;

/** Mini-batches of all participants together. */
const batchesOf = ({ run, validators }: Comparison): number =>
  validators * run.updates * modelOf(run).spec.learning.localSteps;

/** The tables of docs/benchmarks/learning.md, as Markdown. */
export function markdownOf(comparisons: readonly Comparison[]): string {
  const titles = SYSTEMS.map((system) => TITLES[system]);
  const cells = (results: Results, measure: keyof Result, systems: readonly System[] = SYSTEMS): string[] =>
    systems.map((system) => cell(results[system], measure));
  const final = grid(
    ['task', 'mini-batches', ...titles, 'MB, Flower', 'MB, fleet'],
    comparisons.map((one) => [
      titleOf(one.run),
      String(batchesOf(one)),
      ...cells(one.results, 'accuracy'),
      ...cells(one.results, 'bytes', DISTRIBUTED),
    ]),
  );
  const times = grid(
    ['task', 'target accuracy', ...titles],
    comparisons.map(({ run, results }) => [titleOf(run), accuracy(run.target), ...cells(results, 'secondsToTarget')]),
  );
  return [
    '**Final accuracy, and megabytes sent,** after the same total number of mini-batches:',
    final,
    '**Seconds to the target accuracy:**',
    times,
    ...comparisons.flatMap(stragglerTable),
  ].join('\n\n');
}

function stragglerTable({ run, results, withStraggler }: Comparison): readonly string[] {
  const systems = DISTRIBUTED.filter((system) => withStraggler[system].length > 0);
  if (systems.length === 0) return [];
  const line = (title: string, of: readonly Result[]): string[] => [
    title,
    ...(['secondsToTarget', 'seconds', 'accuracy'] as const).map((measure) => cell(of, measure)),
  ];
  const head = [
    titleOf(run),
    `seconds to ${accuracy(run.target)}`,
    `seconds for ${run.updates} exchanges`,
    'final accuracy',
  ];
  const lines = systems.flatMap((system) => [
    line(TITLES[system], results[system]),
    line(`${TITLES[system]}, one is slow`, withStraggler[system]),
  ]);
  return ['**With one slow participant,** which is stopped for 0.9 s of every second:', grid(head, lines)];
}

/** Names of the figures of a run. */
export function figuresOf({ task, preset, partition }: Pick<Run, 'task' | 'preset' | 'partition'>): FigureName[] {
  if (partition !== 'iid') return [];
  const more = ['digits_mlp_accuracy', 'digits_mlp_seconds', 'digits_mlp_mb'] as const;
  return [`${task}_${preset}_gap_to_central`, ...(task === 'digits' && preset === 'mlp' ? more : [])];
}

/** The figures of a comparison, as means over the seeds. */
export function rowsOf(comparison: Comparison): readonly Row[] {
  const { run, validators, results } = comparison;
  if (results.fleet.length === 0 || results.alone.length === 0) return [];
  const detail = `${batchesOf(comparison)} mini-batches on ${validators} processes`;
  const meanOf = (system: System, measure: keyof Result): number => mean(results[system].map((one) => one[measure]));
  const besideFlower = (name: FigureName, measure: keyof Result, unit: string, scale = 1): Row => {
    const peer = results.flower.length === 0 ? undefined : { name: FLOWER, value: meanOf('flower', measure) / scale };
    return row(name, meanOf('fleet', measure) / scale, unit, detail, peer);
  };
  return figuresOf(run).map((name) => {
    if (name === 'digits_mlp_accuracy') return besideFlower(name, 'accuracy', 'accuracy');
    if (name === 'digits_mlp_seconds') return besideFlower(name, 'seconds', 's');
    if (name === 'digits_mlp_mb') return besideFlower(name, 'bytes', 'MB', 1e6);
    const [fleet, alone] = [meanOf('fleet', 'accuracy'), meanOf('alone', 'accuracy')];
    return row(name, alone - fleet, 'accuracy', `mean ${round(fleet)}, ${detail}`, {
      name: 'centralized',
      value: alone,
    });
  });
}
