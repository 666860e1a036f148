/** Clips the gradients of an adapter row by row, for DP-SGD. See ADR 0081. */
import type { Dataset, Examples, Labels, Rows } from '../../../data/index.ts';
import { type ClippingTrainer, clipFactor } from '../../runtime/trainer.ts';

const HEAD_ROWS = 16;

export interface RowClippingOptions {
  /** See AdapterSession.gradients. */
  readonly gradients: (
    features: Float32Array,
    labels: Labels,
  ) => { readonly flat: Float32Array; readonly weight: number; readonly embeddingNorm: number };
  readonly descend: (gradient: Float32Array, age: number, embeddingNorm: number) => void;
  /** For an encoder: public rows, whose embeddings set the learning rate of its head. Absent for a language model. */
  readonly headRows: Examples | undefined;
}

/**
 * The loss of a row is the mean over its predicted tokens in all pieces, or that of its label times the weight of its class.
 * Rows never share a run, so neither padding nor the scales of quantized activations carry anything from one to another.
 */
export function rowClipping({ gradients, descend, headRows }: RowClippingOptions): ClippingTrainer {
  let embeddingNorm: number | undefined;
  return {
    isRowByRow: true,
    addClipped(features, labels, clip, sum) {
      const { flat, weight: tokens } = gradients(features, labels);
      const divisor = headRows === undefined ? tokens : 1;
      let squares = 0;
      for (const value of flat) squares += value * value;
      const factor = clipFactor(squares / divisor ** 2, clip) / divisor;
      // 0 times NaN would end the training, and so reveal the row.
      if (factor > 0) for (let i = 0; i < sum.length; i++) sum[i] = (sum[i] as number) + factor * (flat[i] as number);
    },
    descend(gradient, age) {
      embeddingNorm ??= headRows === undefined ? 0 : gradients(headRows.features, headRows.labels).embeddingNorm;
      descend(gradient, age, embeddingNorm);
    },
  };
}

/** See RowClippingOptions.headRows. @param rows the training rows of the public table */
export function headRowsOf(shared: Dataset, rows: Rows): Examples {
  const some = rows.slice(0, HEAD_ROWS);
  return { features: shared.read(some), labels: Float32Array.from(some, (row) => shared.labels[row] as number) };
}
