import type { Graph } from '../../graph/index.ts';

/** For the backward pass, about this many numbers are kept for each input and output of a linear layer. */
const KEPT_NUMBERS = 3;
/** Attention keeps about this many matrices of tokens by tokens for each head. */
const KEPT_SCORES = 2;
const HEAD_SIZE = 64;

/** What a model costs, estimated from its linear layers. */
export interface Costs {
  /** Multiplications for one token in the forward pass. It is the same on every machine. */
  readonly work: number;
  /** Memory for training on this number of sequences of this length at once. */
  activationBytes(sequences: number, tokens: number): number;
}

/** @param graph a forward pass */
export function costsOf({ nodes, weights }: Graph): Costs {
  const matrices = nodes.flatMap(({ op, inputs: [, matrix = ''] }) => {
    const [rows, columns] = (op === 'Gemm' && weights.get(matrix)?.shape) || [];
    return rows === undefined || columns === undefined ? [] : [{ rows, columns }];
  });
  return costsOfMatrices(matrices, nodes.filter(({ op }) => op === 'Softmax').length);
}

/** @param attentions the number of layers with attention */
export function costsOfMatrices(
  matrices: readonly Readonly<Record<'rows' | 'columns', number>>[],
  attentions: number,
): Costs {
  const sides = matrices.reduce((sum, { rows, columns }) => sum + rows + columns, 0);
  const width = matrices.reduce((widest, { rows, columns }) => Math.max(widest, Math.min(rows, columns)), 0);
  const heads = attentions * Math.ceil(width / HEAD_SIZE);
  return {
    work: matrices.reduce((sum, { rows, columns }) => sum + rows * columns, 0),
    activationBytes: (sequences, tokens) =>
      Float32Array.BYTES_PER_ELEMENT * sequences * tokens * (KEPT_NUMBERS * sides + KEPT_SCORES * heads * tokens),
  };
}
