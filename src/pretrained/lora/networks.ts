import type { Lora } from '../../api/index.ts';
import { type Graph, GraphBuilder, gradientsOf, type Tensor, type Value } from '../../graph/index.ts';
import type { DecoderModel, DecoderValues } from '../decoder/types.ts';
import type { EncoderModel, PreparedInput } from '../encoder/types.ts';

/** A tensor that is trained. It is an input of the graphs. */
interface Parameter {
  readonly name: string;
  readonly shape: readonly number[];
  readonly value: Value;
}

export type Feeds = Readonly<Record<string, Tensor<Float32Array | Int32Array>>>;

/** A pretrained model with an adapter and a loss. */
export interface AdapterNetwork<Example> {
  /** The adapter, and then the head if there is one. */
  readonly parameters: readonly Omit<Parameter, 'value'>[];
  /** Has the output `losses`, and for each parameter the gradient of their weighted sum. */
  readonly training: Graph;
  /** Has the output `outputs`. */
  readonly evaluation: Graph;
  tokensOf(example: Example): number;
  /** All inputs but the parameters. `weights` has one number for each loss. */
  feeds(batch: readonly Example[]): Feeds & { readonly weights: Tensor };
  /** Divides `outputs` among the examples. */
  outputsOf(batch: readonly Example[], outputs: Float32Array): readonly Float32Array[];
}

/** The linear layer on the embeddings of an encoder. */
export interface HeadOptions {
  readonly units: number;
  readonly loss: 'crossEntropy' | 'meanSquaredError';
}

export interface LabelledInput {
  readonly input: PreparedInput;
  /** The index of a class, or a quantity. */
  readonly target: number;
  readonly weight: number;
}

/** The outputs of an example are those of the head. @throws PretrainedError */
export function encoderNetwork(model: EncoderModel, lora: Lora, head: HeadOptions): AdapterNetwork<LabelledInput> {
  const g = new GraphBuilder();
  const { embeddings, adapter } = model.forward(g, lora);
  const parameter = (name: string, shape: readonly number[]): Parameter => {
    return { name, shape, value: g.input(name, 'float32', shape) };
  };
  const kernel = parameter('head/kernel', [model.dimensions, head.units]);
  const bias = parameter('head/bias', [head.units]);
  const parameters = [...adapter, kernel, bias];
  const outputs = g.gemm(embeddings, kernel.value, { bias: bias.value });
  const isClass = head.loss === 'crossEntropy';
  const targets = g.input('targets', isClass ? 'int32' : 'float32', ['examples']);
  const squared = (x: Value): Value => g.mul(x, x);
  const losses = isClass ? g.crossEntropy(outputs, targets) : squared(g.sub(g.reshape(outputs, [-1]), targets));
  const gradients = gradientsByName(g, losses, g.input('weights', 'float32', ['examples']), parameters);
  return {
    parameters,
    training: g.build({ losses, embeddings, ...gradients }),
    evaluation: g.build({ outputs }),
    tokensOf: ({ input }) => (model.modality === 'text' ? input.length : model.maxTokens),
    feeds(batch) {
      const numbers = batch.map(({ target }) => target);
      return {
        ...model.feeds(batch.map(({ input }) => input)),
        targets: vector(isClass ? Int32Array.from(numbers) : Float32Array.from(numbers)),
        weights: vector(Float32Array.from(batch, ({ weight }) => weight)),
      };
    },
    outputsOf: (batch, all) => batch.map((_, row) => all.subarray(row * head.units, (row + 1) * head.units)),
  };
}

export interface TokenSequence {
  readonly tokens: Int32Array;
  /** The positions of the tokens that count in the loss, ascending and from 1 on. */
  readonly predicted: Int32Array;
}

/**
 * The only output of an example is the mean loss of its predicted tokens. Logits are computed only for these, since the vocabulary is
 * large.
 * @throws PretrainedError
 */
export function decoderNetwork(model: DecoderModel, lora: Lora): AdapterNetwork<TokenSequence> {
  const g = new GraphBuilder();
  const values = model.forward(g, lora);
  const { hidden, adapter } = values;
  const { losses, byHidden } = tokenLosses(g, values, model.hiddenSize);
  return {
    parameters: adapter,
    training: g.build({ losses, ...gradientsByName(g, hidden, byHidden, adapter) }),
    evaluation: g.build({ outputs: losses }),
    tokensOf: ({ tokens }) => tokens.length - 1,
    feeds(batch) {
      // Nothing is predicted from the last token.
      const inputs = batch.map(({ tokens }) => tokens.subarray(0, -1));
      const longest = Math.max(...inputs.map(({ length }) => length));
      const rows = batch.flatMap(({ predicted }, row) => Array.from(predicted, (at) => row * longest + at - 1));
      const targets = batch.flatMap(({ tokens, predicted }) => Array.from(predicted, (at) => tokens[at] ?? 0));
      const labels = { picked: Int32Array.from(rows), targets: Int32Array.from(targets) };
      return { ...model.feeds(inputs), ...labelFeeds(labels, batch.length * longest) };
    },
    outputsOf(batch, all) {
      let end = 0;
      return batch.map(({ predicted: { length } }) => {
        end += length;
        return Float32Array.of(all.subarray(end - length, end).reduce((sum, loss) => sum + loss, 0) / length);
      });
    },
  };
}

/** Adds the loss of each predicted token to a graph, and the gradient of their weighted sum by the last hidden state. */
export function tokenLosses(g: GraphBuilder, { hidden, logits }: DecoderValues, hiddenSize: number) {
  const picked = g.gather(hidden, g.input('picked', 'int32', ['predicted']));
  const losses = g.crossEntropy(logits(picked), g.input('targets', 'int32', ['predicted']));
  // No row is picked twice, so the gradient of Gather is another Gather, with a row of zeros for the others.
  const byPicked = gradientsOf(g, losses, g.input('weights', 'float32', ['predicted']), [picked]);
  const zeros = g.constant({ shape: [1, hiddenSize], data: new Float32Array(hiddenSize) });
  return { losses, byHidden: g.gather(g.concat([zeros, ...byPicked], 0), g.input('places', 'int32', ['padded'])) };
}

/** The inputs of {@link tokenLosses}. @param rows of the hidden state, of which `picked` names those that predict `targets` */
export function labelFeeds({ picked, targets }: Record<'picked' | 'targets', Int32Array>, rows: number) {
  const places = new Int32Array(rows);
  for (const [place, row] of picked.entries()) places[row] = place + 1;
  const weights = vector(new Float32Array(picked.length).fill(1));
  return { picked: vector(picked), places: vector(places), targets: vector(targets), weights };
}

const vector = <Data extends Float32Array | Int32Array>(data: Data): Tensor<Data> => ({ shape: [data.length], data });

function gradientsByName(
  g: GraphBuilder,
  y: Value,
  dy: Value,
  parameters: readonly Parameter[],
): Readonly<Record<string, Value>> {
  const values = parameters.map(({ value }) => value);
  return Object.fromEntries(gradientsOf(g, y, dy, values).map((gradient, at) => [parameters[at]?.name, gradient]));
}
