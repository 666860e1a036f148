import type { TensorShape } from '../../../lib/codec/index.ts';
import { CodeFailedError } from '../errors.ts';
import { describe, sameTensor } from '../model/weight-layout.ts';
import type { CodeVersion } from '../version-types.ts';

/** The position of a tensor, and its two descriptions, such as `w [2, 3]` or `missing`. */
export interface DifferentTensor {
  readonly at: number;
  readonly found: string;
  readonly expected: string;
}

/** The first tensor whose name or shape is not the expected one; undefined if all are. */
export function firstDifferentTensor(
  tensors: readonly TensorShape[],
  wanted: readonly TensorShape[],
): DifferentTensor | undefined {
  for (let at = 0; at < Math.max(tensors.length, wanted.length); at++) {
    const [found, expected] = [tensors[at], wanted[at]];
    if (found === undefined || expected === undefined || !sameTensor(found, expected))
      return { at, found: describe(found), expected: describe(expected) };
  }
  return undefined;
}

/** @param what such as "the weights of round 3" @throws CodeFailedError that names the first tensor that differs from the first weights */
export function checkSameTensors(tensors: readonly TensorShape[], first: readonly TensorShape[], what: string): void {
  const different = firstDifferentTensor(tensors, first);
  if (different === undefined) return;
  const { at, found, expected } = different;
  throw new CodeFailedError(
    `In ${what}, tensor ${at} is ${found}, but in the first weights it is ${expected}. Return the same tensors each time.`,
  );
}

/** @throws CodeFailedError unless the version of `architecture.from` can take the place of the first weights */
export function checkSavedVersion(first: readonly TensorShape[], frozen: string | undefined, saved: CodeVersion): void {
  const fix = 'Let the code build the model of that version, or create the Model without architecture.from.';
  const different = firstDifferentTensor(first, saved.stream.shapes);
  if (different !== undefined)
    throw new CodeFailedError(
      `Tensor ${different.at} of the code is ${different.found}, but in architecture.from it is ${different.expected}. ${fix}`,
    );
  if (frozen !== saved.frozen)
    throw new CodeFailedError(`The code has other frozen tensors than the version of architecture.from. ${fix}`);
}
