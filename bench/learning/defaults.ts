import { DEFAULT_OPTIMIZER } from '../../src/api/index.ts';
import { grid } from '../figures.ts';
import type { Settings } from './measures.ts';
import { NetworkTask } from './networks.ts';
import { modelOf, runOf } from './processes/runs.ts';
import { Fleet } from './simulator.ts';
import { TASKS } from './tasks.ts';

/** Learning rates and momentum to compare. The first is the default. */
const HYPERPARAMETERS = [
  [Number(DEFAULT_OPTIMIZER.learningRate), Number(DEFAULT_OPTIMIZER.momentum)],
  [0.3, 0],
  [0.1, 0.9],
  [0.2, 0.9],
] as const;
/** Exchanges by run. With one class each, fleets need more of them. */
const RUNS = {
  'digits/mlp/iid': 20,
  'digits/cnn/iid': 20,
  'mnist/mlp/iid': 20,
  'mnist/cnn/iid': 20,
  'digits/mlp/byLabel': 60,
  'digits/cnn/byLabel': 60,
  'mnist/mlp/byLabel': 60,
  'mnist/cnn/byLabel': 20,
} as const;
const VALIDATORS = 4;

/** Compares the default optimizer with others on several models, where everything else has its default. */
export async function defaults({ nodes, seed, log }: Settings): Promise<readonly []> {
  const of = Math.min(VALIDATORS, nodes);
  const cells: string[][] = [];
  for (const [name, exchanges] of Object.entries(RUNS)) {
    const run = runOf(name);
    const { partition } = run;
    const { spec } = modelOf(run);
    const task = await NetworkTask.load(spec, TASKS[run.task].read());
    const line = [name, String(exchanges)];
    for (const [learningRate, momentum] of HYPERPARAMETERS) {
      const options = { learningRate, momentum, localSteps: spec.learning.localSteps, partition, seed };
      const { trainees, start, error, dispose } = await task.trainees(of, options);
      const fleet = new Fleet({ learning: {}, partition, trainees, start, seed });
      await fleet.run(exchanges);
      fleet.stop();
      const errors = fleet.peers.map(({ participant }) => error(participant.average));
      line.push((errors.reduce((sum, one) => sum + one, 0) / of).toFixed(3));
      dispose();
    }
    log(`  ${line.join('  ')}`);
    cells.push(line);
  }
  const heads = HYPERPARAMETERS.map(([learningRate, momentum]) => `rate ${learningRate}, momentum ${momentum}`);
  log(grid(['mean error', 'exchanges', ...heads], cells));
  return [];
}
