import type { Sample } from '../../data/index.ts';
import { crossEntropy, greatest, hinge, softmax } from '../model/logits.ts';
import type { Network } from '../model/network.ts';
import { allFinite } from '../model/weight-layout.ts';
import type { Evaluation, ModelInit } from '../types.ts';

/** Rows that are evaluated at once. */
const BATCH = 512;

/** Measures weights on labelled rows, and predicts with them. It writes them into the network. */
export class Evaluator {
  readonly #network: Network;
  readonly #classes: number;
  readonly #loss: (logits: Float32Array, label: number) => number;

  constructor(network: Network, classes: number, { spec }: ModelInit) {
    this.#network = network;
    this.#classes = classes;
    this.#loss = spec.architecture.preset === 'pegasos' ? hinge : crossEntropy;
  }

  /** Loss of a model that guesses. */
  get guessing(): number {
    return this.#loss(new Float32Array(this.#classes), 0);
  }

  evaluate(weights: Float32Array, sample: Sample): Evaluation {
    this.#network.write(weights);
    return this.#measure(sample);
  }

  /** The same for what `mergeInto` would make of the weights; needs no memory for it. */
  evaluateMerged(weights: Float32Array, received: Float32Array, share: number, sample: Sample): Evaluation {
    this.#network.write(weights);
    this.#network.blend(received, share);
    return this.#measure(sample);
  }

  #measure(sample: Sample): Evaluation {
    let loss = 0;
    let right = 0;
    for (let start = 0; start < sample.size; start += BATCH) {
      const { features, labels } = sample.again(start, start + BATCH);
      const logits = this.#network.logits(features);
      labels.forEach((label, i) => {
        const row = this.#row(logits, i);
        loss += this.#loss(row, label);
        if (greatest(row) === label) right++;
      });
    }
    return { loss: loss / sample.size, accuracy: right / sample.size };
  }

  /** Class probabilities of so many rows of scaled features; undefined for a row whose logits are not finite. */
  predict(weights: Float32Array, features: Float32Array, rows: number): (number[] | undefined)[] {
    this.#network.write(weights);
    const logits = this.#network.logits(features);
    return Array.from({ length: rows }, (_, i) => {
      const row = this.#row(logits, i);
      return allFinite(row) ? softmax(row) : undefined;
    });
  }

  #row(logits: Float32Array, row: number): Float32Array {
    return logits.subarray(row * this.#classes, (row + 1) * this.#classes);
  }
}
