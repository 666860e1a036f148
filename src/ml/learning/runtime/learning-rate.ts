/**
 * The learning rate at an age of the model. It decays as 1 / (1 + age / decaySteps) (Robbins and Monro 1951), so it is half of the first
 * one after `decaySteps` updates. All validators follow the same schedule, since models are exchanged with their age.
 *
 * @param first learning rate of the first update
 * @param decaySteps number of updates; undefined: the rate is constant
 * @param age number of updates before this one
 */
export function rateAt(first: number, decaySteps: number | undefined, age: number): number {
  return decaySteps === undefined ? first : first / (1 + age / decaySteps);
}
