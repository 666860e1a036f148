import { seeded, seedOf } from '../../../../../lib/base/index.ts';
import { Batches, ModelError } from '../../../../data/index.ts';
import type { Participant } from '../../../exchange/participant.ts';
import { Rounds } from '../../../rounds/rounds.ts';
import { writeTaskSetup } from '../../../rounds/setup.ts';
import { resultBytesOf } from '../../../rounds/task-format.ts';
import type { FeatureContext } from '../../built-in-model.ts';
import { LoraModel } from '../../lora/lora-model.ts';
import { NO_PAST } from '../../lora/schedule.ts';
import { lossCheckOf } from './loss-check.ts';

/** Returns what creates the Rounds of a model. A Model without workers never calls it. That throws ModelError. */
export function prepareRounds({ prepared, model }: FeatureContext): (participant: Participant) => Rounds {
  const { options, compiled, tables, blueprint, epochs } = prepared;
  const { train, scaling, validation, own } = model.rows;
  const validators = (): number => model.validators;
  // The function must not keep the options, which have the data files.
  const { name, uid, spec } = options.model;
  const { index } = options.partition;
  return (participant) => {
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
      ...blueprint,
      name,
      columns,
      classes,
      weights: layout.size,
      targetScaling: task.output.scaling,
      classWeights: classWeights && Array.from({ length: classes }, (_, label) => task.weight(label)),
    });
    const random = seeded(seedOf(`${uid}/${index}/${participant.own.age}/workers`));
    // The host's own part would be too small for many workers.
    const rows = new Batches(tables.shared, train, scaling, 1, random);
    return new Rounds({
      layout,
      columns,
      batchSize,
      localSteps,
      random,
      validators,
      setup: { bytes, needsBase: blueprint.adapter !== undefined, resultBytes: resultBytesOf(layout.size) },
      own: participant.own,
      advance: (weights, steps) => participant.advance(weights, steps),
      state: () => ({ optimizer: compiled.state(), past: epochs?.past() ?? NO_PAST }),
      asTask: (steps) => (compiled instanceof LoraModel ? compiled.withoutMomentum(steps) : steps()),
      firstAge: () => epochs?.firstAge() ?? 0,
      lastAge: () => epochs?.lastAge(validators()) ?? Number.POSITIVE_INFINITY,
      nextRow: () => rows.next(),
      isWorse: lossCheckOf(compiled, validation, random),
    });
  };
}
