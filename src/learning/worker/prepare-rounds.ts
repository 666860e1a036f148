import { seeded, seedOf, shuffle } from '../../base/index.ts';
import { Batches, ModelError } from '../../data/index.ts';
import type { Participant } from '../exchange/participant.ts';
import { Rounds } from '../rounds/rounds.ts';
import { writeTaskSetup } from '../rounds/setup.ts';
import { resultBytesOf } from '../rounds/task-format.ts';
import type { EngineRows } from './engine-rows.ts';
import { Evaluator } from './evaluator.ts';
import type { Prepared } from './prepared.ts';

/** The loss check evaluates two models on this share of the rows that the host has trained on, and so takes about that share of time. */
const CHECKED_SHARE = 1 / 8;
/** A row of a language model has many tokens. */
const MIN_CHECKED_ROWS = { generation: 2, labelled: 32 } as const;

/** Returns what creates the Rounds of an Engine. A Model without workers never calls it. That throws ModelError. */
export function prepareRounds(
  { options, compiled, tables, blueprint, epochs }: Prepared,
  { train, scaling, validation, own }: EngineRows,
  participant: Participant,
  validators: () => number,
): () => Rounds {
  // The function must not keep the options, which have the data files.
  const { name, uid, spec } = options.model;
  const { index } = options.partition;
  return () => {
    const { batchSize, localSteps, privacy, audit, classWeights } = spec.learning;
    if (blueprint === undefined || spec.data.partition === 'own' || (own ?? privacy ?? audit) !== undefined)
      throw new ModelError(
        'Workers cannot train with own data, privacy, audits or a pipeline. Remove learning.workers.',
      );
    if (validation === undefined)
      throw new ModelError('The results of workers are checked on validation rows. Set data.split.validationRows.');
    const { columns, classes } = tables.shared;
    const { layout, task } = compiled;
    const bytes = writeTaskSetup({
      ...{ ...blueprint, name, columns, classes, weights: layout.size, targetScaling: task.output.scaling },
      classWeights: classWeights && Array.from({ length: classes }, (_, label) => task.weight(label)),
    });
    const random = seeded(seedOf(`${uid}/${index}/${participant.own.age}/workers`));
    // The host's own part would be too small for many workers.
    const rows = new Batches(tables.shared, train, scaling, 1, random);
    const evaluator = new Evaluator(compiled);
    const positions = Int32Array.from({ length: validation.size }, (_, at) => at);
    const fewest = MIN_CHECKED_ROWS[spec.task === 'generation' ? 'generation' : 'labelled'];
    return new Rounds({
      ...{ layout, columns, batchSize, localSteps, random, validators },
      setup: { bytes, needsBase: blueprint.adapter !== undefined, resultBytes: resultBytesOf(layout.size) },
      own: participant.own,
      advance: (weights, steps) => participant.advance(weights, steps),
      optimizerState: () => compiled.state(),
      lastAge: () => epochs?.lastAge(validators()) ?? Number.POSITIVE_INFINITY,
      nextRow: () => rows.next(),
      isNoWorse(next, present, trained) {
        const sample = validation.subset(
          shuffle(positions, random).subarray(0, Math.max(fewest, trained * CHECKED_SHARE)),
        );
        return evaluator.evaluate(next, sample).loss <= evaluator.evaluate(present, sample).loss;
      },
    });
  };
}
