import { type GraphBuilder, gradientsOf, type Tensor, type Value } from '../../graph/index.ts';
import type { DecoderValues } from '../decoder/types.ts';

export interface TokenLosses {
  /** The loss of each predicted token, and then those of padding. */
  readonly evaluated: Value;
  /** The same, for a graph with gradients. */
  readonly losses: Value;
  /** The gradient of their weighted sum by the last hidden state. */
  readonly byHidden: Value;
}

/** Adds the loss of a decoder to a graph. Only the logits of one piece of the tokens exist at a time. */
export function tokenLosses(
  g: GraphBuilder,
  { hidden, logits }: DecoderValues,
  hiddenSize: number,
  pieces = 1,
): TokenLosses {
  const inPieces = (name: string, type: 'int32' | 'float32'): readonly Value[] => {
    const all = g.input(name, type, ['predicted']);
    return pieces === 1 ? [all] : g.split(all, pieces, 0);
  };
  const [targets, weights] = [inPieces('targets', 'int32'), inPieces('weights', 'float32')];
  const parts = inPieces('picked', 'int32').map((rows, at) => {
    const picked = g.gather(hidden, rows);
    const evaluated = g.crossEntropy(logits(picked), targets[at] as Value);
    const byPicked = gradientsOf(g, evaluated, weights[at] as Value, [picked]);
    if (pieces === 1) return { evaluated, losses: evaluated, byPicked };
    // Whichever of the two were left for later would keep the logits.
    return { evaluated, losses: g.after(evaluated, byPicked), byPicked: byPicked.map((d) => g.after(d, [evaluated])) };
  });
  const joined = (key: 'evaluated' | 'losses'): Value => {
    const all = parts.map((part) => part[key]);
    return pieces === 1 ? (all[0] as Value) : g.concat(all, 0);
  };
  // No row counts twice, so the gradient of Gather is another Gather, with a row of zeros for the others.
  const zeros = g.constant({ shape: [1, hiddenSize], data: new Float32Array(hiddenSize) });
  const rows = g.concat([zeros, ...parts.flatMap(({ byPicked }) => byPicked)], 0);
  const byHidden = g.gather(rows, g.input('places', 'int32', ['padded']));
  return { evaluated: joined('evaluated'), losses: joined('losses'), byHidden };
}

/**
 * The inputs of {@link tokenLosses}. Padding of the weight 0 makes the pieces equal.
 * @param rows of the hidden state, of which `picked` names those that predict `targets`
 */
export function labelFeeds({ picked, targets }: Record<'picked' | 'targets', Int32Array>, rows: number, pieces = 1) {
  const places = new Int32Array(rows);
  for (const [place, row] of picked.entries()) places[row] = place + 1;
  const length = pieces * Math.ceil(picked.length / pieces);
  const padded = (values: Int32Array): Tensor<Int32Array> =>
    vector(Int32Array.from({ length }, (_, at) => values[at] ?? 0));
  const weights = vector(new Float32Array(length).fill(1, 0, picked.length));
  return { picked: padded(picked), places: vector(places), targets: padded(targets), weights };
}

export const vector = <Data extends Float32Array | Int32Array>(data: Data): Tensor<Data> => ({
  shape: [data.length],
  data,
});
