import type { Graph } from '../../graph/index.ts';

/** For the backward pass, about this many numbers are kept for each input and output of a linear layer. */
const KEPT_NUMBERS = 3;
/** Attention keeps about this many matrices of tokens by tokens for each head. */
const KEPT_SCORES = 2;
const HEAD_SIZE = 64;
/** Training and evaluation together have about this many copies of the scores or logits that they work on. */
const WORKING_COPIES = 6;
/** The logits of one piece of the loss. Each piece reads the whole head. */
const PIECE_LOGITS = 2 ** 24;
export const LAYER_NUMBER = /\.(\d{1,4})\./;

/** Into how many pieces the loss of a row is divided. */
export const lossPieces = (tokens: number, vocabulary: number): number =>
  Math.ceil((tokens * vocabulary) / PIECE_LOGITS);

/** The heads whose scores are computed together when activations are recomputed. Default: as the shapes of the matrices suggest. */
type HeadsAtOnce = number | 'all';

/** What a model costs, estimated from its linear layers. */
export interface Costs {
  /** Multiplications for one token in the forward pass. It is the same on every machine. */
  readonly work: number;
  /** Memory for training on this number of sequences of this length at once. */
  activationBytes(sequences: number, tokens: number): number;
  /** The same for one sequence, if activations are recomputed. */
  recomputedBytes(tokens: number): number;
}

/** @param graph a forward pass */
export function costsOf({ nodes, weights }: Graph, atOnce?: HeadsAtOnce): Costs {
  const matrices = nodes.flatMap(({ op, inputs: [, matrix = ''] }) => {
    const [rows, columns] = (op === 'Gemm' && weights.get(matrix)?.shape) || [];
    return rows === undefined || columns === undefined ? [] : [{ name: matrix, rows, columns }];
  });
  return costsOfMatrices(matrices, nodes.filter(({ op }) => op === 'Softmax').length, atOnce);
}

/** @param attentions the number of layers with attention */
export function costsOfMatrices(
  matrices: readonly { readonly name: string; readonly rows: number; readonly columns: number }[],
  attentions: number,
  atOnce?: HeadsAtOnce,
): Costs {
  const sides = matrices.reduce((sum, { rows, columns }) => sum + rows + columns, 0);
  const width = matrices.reduce((widest, { rows, columns }) => Math.max(widest, Math.min(rows, columns)), 0);
  const heads = attentions * Math.ceil(width / HEAD_SIZE);
  const inLayers = matrices.filter(({ name }) => LAYER_NUMBER.test(name));
  const layerSides = inLayers.reduce((sum, { rows, columns }) => sum + rows + columns, 0) / Math.max(1, attentions);
  const narrowest = inLayers.reduce((least, { rows, columns }) => Math.min(least, rows, columns), width);
  const group = atOnce === 'all' ? Math.ceil(width / HEAD_SIZE) : (atOnce ?? width / Math.max(1, narrowest));
  const vocabulary = matrices.reduce((most, { rows }) => Math.max(most, rows), 0);
  return {
    recomputedBytes(tokens) {
      const working = WORKING_COPIES * Math.max(group * tokens ** 2, Math.min(PIECE_LOGITS, tokens * vocabulary));
      return Float32Array.BYTES_PER_ELEMENT * (tokens * (attentions * width + KEPT_NUMBERS * layerSides) + working);
    },
    work: matrices.reduce((sum, { rows, columns }) => sum + rows * columns, 0),
    activationBytes: (sequences, tokens) =>
      Float32Array.BYTES_PER_ELEMENT * sequences * tokens * (KEPT_NUMBERS * sides + KEPT_SCORES * heads * tokens),
  };
}
