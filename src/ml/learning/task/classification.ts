import type * as Core from '@tensorflow/tfjs-core';
import type { Labels } from '../../data/index.ts';
import { ClassMeter } from './class-metrics.ts';
import { argMax, crossEntropy, hinge, softmax } from './logits.ts';
import type { Task } from './task.ts';
import type { TaskOptions } from './task-options.ts';

/** Predicts one of `classes` classes. The loss is the cross-entropy, or the hinge loss for the preset pegasos. */
export function classification({ architecture, classes, classWeights }: TaskOptions): Task {
  const isHinge = architecture.preset === 'pegasos';
  const loss = isHinge ? hinge : crossEntropy;
  const weight = (label: number): number => classWeights?.[label] ?? 1;
  const isWeighted = classWeights !== undefined;
  return {
    output: {
      units: classes,
      activation: 'softmax',
      description: 'one number for each class',
      purpose: 'predict classes',
    },
    lossName: isHinge ? 'hinge' : 'crossEntropy',
    // All classes are equally likely: ln(classes) for the cross-entropy, 1 for the hinge loss.
    baselineLoss: loss(new Float32Array(classes), 0),
    lossFactor: 1.5,
    // Not a share of the baseline loss: validators of all releases must vote alike for any number of classes.
    lossMargin: 0.25,
    weight,
    targets: (labels) => oneHot(labels, classes, weight),
    batchLoss: (core, logits, targets) =>
      isHinge ? meanHinge(core, logits, targets) : meanCrossEntropy(core, logits, targets, isWeighted),
    loss,
    accuracy: (logits, label) => Number(argMax(logits) === label),
    predict: softmax,
    createMeter: () => new ClassMeter(classes),
  };
}

/** For each label, its weight at its position and 0 elsewhere. */
function oneHot(labels: Labels, classes: number, weight: Task['weight']): Float32Array {
  const targets = new Float32Array(labels.length * classes);
  labels.forEach((label, i) => {
    targets[i * classes + label] = weight(label);
  });
  return targets;
}

/** Mean cross-entropy, with its gradient weight * softmax - targets. Automatic differentiation would take a fifth of a small network's step. */
function meanCrossEntropy(
  core: typeof Core,
  logits: Core.Tensor,
  targets: Core.Tensor,
  isWeighted: boolean,
): Core.Scalar {
  const rows = targets.shape[0] as number;
  const weighted = (x: Core.Tensor): Core.Tensor => (isWeighted ? core.mul(x, core.sum(targets, -1, true)) : x);
  return core.customGrad<Core.Scalar>((...inputs) => {
    const [x, save] = inputs as [Core.Tensor, Core.GradSaveFunc];
    const logs = core.logSoftmax(x);
    save([logs]);
    return {
      value: core.div(core.sum(core.mul(targets, logs)), -rows),
      // The first argument is always 1, since nothing is computed from the loss.
      gradFunc: (_, [saved]) => core.div(core.sub(weighted(core.exp(saved as Core.Tensor)), targets), rows),
    };
  })(logits);
}

/** Mean hinge loss of records with two logits each. */
function meanHinge(core: typeof Core, logits: Core.Tensor, targets: Core.Tensor): Core.Scalar {
  const weights = core.sum(targets, -1, true);
  // +weight for the label, -weight for the other class.
  const margins = core.sum(core.mul(logits, core.sub(core.mul(targets, 2), weights)), -1, true);
  return core.mean(core.relu(core.sub(weights, margins))) as Core.Scalar;
}
