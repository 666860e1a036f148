import type { LayerRange, Lora } from '../../api/index.ts';
import {
  cutBeforeBackward,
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
import { costsOf } from '../lora/costs.ts';
import { labelFeeds, tokenLosses } from '../lora/networks.ts';
import { adapterTensors, type DecoderPart, readInput } from './decoder-stage.ts';
import { areBelow, demand, hiddenOf, outputOf, type StageSession } from './stage.ts';

/** The estimate of `costsOf` is for a whole step. This share of it waits between the two passes. */
const SAVED_SHARE = 0.5;

type Batch = Extract<StageCall, { kind: 'forward' | 'loss' }>;

export interface TrainingStage extends DecoderPart {
  /** @throws StageError */
  open(first: Batch): StageSession;
}

/** Forward and backward passes through some layers of a decoder. It has no parameters of its own: each batch brings its adapter. */
export async function trainingStage(
  network: Network,
  layers: LayerRange,
  lora: Lora,
  load: (graph: Graph) => Promise<Session>,
): Promise<TrainingStage> {
  const { hiddenSize, vocabulary, layers: all } = network.architecture;
  const g = new GraphBuilder();
  const values = network.forward(g, lora, layers);
  const { input, hidden, adapter } = values;
  const part = { network, layers, adapter };
  const last = layers.to === all ? tokenLosses(g, values, hiddenSize) : undefined;
  const byOutput = last?.byHidden ?? g.input('gradient', 'float32', ['rows', hiddenSize]);
  const wanted = [...adapter, ...(layers.from === 0 ? [] : [{ name: 'input', value: input }])];
  const parameters = wanted.map(({ value }) => value);
  const found = gradientsOf(g, hidden, byOutput, parameters);
  const gradients = Object.fromEntries(wanted.map(({ name }, at) => [name, found[at] ?? byOutput]));
  const plain = g.build({ output: last?.losses ?? hidden });
  const { activationBytes } = costsOf(plain);
  const evaluation = await load(plain);
  // The last stage has its gradient at once, so both passes are one graph.
  const passes = last
    ? { forward: g.build({ output: last.losses, ...gradients }) }
    : cutBeforeBackward(g, hidden, gradients);
  const forward = await load(passes.forward);
  const backward = 'backward' in passes ? await load(passes.backward) : undefined;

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
      demand(first.kind === (last ? 'loss' : 'forward'), 'only the last stage computes the loss');
      const { feeds, length } = feedsOf(part, first, vocabulary);
      const isKept = first.isTraining && backward !== undefined;
      let saved: Feeds | undefined;
      return {
        bytes: isKept ? SAVED_SHARE * activationBytes(first.sequences, length) + first.adapter.byteLength : 0,
        run(call) {
          if (call === first) {
            const outputs = (first.isTraining ? forward : evaluation).run(feeds);
            saved = outputs;
            return [outputOf(outputs, 'output'), ...(first.isTraining && last ? gradientsIn(outputs) : [])];
          }
          demand(call.kind === 'backward' && backward !== undefined, 'its session is a micro-batch');
          demand(call.input.length === first.sequences * length * hiddenSize, 'its gradient has another size');
          return gradientsIn(backward.run({ ...feeds, ...saved, gradient: hiddenOf(call.input, hiddenSize) }));
        },
      };
    },
  };
}

/** The inputs of the graphs, and the length of a sequence. @throws StageError */
function feedsOf(part: DecoderPart, call: Batch, vocabulary: number): { feeds: Feeds; length: number } {
  const { network } = part;
  const { tokens, feeds } = readInput(part, call.input);
  const length = tokens.length / call.sequences;
  const fits = Number.isInteger(length) && length <= network.architecture.contextLength;
  demand(fits && tokens.length <= MAX_BATCH_TOKENS, 'its sequences are too long, or of different lengths');
  const sequences = Array.from({ length: call.sequences }, (_, at) => tokens.subarray(at * length, (at + 1) * length));
  const all = { ...network.feeds(sequences), ...feeds, ...adapterFeeds(adapterTensors(part, call.adapter)) };
  if (call.kind === 'forward') return { feeds: all, length };
  const { picked, targets } = call;
  const isAscending = picked.every((row, at) => row > (picked[at - 1] ?? -1));
  const areValid = isAscending && areBelow(picked, tokens.length) && areBelow(targets, vocabulary);
  demand(picked.length > 0 && picked.length === targets.length && areValid, 'its labels do not fit its sequences');
  return { feeds: { ...all, ...labelFeeds(call, tokens.length) }, length };
}
