import type { Lora } from '../../../api/index.ts';
import { type Graph, GraphBuilder, gradientsOf, type LoadOptions, type Tensor, type Value } from '../../graph/index.ts';
import type { DecoderModel } from '../decoder/types.ts';
import type { EncoderModel, PreparedInput } from '../encoder/types.ts';
import { type Costs, costsOf, lossPieces } from './costs.ts';
import { labelFeeds, tokenLosses, vector } from './token-losses.ts';

/** A tensor that is trained. It is an input of the graphs. */
interface Parameter {
  readonly name: string;
  readonly shape: readonly number[];
  readonly value: Value;
}

export type Feeds = Readonly<Record<string, Tensor<Float32Array | Int32Array>>>;

type BaseLoading = Pick<LoadOptions, 'quantize' | 'isTraining' | 'isGenerating' | 'isPacked'>;

/** What training changes in the options of serving. A quantized base is read from the same files. */
export const baseLoading = ({ quantizedBase }: Lora, isGenerating: boolean): BaseLoading =>
  quantizedBase ? { isTraining: true, isGenerating, isPacked: false } : { quantize: undefined };

/** A pretrained model with an adapter and a loss. */
export interface AdapterNetwork<Example> {
  /** The adapter, and then the head if there is one. */
  readonly parameters: readonly Omit<Parameter, 'value'>[];
  /** Has the output `losses`, and for each parameter the gradient of their weighted sum. */
  readonly training: Graph;
  /** Has the output `outputs`. */
  readonly evaluation: Graph;
  readonly costs: Costs;
  /** How its graphs read the base. */
  readonly loading: BaseLoading;
  /** The same network, but it recomputes activations. @param longest the tokens of the longest example */
  recomputing(longest: number): AdapterNetwork<Example>;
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
export function encoderNetwork(
  model: EncoderModel,
  lora: Lora,
  head: HeadOptions,
  isRecomputing = false,
): AdapterNetwork<LabelledInput> {
  const g = new GraphBuilder({ isRecomputing });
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
  const evaluation = g.build({ outputs });
  return {
    parameters,
    training: g.build({ losses, embeddings, ...gradients }),
    evaluation,
    costs: costsOf(evaluation, 'all'),
    loading: baseLoading(lora, false),
    recomputing: () => encoderNetwork(model, lora, head, true),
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
 * @param pieces of the loss. If they are given, activations are recomputed
 * @throws PretrainedError
 */
export function decoderNetwork(model: DecoderModel, lora: Lora, pieces?: number): AdapterNetwork<TokenSequence> {
  const g = new GraphBuilder({ isRecomputing: pieces !== undefined });
  const values = model.forward(g, lora);
  const { hidden, adapter } = values;
  const { evaluated, losses, byHidden } = tokenLosses(g, values, model.hiddenSize, pieces);
  const evaluation = g.build({ outputs: evaluated });
  const { queries, keys } = model.network.architecture.heads;
  return {
    parameters: adapter,
    training: g.build({ losses, ...gradientsByName(g, hidden, byHidden, adapter) }),
    evaluation,
    costs: costsOf(evaluation, queries / keys),
    loading: baseLoading(lora, true),
    recomputing: (longest) => decoderNetwork(model, lora, lossPieces(longest, model.vocabulary)),
    tokensOf: ({ tokens }) => tokens.length - 1,
    feeds(batch) {
      // Nothing is predicted from the last token.
      const inputs = batch.map(({ tokens }) => tokens.subarray(0, -1));
      const longest = Math.max(...inputs.map(({ length }) => length));
      const rows = batch.flatMap(({ predicted }, row) => Array.from(predicted, (at) => row * longest + at - 1));
      const targets = batch.flatMap(({ tokens, predicted }) => Array.from(predicted, (at) => tokens[at] ?? 0));
      const labels = { picked: Int32Array.from(rows), targets: Int32Array.from(targets) };
      return { ...model.feeds(inputs), ...labelFeeds(labels, batch.length * longest, pieces) };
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

function gradientsByName(
  g: GraphBuilder,
  y: Value,
  dy: Value,
  parameters: readonly Parameter[],
): Readonly<Record<string, Value>> {
  const values = parameters.map(({ value }) => value);
  return Object.fromEntries(gradientsOf(g, y, dy, values).map((gradient, at) => [parameters[at]?.name, gradient]));
}
