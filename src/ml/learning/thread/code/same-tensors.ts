import type { NamedTensor } from '../../../../lib/codec/index.ts';
import { CodeFailedError } from '../../errors.ts';
import { describe, sameTensor } from '../../model/weight-layout.ts';

type NamedShape = Pick<NamedTensor, 'name' | 'shape'>;

/** @param what such as "the weights of round 3" @throws CodeFailedError that names the first tensor that differs from the first weights */
export function checkSameTensors(tensors: readonly NamedShape[], first: readonly NamedShape[], what: string): void {
  for (let at = 0; at < Math.max(tensors.length, first.length); at++) {
    const [tensor, expected] = [tensors[at], first[at]];
    if (tensor === undefined || expected === undefined || !sameTensor(tensor, expected))
      throw new CodeFailedError(
        `In ${what}, tensor ${at} is ${describe(tensor)}, but in the first weights it is ${describe(expected)}. Return the same tensors each time.`,
      );
  }
}
