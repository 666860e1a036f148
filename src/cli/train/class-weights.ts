/** The flag `--class-weights`, and what it sets in `learning.classWeights`. Pure. */
import type { ClassWeights } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { indexOfName, listed } from '../../ml/data/index.ts';
import type { FileInspection } from './inspect.ts';

export interface ClassWeightFlags {
  /** `balanced`, `none`, or weights by class, such as `fraud=10,unclear=2`. */
  readonly classWeights?: string | undefined;
}

type Classes = Pick<FileInspection, 'task' | 'classes'>;

const WEIGHT = /^\d{1,9}(\.\d{1,9})?$/;

/** The fields of `spec.learning` for a new Model. @throws CommandError */
export function classWeightFields(flags: ClassWeightFlags, found: Classes): { readonly classWeights?: ClassWeights } {
  const classWeights = flags.classWeights === undefined ? undefined : weightsOf(flags.classWeights, found);
  return classWeights === undefined ? {} : { classWeights };
}

/**
 * Adds the flag to the merge patch for `spec.learning` of a Model that exists. The flag replaces all its weights.
 * @throws CommandError
 */
export function withClassWeights(
  patch: object | undefined,
  flags: ClassWeightFlags,
  found: Classes,
  before: ClassWeights | undefined,
): object | undefined {
  if (flags.classWeights === undefined) return patch;
  const wanted = weightsOf(flags.classWeights, found);
  if (wanted === undefined) return { ...patch, classWeights: null };
  if (before === undefined) return { ...patch, classWeights: wanted };
  // A merge patch keeps every field that it does not set to null.
  const removed = Object.fromEntries(Object.keys(before.byClass ?? {}).map((name) => [name, null]));
  const byClass = wanted.byClass === undefined ? null : { ...removed, ...wanted.byClass };
  return { ...patch, classWeights: { balanced: wanted.balanced ?? null, byClass } };
}

/** @returns undefined for `none` */
function weightsOf(text: string, { task, classes }: Classes): ClassWeights | undefined {
  if (task !== 'classification')
    throw usageError(
      `--class-weights is for classes, but the task is ${task}.`,
      task === 'regression' ? 'Leave it out. If the labels are classes, add --task classification.' : 'Leave it out.',
    );
  const word = text.trim().toLowerCase();
  if (word === 'none') return undefined;
  if (word === 'balanced') return { balanced: true };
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
