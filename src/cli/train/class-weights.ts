/** The flag `--class-weights`, and what it sets in `learning.classWeights`. Pure. */
import type { ClassWeights, Model } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { indexOfName, listed } from '../../ml/data/index.ts';
import { nameTaken } from './earlier-model.ts';
import type { FileInspection } from './inspect.ts';

export interface ClassWeightFlags {
  /** `balanced`, or weights by class, such as `fraud=10,unclear=2`. */
  readonly classWeights?: string | undefined;
}

type Classes = Pick<FileInspection, 'task' | 'classes'>;

const WEIGHT = /^\d{1,9}(\.\d{1,9})?$/;

/** The fields of `spec.learning` for a new Model. @throws CommandError */
export const classWeightFields = (flags: ClassWeightFlags, found: Classes): { readonly classWeights?: ClassWeights } =>
  flags.classWeights === undefined ? {} : { classWeights: weightsOf(flags.classWeights, found) };

/**
 * A Model that exists keeps its class weights. It has already fitted the few rows of a rare class, so with more weight on them it
 * overfits before it has learned to predict that class.
 * @throws CommandError if the flag asks for other weights
 */
export function checkSameClassWeights(model: Model, flags: ClassWeightFlags, found: Classes): void {
  const [wanted, present] = [classWeightFields(flags, found).classWeights, model.spec.learning.classWeights];
  if (wanted === undefined || deepEqual(wanted, present)) return;
  if (present === undefined) throw nameTaken(model, 'has no --class-weights.');
  const pairs = Object.entries(present.byClass ?? {}).map(([name, weight]) => `${name}=${weight}`);
  throw nameTaken(model, `has --class-weights ${present.balanced ? 'balanced' : printable(pairs.join(','))}.`);
}

function weightsOf(text: string, { task, classes }: Classes): ClassWeights {
  if (task !== 'classification')
    throw usageError(
      `--class-weights is for classes, but the task is ${task}.`,
      task === 'regression' ? 'Leave it out. If the labels are classes, add --task classification.' : 'Leave it out.',
    );
  if (text.trim().toLowerCase() === 'balanced') return { balanced: true };
  const byClass = new Map<string, string>();
  for (const [given, weight] of pairsOf(text)) {
    const name = classes[indexOfName(classes, given)];
    if (name === undefined)
      throw usageError(
        printable(`--class-weights names the class "${given}", but the classes of the file are ${listed(classes)}.`),
        'Use these names.',
      );
    if (byClass.has(name))
      throw usageError(printable(`--class-weights names the class "${name}" twice.`), 'Give it one weight.');
    byClass.set(name, weight);
  }
  return { byClass: Object.fromEntries(byClass) };
}

/** The name of a class can have commas and equals signs. So `<=50K=2,late, unpaid=3` has two pairs. */
function pairsOf(text: string): readonly (readonly [name: string, weight: string])[] {
  const pairs: [string, string][] = [];
  let pieces: string[] = [];
  for (const piece of text.split(',')) {
    const at = piece.lastIndexOf('=');
    const weight = piece.slice(at + 1).trim();
    if (at >= 0 && WEIGHT.test(weight) && Number(weight) > 0) {
      pairs.push([[...pieces, piece.slice(0, at)].join(',').trim(), weight]);
      pieces = [];
    } else {
      pieces.push(piece);
    }
  }
  if (pieces.length === 0) return pairs;
  throw usageError(
    `--class-weights has "${printable(pieces.join(','))}", which is not a class with a weight above 0.`,
    'Write --class-weights balanced, or weights as in --class-weights fraud=10,unclear=2.5',
  );
}
