import type { LayerRange, Lora } from '../../../api/index.ts';
import {
  cutBeforeBackward,
  FLOAT_BYTES,
  type Graph,
  GraphBuilder,
  gradientsOf,
  type Session,
  type Tensor,
} from '../../graph/index.ts';
import { MAX_BATCH_TOKENS, type StageCall, type StageResult } from '../../pipeline/index.ts';
import { adapterFeeds } from '../checkpoint/index.ts';
import type { Feeds } from '../decoder/family.ts';
import type { Network } from '../decoder/network.ts';
import { costsOf, lossPieces } from '../lora/costs.ts';
import { longestRowOf } from '../lora/memory.ts';
import { labelFeeds, tokenLosses } from '../lora/token-losses.ts';
import { adapterTensors, type DecoderPart, readInput } from './decoder-stage.ts';
import { areBelow, demand, hiddenOf, outputOf, type StageSession } from './stage.ts';

/** The estimate of `costsOf` is for a whole step. This share of it waits between the two passes. */
const SAVED_SHARE = 0.5;
/** A micro-batch with more activations than this recomputes them. Then only the input of each layer waits. */
const MAX_KEPT_BYTES = 2 ** 29;

type Batch = Extract<StageCall, { kind: 'forward' | 'loss' }>;

export interface TrainingStage extends DecoderPart {
  /** @throws StageError */
  open(first: Batch): StageSession;
}

type Load = (graph: Graph, moreBytes?: number) => Promise<Session>;

/** @param pieces of the loss. If they are given, activations are recomputed */
async function loadPasses({ network, layers }: DecoderPart, lora: Lora, load: Load, pieces?: number) {
  const { hiddenSize, layers: all } = network.architecture;
  const g = new GraphBuilder({ isRecomputing: pieces !== undefined });
  const values = network.forward(g, lora, layers);
  const { input, hidden, adapter } = values;
  const last = layers.to === all ? tokenLosses(g, values, hiddenSize, pieces) : undefined;
  const byOutput = last?.byHidden ?? g.input('gradient', 'float32', ['rows', hiddenSize]);
  const wanted = [...adapter, ...(layers.from === 0 ? [] : [{ name: 'input', value: input }])];
  const parameters = wanted.map(({ value }) => value);
  const found = gradientsOf(g, hidden, byOutput, parameters);
  const gradients = Object.fromEntries(wanted.map(({ name }, at) => [name, found[at] ?? byOutput]));
  const evaluation = await load(g.build({ output: last?.evaluated ?? hidden }));
  // The last stage has its gradient at once, so both passes are one graph.
  const passes = last
    ? { forward: g.build({ output: last.losses, ...gradients }) }
    : cutBeforeBackward(g, hidden, gradients);
  const forward = await load(passes.forward);
  return { pieces, evaluation, forward, backward: 'backward' in passes ? await load(passes.backward) : undefined };
}

/** Forward and backward passes through some layers of a decoder. It has no parameters of its own: each batch brings its adapter. */
export async function trainingStage(
  network: Network,
  layers: LayerRange,
  lora: Lora,
  load: Load,
): Promise<TrainingStage> {
  const { hiddenSize, vocabulary, contextLength, heads, layers: all } = network.architecture;
  const isLast = layers.to === all;
  const g = new GraphBuilder();
  const { hidden, logits, adapter } = network.forward(g, lora, layers);
  const part = { network, layers, adapter };
  const costs = costsOf(g.build({ output: isLast ? logits(hidden) : hidden }), heads.queries / heads.keys);
  const longest = Math.min(contextLength, longestRowOf(lora));
  const mayKeep = (sequences: number, length: number): boolean =>
    length <= MAX_BATCH_TOKENS && costs.activationBytes(sequences, length) <= MAX_KEPT_BYTES;
  const keeping = await loadPasses(part, lora, load);
  // Without maxLength, rows are often much shorter than they may be.
  const moreBytes = lora.maxLength === undefined ? 0 : costs.recomputedBytes(longest);
  const recomputing = mayKeep(1, longest)
    ? keeping
    : await loadPasses(part, lora, (graph) => load(graph, moreBytes), lossPieces(longest, vocabulary));

  const gradientsIn = (outputs: Readonly<Record<string, Tensor>>): StageResult => {
    const parts = adapter.map(({ name }) => outputOf(outputs, name));
    const flat = new Float32Array(parts.reduce((sum, { length }) => sum + length, 0));
    parts.reduce((at, one) => {
      flat.set(one, at);
      return at + one.length;
    }, 0);
    return layers.from === 0 ? [flat] : [flat, outputOf(outputs, 'input')];
  };

  return {
    ...part,
    open(first) {
      demand(first.kind === (isLast ? 'loss' : 'forward'), 'only the last stage computes the loss');
      const { inputs, length } = feedsOf(part, first, Math.max(MAX_BATCH_TOKENS, longest));
      const rows = first.sequences * length;
      const { pieces, evaluation, forward, backward } = mayKeep(first.sequences, length) ? keeping : recomputing;
      const labels = first.kind === 'loss' ? first : undefined;
      const feeds = (): Feeds => ({ ...inputs(), ...(labels && labelFeeds(labels, rows, pieces)) });
      const savedBytes =
        pieces === undefined
          ? SAVED_SHARE * costs.activationBytes(first.sequences, length)
          : FLOAT_BYTES.float32 * rows * hiddenSize * (layers.to - layers.from + 1);
      const isKept = first.isTraining && backward !== undefined;
      let saved: Feeds | undefined;
      return {
        bytes: isKept ? savedBytes + first.adapter.byteLength : 0,
        run(call) {
          if (call === first) {
            const outputs = (first.isTraining ? forward : evaluation).run(feeds());
            saved = outputs;
            const output = outputOf(outputs, 'output');
            return [
              labels ? output.slice(0, labels.picked.length) : output,
              ...(first.isTraining && isLast ? gradientsIn(outputs) : []),
            ];
          }
          demand(call.kind === 'backward' && backward !== undefined, 'its session is a micro-batch');
          demand(call.input.length === rows * hiddenSize, 'its gradient has another size');
          return gradientsIn(backward.run({ ...feeds(), ...saved, gradient: hiddenOf(call.input, hiddenSize) }));
        },
      };
    },
  };
}

/** The inputs of the graphs but the labels, and the length of a sequence. @throws StageError */
function feedsOf(part: DecoderPart, call: Batch, maxTokens: number): { inputs: () => Feeds; length: number } {
  const { network } = part;
  const { tokens, feeds } = readInput(part, call.input);
  const length = tokens.length / call.sequences;
  const fits = Number.isInteger(length) && length <= network.architecture.contextLength;
  demand(fits && tokens.length <= maxTokens, 'its sequences are too long, or of different lengths');
  const sequences = Array.from({ length: call.sequences }, (_, at) => tokens.subarray(at * length, (at + 1) * length));
  const adapter = adapterFeeds(adapterTensors(part, call.adapter));
  // The mask of a long row is too large to wait between the passes.
  const all = (): Feeds => ({ ...network.feeds(sequences), ...feeds, ...adapter });
  if (call.kind === 'forward') return { inputs: all, length };
  const { picked, targets } = call;
  const isAscending = picked.every((row, at) => row > (picked[at - 1] ?? -1));
  const areValid = isAscending && areBelow(picked, tokens.length) && areBelow(targets, network.architecture.vocabulary);
  demand(picked.length > 0 && picked.length === targets.length && areValid, 'its labels do not fit its sequences');
  return { inputs: all, length };
}
