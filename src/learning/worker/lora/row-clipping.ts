/** Clips the gradients of an adapter row by row, for DP-SGD. See ADR 0081. */
import type { Examples, Labels } from '../../../data/index.ts';
import { type ClippingTrainer, clipFactor } from '../../runtime/trainer.ts';

/** A text can have any number of pieces, and the worker must show that it is alive between them. */
const PIECES_AT_ONCE = 4;

export interface RowClippingOptions {
  /** See AdapterSession.gradients. */
  readonly gradients: (
    features: Float32Array,
    labels: Labels,
  ) => { readonly flat: Float32Array; readonly weight: number; readonly embeddingNorm: number };
  readonly descend: (gradient: Float32Array, age: number, embeddingNorm: number) => void;
  /** For an encoder: public rows, whose embeddings set the learning rate of its head. Absent for a language model. */
  readonly headRows: Examples | undefined;
  readonly onProgress: () => void;
}

/**
 * The loss of a row is the mean over its predicted tokens in all pieces, or that of its label times the weight of its class.
 * Rows never share a run, so neither padding nor the scales of quantized activations carry anything from one to another.
 */
export function rowClipping({ gradients, descend, headRows, onProgress }: RowClippingOptions): ClippingTrainer {
  let row = new Float64Array();
  let embeddingNorm: number | undefined;
  return {
    isRowByRow: true,
    addClipped(features, labels, clip, sum) {
      row = row.length === sum.length ? row.fill(0) : new Float64Array(sum.length);
      const columns = features.length / labels.length;
      let tokens = 0;
      for (let from = 0; from < labels.length; from += PIECES_AT_ONCE) {
        const to = from + PIECES_AT_ONCE;
        const { flat, weight } = gradients(features.subarray(from * columns, to * columns), labels.subarray(from, to));
        addScaled(row, flat, 1);
        tokens += weight;
        onProgress();
      }
      const divisor = headRows === undefined ? tokens : 1;
      let squares = 0;
      for (const value of row) squares += value * value;
      const factor = clipFactor(squares / divisor ** 2, clip) / divisor;
      // 0 times NaN would end the training, and so reveal the row.
      if (factor > 0) addScaled(sum, row, factor);
    },
    descend(gradient, age) {
      embeddingNorm ??= headRows === undefined ? 0 : gradients(headRows.features, headRows.labels).embeddingNorm;
      descend(gradient, age, embeddingNorm);
    },
  };
}

function addScaled(into: Float64Array, values: Float32Array | Float64Array, factor: number): void {
  for (let i = 0; i < into.length; i++) into[i] = (into[i] as number) + factor * (values[i] as number);
}
