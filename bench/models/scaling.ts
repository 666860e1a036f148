import { availableParallelism } from 'node:os';
import { grid } from '../figures.ts';
import type { Context } from './context.ts';
import { languageTask } from './language-task.ts';
import { atMarks, type LossPoint, secondsToLoss, sideBySide } from './loss-curve.ts';
import { learningOf, prepareFleet, search, type Trained, type Trial, trainFlower } from './scaling-runs.ts';

const FLEETS = [
  { name: '1', size: 1, title: '1 validator, tuned' },
  { name: '1-default', size: 1, title: '1 validator' },
  { name: '2', size: 2, title: '2 validators' },
  { name: '4', size: 4, title: '4 validators' },
] as const;
const FLOWERS = [
  { name: 'flower-2', size: 2, title: 'Flower, 2 clients' },
  { name: 'flower-4', size: 4, title: 'Flower, 4 clients' },
] as const;
export const SCALING_RUNS = ['grid', ...[...FLEETS, ...FLOWERS].map(({ name }) => name)];
/** The rest of the cores is left to the benchmark and the system. */
const USABLE = 0.85;

interface Result extends Omit<Trained, 'adapters'> {
  readonly curve: readonly LossPoint[];
  readonly share: number;
}

/** Measures how much sooner fleets reach the perplexity that one validator reaches in a given time. */
export async function scaling(context: Context, limits: { minutes: number; share: number }): Promise<string> {
  if (SCALING_RUNS.some((run) => context.isWanted(run))) await train(context, 60 * limits.minutes, limits.share);
  return tableOf(context);
}

async function train(context: Context, seconds: number, share: number): Promise<void> {
  using task = await languageTask(context, 'reference');
  const options = { context, task, seconds, share };
  const start = { seconds: 0, loss: task.lossOf(task.adapterOf()) };
  const resultOf = ({ adapters, ...rest }: Trained): Result => {
    const points = atMarks(adapters, seconds).map((one) => ({ seconds: one.seconds, loss: task.lossOf(one.tensors) }));
    return { ...rest, share, curve: [start, ...points] };
  };
  if (context.isWanted('grid') || (context.isWanted('1') && context.saved('scaling-grid') === undefined))
    await context.measure('scaling-grid', () => search(options));
  const [best] = context.saved<readonly Trial[]>('scaling-grid') ?? [];
  const fleets = FLEETS.filter(({ name }) => context.isWanted(name) && (name !== '1' || best !== undefined));

  for (const group of sideBySide(fleets, (USABLE * availableParallelism()) / share)) {
    await using stack = new AsyncDisposableStack();
    context.log(`starting ${group.map(({ title }) => title).join('; ')}`);
    const prepared = group.map(({ name, size }) =>
      prepareFleet(options, { size, learning: name === '1' && best ? learningOf(best) : {} }, stack),
    );
    // Starting and evaluating have no limit, so they must not overlap with training.
    await Promise.allSettled(prepared);
    context.log(`training for ${seconds} s`);
    const runs = group.map(({ name }, at) => ({ name, trained: prepared[at]?.then((run) => run()) }));
    await Promise.allSettled(runs.map(({ trained }) => trained));
    for (const { name, trained } of runs) await context.measure(`scaling-${name}`, () => trained?.then(resultOf));
  }
  for (const { name, size } of FLOWERS.filter((run) => context.isWanted(run.name)))
    await context.measure(`scaling-${name}`, () => trainFlower(options, size).then(resultOf));
}

function tableOf(context: Context): string {
  const runs = [...FLEETS, ...FLOWERS].flatMap((run) => {
    const result = context.saved<Result>(`scaling-${run.name}`);
    const last = result?.curve.at(-1);
    return result && last ? [{ ...run, ...result, last }] : [];
  });
  // A short search may choose badly, so the better of the single validators sets the target.
  const [single] = runs.filter(({ size }) => size === 1).sort((a, b) => a.last.loss - b.last.loss);
  const perplexity = (point?: LossPoint): string => (point ? Math.exp(point.loss).toFixed(2) : 'unknown');
  const lines = runs.map(({ title, curve, last, steps, usedShare, share, certifiedAge }) => {
    const needed = single ? secondsToLoss(single.last.loss, curve) : Number.NaN;
    const reached =
      single && Number.isFinite(needed)
        ? [needed.toFixed(0), (secondsToLoss(single.last.loss, single.curve) / needed).toFixed(2)]
        : [single ? 'not reached' : '', ''];
    const end = `${perplexity(last)} after ${last.seconds.toFixed(0)} s`;
    return [title, ...reached, end, String(steps), `${usedShare.toFixed(2)} of ${share}`, String(certifiedAge ?? '')];
  });
  const [best] = context.saved<readonly Trial[]>('scaling-grid') ?? [];
  const tuned = best ? ` Tuned: learning rate ${best.rate}, batch size ${best.batchSize}.` : '';
  const head = [
    'run',
    'seconds to the target',
    'speedup',
    'last perplexity',
    'steps each',
    'cores each',
    'certified age',
  ];
  return `Perplexity of the base: ${perplexity(runs[0]?.curve[0])}. Target: ${perplexity(single?.last)}.${tuned}\n\n${grid(head, lines)}`;
}
