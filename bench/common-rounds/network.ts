/** Softmax regression and small ReLU networks, in plain loops, since the benchmark trains thousands of them. */
import type { Random } from '../../src/lib/base/index.ts';

export interface Row {
  readonly x: readonly number[];
  readonly y: number;
}

export interface Score {
  readonly loss: number;
  readonly accuracy: number;
}

/** Each output has a weight for each input, and then a bias. */
interface Layer {
  readonly offset: number;
  readonly input: Float64Array;
  readonly output: Float64Array;
}

export const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());

export class Network {
  readonly size: number = 0;
  readonly #layers: Layer[] = [];
  readonly #input: Float64Array;
  readonly #output: Float64Array;
  readonly #errors: Float64Array;

  /** @param widths of the inputs, the hidden layers and the classes */
  constructor(widths: readonly number[]) {
    this.#input = new Float64Array(widths[0] ?? 0);
    this.#output = this.#input;
    this.#errors = new Float64Array(Math.max(...widths));
    for (const width of widths.slice(1)) {
      const layer = { offset: this.size, input: this.#output, output: new Float64Array(width) };
      this.#layers.push(layer);
      this.#output = layer.output;
      this.size += width * (layer.input.length + 1);
    }
  }

  firstWeights(random: Random): Float32Array {
    return Float32Array.from({ length: this.size }, () => (this.#layers.length === 1 ? 0 : 0.2 * normal(random)));
  }

  /** One step of SGD for each batch. */
  train(start: Float32Array, batches: readonly (readonly Row[])[], rate: number): Float32Array {
    const weights = new Float64Array(start);
    const next = new Float64Array(start);
    const backwards = this.#layers.toReversed();
    for (const batch of batches) {
      for (const { x, y } of batch) {
        this.#predict(weights, x);
        this.#output[y] = (this.#output[y] as number) - 1;
        for (const layer of backwards) this.#descend(layer, weights, next, rate / batch.length);
      }
      weights.set(next);
    }
    return new Float32Array(weights);
  }

  score(stored: Float32Array, rows: readonly Row[]): Score {
    const weights = new Float64Array(stored);
    let [loss, right] = [0, 0];
    for (const { x, y } of rows) {
      if (this.#predict(weights, x) === y) right++;
      loss -= Math.log(Math.max(1e-300, this.#output[y] as number));
    }
    return { loss: loss / rows.length, accuracy: right / rows.length };
  }

  get classes(): number {
    return this.#output.length;
  }

  scored(stored: Float32Array, rows: readonly Row[]): { readonly logits: Float32Array; readonly label: number }[] {
    const weights = new Float64Array(stored);
    return rows.map(({ x, y }) => {
      this.#predict(weights, x);
      const logits = new Float32Array(this.classes);
      for (let at = 0; at < logits.length; at++) logits[at] = Math.log(Math.max(1e-300, this.#output[at] as number));
      return { logits, label: y };
    });
  }

  /** Leaves the probabilities in the output. @returns the most likely class */
  #predict(weights: Float64Array, x: readonly number[]): number {
    for (let i = 0; i < x.length; i++) this.#input[i] = x[i] as number;
    for (const { offset, input, output } of this.#layers)
      for (let o = 0, at = offset; o < output.length; o++) {
        let sum = 0;
        for (let i = 0; i < input.length; i++) sum += (weights[at++] as number) * (input[i] as number);
        sum += weights[at++] as number;
        output[o] = output === this.#output || sum > 0 ? sum : 0;
      }
    return softmax(this.#output);
  }

  /** Takes the errors from the output of the layer, and leaves those of the layer before in its input. */
  #descend({ offset, input, output }: Layer, weights: Float64Array, next: Float64Array, rate: number): void {
    const errors = this.#errors.fill(0);
    for (let o = 0, at = offset; o < output.length; o++, at++) {
      const error = output[o] as number;
      for (let i = 0; i < input.length; i++, at++) {
        errors[i] = (errors[i] as number) + error * (weights[at] as number);
        next[at] = (next[at] as number) - rate * error * (input[i] as number);
      }
      next[at] = (next[at] as number) - rate * error;
    }
    for (let i = 0; i < input.length; i++) input[i] = (input[i] as number) > 0 ? (errors[i] as number) : 0;
  }
}

/** Works in place. @returns the index of the largest value */
function softmax(values: Float64Array): number {
  let top = 0;
  for (let i = 1; i < values.length; i++) if ((values[i] as number) > (values[top] as number)) top = i;
  const largest = values[top] as number;
  let sum = 0;
  for (let i = 0; i < values.length; i++) {
    values[i] = Math.exp((values[i] as number) - largest);
    sum += values[i] as number;
  }
  for (let i = 0; i < values.length; i++) values[i] = (values[i] as number) / sum;
  return top;
}
