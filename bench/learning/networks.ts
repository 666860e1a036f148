import { tmpdir } from 'node:os';
import { seeded, seedOf } from '../../src/lib/base/random.ts';
import { ModelError } from '../../src/ml/data/errors.ts';
import type { DataFile } from '../../src/ml/data/files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from '../../src/ml/data/files/limits.ts';
import { Batches, Sample } from '../../src/ml/data/sample.ts';
import {
  judgedRows,
  partitionRows,
  type Rows,
  referenceRows,
  type Scaling,
  scalingOf,
  splitRows,
} from '../../src/ml/data/split.ts';
import { prepareData, type Tables } from '../../src/ml/data/tables.ts';
import type { Trainee } from '../../src/ml/learning/exchange/trainee.ts';
import { CompiledModel } from '../../src/ml/learning/runtime/compiled-model.ts';
import { type Backend, loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { buildModel } from '../../src/ml/learning/runtime/tensorflow/build-model.ts';
import type { LearnableModelSpec } from '../../src/ml/learning/spec.ts';
import { taskOf } from '../../src/ml/learning/task/tasks.ts';
import { Evaluator } from '../../src/ml/learning/thread/evaluator.ts';
import { uidOf } from './processes/runs.ts';
import type { Partition } from './tables.ts';

const VALIDATION_SEED = 7;
const OWN_PROBE_ROWS = 50;
const DATA_OPTIONS = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };

export interface TraineeOptions {
  readonly learningRate: number;
  readonly momentum: number;
  /** Mini-batches between two exchanges. */
  readonly localSteps: number;
  readonly partition?: Partition;
  /** Number of partitions of the rows. Further trainers reuse the partitions. Default: one for each trainer. */
  readonly parts?: number;
  readonly seed: number;
  /** Number of trainers with wrong labels, which are the last ones. */
  readonly rolled?: number;
  /** Whether each trainer judges on rows of its own, as with `data.probe: own`. Default: all share the reference set. */
  readonly hasOwnProbe?: boolean;
}

/** The trainers of one fleet, and their initial weights. */
export interface NetworkTrainees {
  readonly trainees: readonly Trainee[];
  readonly start: Float32Array;
  /** Share of the held-out rows that these weights classify wrongly. */
  readonly error: (weights: Float32Array) => number;
  readonly dispose: () => void;
}

/**
 * A task for neural networks, with the code of the training worker. All simulated validators share one table. Each trains its own network,
 * which holds its momentum, and all share one network for evaluation.
 */
export class NetworkTask {
  readonly #backend: Backend;
  readonly #spec: LearnableModelSpec;
  readonly #tables: Tables;
  readonly #scaling: Scaling;
  readonly #split: ReturnType<typeof splitRows>;

  private constructor(backend: Backend, spec: LearnableModelSpec, tables: Tables) {
    this.#backend = backend;
    this.#spec = spec;
    this.#tables = tables;
    this.#split = splitRows(tables.shared.rows, spec.data.split);
    this.#scaling = scalingOf(tables.shared, this.#split.train, tables.scale);
  }

  static async load(spec: LearnableModelSpec, data: DataFile): Promise<NetworkTask> {
    const backend = await loadBackend('wasm', () => undefined);
    return new NetworkTask(backend, spec, await prepareData({ model: { spec }, data }, DATA_OPTIONS));
  }

  async trainees(of: number, options: TraineeOptions): Promise<NetworkTrainees> {
    const { learningRate, momentum, localSteps, partition = 'iid', parts = of, seed, rolled = 0 } = options;
    const { shared } = this.#tables;
    const { columns, classes, labels } = shared;
    const { train, test } = this.#split;
    const optimizer = { name: 'sgd' as const, learningRate: String(learningRate), momentum: String(momentum) };
    const spec = { ...this.#spec, learning: { ...this.#spec.learning, optimizer, localSteps } };
    const build = async (): Promise<CompiledModel> => {
      const model = await buildModel(
        this.#backend,
        spec.architecture,
        shared,
        taskOf({ architecture: spec.architecture, classes }),
        seedOf(uidOf(seed)),
      );
      return new CompiledModel(
        this.#backend,
        model,
        spec,
        columns,
        taskOf({ architecture: spec.architecture, classes }),
      );
    };
    const network = await build();
    const trained = await Promise.all(Array.from({ length: of }, build));
    const start = new Float32Array(network.layout.size);
    network.read(start);
    const evaluator = new Evaluator(network);
    const judged = judgedRows(referenceRows(train, VALIDATION_SEED), partition, network.isConvolutional);
    const [validation, held] = [judged, test].map((rows) => new Sample(shared, rows, this.#scaling)) as [
      Sample,
      Sample,
    ];
    const trainees = trained.map((own, index): Trainee => {
      const rows = partitionRows(train, labels, partition, { index: index % parts, of: parts });
      const random = seeded(seedOf(`${seed}/${index}`));
      const table = index < of - rolled ? shared : { ...shared, labels: labels.map((label) => (label + 1) % classes) };
      const batches = new Batches(table, rows, this.#scaling, spec.learning.batchSize, random);
      const probe = options.hasOwnProbe === true ? this.#ownProbe(rows) : validation;
      return {
        layout: network.layout,
        baselineLoss: network.task.baselineLoss,
        referenceLoss: (weights) => evaluator.evaluate(weights, probe).loss,
        followMerge: (...merge) => own.followMerge(...merge),
        train: trainerOf(own, batches, localSteps),
      };
    });
    const error = (weights: Float32Array): number => 1 - evaluator.evaluate(weights, held).accuracy;
    const dispose = (): void => {
      for (const one of [network, ...trained]) one.dispose();
    };
    return { trainees, start, error, dispose };
  }

  /** Some of a trainer's rows, and one row of each class, which a probe must have. */
  #ownProbe(rows: Rows): Sample {
    const { shared } = this.#tables;
    const ofEachClass = new Map(Array.from(this.#split.train, (row) => [shared.labels[row], row]));
    const own = referenceRows(rows, VALIDATION_SEED).subarray(0, OWN_PROBE_ROWS);
    return new Sample(shared, Int32Array.from([...own, ...ofEachClass.values()]), this.#scaling);
  }
}

/** `Trainee.train` on these mini-batches. */
function trainerOf(network: CompiledModel, batches: Batches, steps: number): Trainee['train'] {
  return (weights, age) => {
    network.write(weights);
    let sum = 0;
    for (let step = 0; step < steps; step++) {
      const { features, labels } = batches.next();
      sum += network.step(features, labels, age + step + 1);
    }
    if (!Number.isFinite(sum) || !network.read(weights)) throw new ModelError('Training diverged.');
    return { steps, loss: sum / steps };
  };
}
