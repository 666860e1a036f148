import { median, round, row } from '../../figures.ts';
import type { FigureName, Row } from '../figures.ts';
import { nameOf, type Run, stepsOf } from './runs.ts';

/** The result of a run. */
export interface Outcome {
  /** Accuracy of each model on the held-out rows, 0..1. */
  readonly accuracies: readonly number[];
  /** From the start of training to the last update. */
  readonly seconds: number;
  /** Until the target of the run was reached; infinite if it was not. */
  readonly secondsToTarget: number;
  /** Size of all sent models. */
  readonly bytes: number;
  /** Total number of mini-batches. */
  readonly steps: number;
}

/** The result of a fleet, with those that it is compared with. */
export interface Comparison {
  readonly run: Run;
  readonly validators: number;
  readonly fleet: Outcome;
  /** One process with all the data and as many mini-batches as the whole fleet. */
  readonly central: Outcome;
  /** One process with all the data and as many mini-batches as one validator. */
  readonly short: Outcome;
  readonly flower?: Outcome;
}

export const FLOWER = 'Flower 1.41.0';
const ACCURACY = 'accuracy';

export const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

/** The results of several seeds as one: all accuracies, the median time to the target, and the means of the rest. */
export const pooled = (outcomes: readonly Outcome[]): Outcome => ({
  accuracies: outcomes.flatMap(({ accuracies }) => accuracies),
  seconds: mean(outcomes.map(({ seconds }) => seconds)),
  secondsToTarget: median(outcomes.map(({ secondsToTarget }) => secondsToTarget)),
  bytes: mean(outcomes.map(({ bytes }) => bytes)),
  steps: mean(outcomes.map(({ steps }) => steps)),
});

/** Names of the figures of a run. */
export function figuresOf({ task, preset, partition }: Pick<Run, 'task' | 'preset' | 'partition'>): FigureName[] {
  if (partition !== 'iid') return [];
  const beside = ['digits_mlp_accuracy', 'digits_mlp_seconds', 'digits_mlp_mb'] as const;
  return [`${task}_${preset}_gap_to_central`, ...(task === 'digits' && preset === 'mlp' ? beside : [])];
}

/** The figures of a comparison. */
export function rowsOf({ run, validators, fleet, central, flower }: Comparison): readonly Row[] {
  const samples = `${stepsOf(run, validators)} mini-batches on ${validators} processes`;
  const [own, whole] = [mean(fleet.accuracies), mean(central.accuracies)];
  const beside = (value: number | undefined) => (value === undefined ? undefined : { name: FLOWER, value });
  return figuresOf(run).map((name) => {
    switch (name) {
      case 'digits_mlp_accuracy':
        return row(name, own, ACCURACY, samples, beside(flower && mean(flower.accuracies)));
      case 'digits_mlp_seconds':
        return row(name, fleet.seconds, 's', samples, beside(flower?.seconds));
      case 'digits_mlp_mb':
        return row(
          name,
          fleet.bytes / 1e6,
          'MB',
          `models that were sent, ${samples}`,
          beside(flower && flower.bytes / 1e6),
        );
      default: {
        const detail = `mean ${round(own)}, worst ${round(Math.min(...fleet.accuracies))}, ${samples}`;
        return row(name, whole - own, ACCURACY, detail, { name: 'centralized', value: whole });
      }
    }
  });
}

/** Formats a result as a line of progress. */
export function inWords(name: string, { accuracies, seconds, bytes, steps }: Outcome): string {
  const [all, worst] = [mean(accuracies).toFixed(3), Math.min(...accuracies).toFixed(3)];
  const sent = `${(bytes / 1e6).toFixed(1)} MB of models sent`;
  return `${name}: ${steps} mini-batches in ${seconds.toFixed(1)} s, accuracy ${all}, worst ${worst}, ${sent}`;
}

/** A table of all comparisons. */
export function tableOf(compared: readonly Comparison[]): [readonly string[], readonly (readonly string[])[]] {
  const head = [
    'run',
    'who',
    'accuracy',
    'worst',
    'mini-batches',
    'wall time, s',
    'mini-batches/s',
    'models sent, MB',
    'to target, s',
  ];
  const line = (
    name: string,
    who: string,
    { accuracies, secondsToTarget, seconds, bytes, steps }: Outcome,
  ): readonly string[] => [
    name,
    who,
    mean(accuracies).toFixed(3),
    Math.min(...accuracies).toFixed(3),
    String(steps),
    seconds.toFixed(1),
    (steps / seconds).toFixed(0),
    (bytes / 1e6).toFixed(1),
    Number.isFinite(secondsToTarget) ? secondsToTarget.toFixed(1) : 'not reached',
  ];
  const lines = compared.flatMap(({ run, validators, fleet, central, short, flower }) => [
    line(nameOf(run), `${validators} validators`, fleet),
    line('', 'one process, all mini-batches', central),
    line('', 'one process, mini-batches of one validator', short),
    ...(flower === undefined ? [] : [line('', FLOWER, flower)]),
  ]);
  return [head, lines];
}

/** Total CPU time of a fleet so far. s */
export interface CpuTime {
  readonly all: number;
  /** CPU time spent on training. */
  readonly training: number;
}

/** Share of CPU time that was spent on training. @throws RangeError if there was no training */
export function trainingShare(before: CpuTime, after: CpuTime): number {
  const training = after.training - before.training;
  if (training <= 0) throw new RangeError('no validator has done an update in this time: increase --seconds');
  return training / (after.all - before.all);
}

/** Training share of a fleet relative to that of validators without peers. */
export function utilisationRow(gossip: number, lone: number, detail: string): Row {
  const shares = `${(100 * gossip).toFixed(1)} % of all CPU time trains, ${(100 * lone).toFixed(1)} % of a lone trainer's`;
  return row('utilisation_pct', (100 * gossip) / lone, '%', `${shares}; ${detail}`);
}
