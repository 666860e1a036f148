import type { Draw } from './audited-rows.ts';
import type { Start } from './start-state.ts';
import type { Stepper } from './stepper.ts';

/** Honest models differ in their dead units, but not by this much. */
const MIN_SHARE = 1 / 4;

/** A true update, and the weights of the validator that has repeated it. */
export interface Effort {
  readonly start: Start;
  readonly end: Float32Array;
  readonly draw: Draw;
  readonly age: number;
  readonly own: Float32Array;
}

/**
 * Whether rows have changed the weights. A claimant chooses its start state. In a model whose units are dead, momentum and decay still
 * move every weight, but the result is known without computing a step. So the weights that depend on the rows are counted, and compared
 * with those of the own model, since embeddings and frozen layers have few.
 */
export function isChangedByRows(stepper: Stepper, { start, end, draw, age, own }: Effort): boolean {
  if (differences(start.weights, end) === 0) return false;
  const other = { ...draw, validator: '', partition: { index: 0, of: 1 } };
  // Without a velocity, clipping it cannot make all weights depend on a few gradients.
  const optimizer = new Uint8Array(stepper.optimizerBytes);
  const dependent = (weights: Float32Array): number => {
    const [a, b] = [draw, other].map((each) =>
      stepper.try({ start: { weights, optimizer }, draw: each, age, steps: 1 }),
    );
    return a instanceof Float32Array && b instanceof Float32Array ? differences(a, b) : 0;
  };
  const count = dependent(start.weights);
  return count >= MIN_SHARE * end.length || count >= MIN_SHARE * dependent(own);
}

function differences(a: Float32Array, b: Float32Array): number {
  let count = 0;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) count++;
  return count;
}
