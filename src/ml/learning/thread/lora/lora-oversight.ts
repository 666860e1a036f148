import { shuffle } from '../../../../lib/base/index.ts';
import { isAdapterTensor } from '../../../pretrained/index.ts';
import { BudgetGuard } from '../../exchange/budget-guard.ts';
import type { LearnableModelSpec } from '../../spec.ts';
import type { Oversight } from '../oversight.ts';
import type { EvaluationPlan } from './evaluation-plan.ts';
import type { LoraModel } from './lora-model.ts';

/** How much a merge may raise the loss per token. A row has many tokens, so this loss is steadier than that of labels. */
const TOKEN_TOLERANCE = 0.1;
/** Training on a token takes about this many times as long as evaluating it, since the base needs no gradients. */
const TRAINING_COST = 2;
/**
 * A head and half of its adapter start at zero, so gradients reach all weights only after this many steps. Auditors would take an earlier
 * update for a shortcut.
 */
const DORMANT_STEPS = 2;

/** Evaluates as little as possible, because a step of a pretrained model takes seconds. */
export function loraOversight<Example>(
  model: LoraModel<Example>,
  plan: EvaluationPlan,
  spec: LearnableModelSpec,
): Oversight {
  const { layout, task, tokens } = model;
  // A pooled adapter moves the weights less. With other partitions, harm to the rows of others would not show in the training loss.
  const mayBeCalm = spec.learning.merge === 'pooled' && spec.data.partition === 'iid';
  return {
    referenceRows: plan.referenceRows,
    validationGap: plan.validationGap,
    firstClaimedAge: layout.slots.every(isAdapterTensor) ? 0 : DORMANT_STEPS,
    repeating(validators, compute) {
      const own = { validators: model.validators, trained: tokens.trained };
      model.validators = validators;
      try {
        return compute();
      } finally {
        model.validators = own.validators;
        tokens.trained = own.trained;
      }
    },
    exchange({ reference, sampleOf, evaluator, random, train, validators }) {
      let judging = 0;
      const guard = new BudgetGuard({
        ends: [layout.slots.find((slot) => !isAdapterTensor(slot))?.offset ?? layout.size, layout.size],
        tolerance: task.lossName === 'tokenCrossEntropy' ? TOKEN_TOLERANCE : task.lossMargin,
        // With privacy, every adapter is evaluated. A budget would reveal the number of tokens in the sampled rows.
        work: () =>
          model.clipping ? { training: 0, judging: 0 } : { training: TRAINING_COST * tokens.trained, judging },
        compare(own, merged) {
          const sample = sampleOf(shuffle(reference.slice(), random).subarray(0, plan.judgedRows));
          const before = tokens.evaluated;
          const losses = [evaluator.evaluate(own, sample).loss, evaluator.evaluate(merged, sample).loss] as const;
          judging += tokens.evaluated - before;
          return losses;
        },
      });
      const voted = sampleOf(reference.subarray(0, plan.referenceRows));
      return {
        guard,
        trainee: {
          layout,
          baselineLoss: task.baselineLoss,
          referenceLoss: (weights) => evaluator.evaluate(weights, voted).loss,
          train(weights, age) {
            const before = weights.slice();
            model.validators = validators();
            const result = train(weights, age);
            if (result.steps > 0) guard.trained(before, weights, mayBeCalm ? result.loss : undefined);
            return result;
          },
        },
        // Otherwise the running average would be evaluated in every round.
        isDrifting: () => false,
      };
    },
  };
}
