import type { LayerRange } from '../../api/index.ts';
import { elementsOf, FLOAT_BYTES, type Session } from '../../graph/index.ts';
import { type Activations, MAX_PIECE_TOKENS, type StageCall } from '../../pipeline/index.ts';
import type { AdapterInput } from '../checkpoint/index.ts';
import type { Feeds } from '../decoder/family.ts';
import type { Network } from '../decoder/network.ts';
import { areBelow, demand, hiddenOf, outputOf, type StageSession } from './stage.ts';

/** Some layers of a decoder. */
export interface DecoderPart {
  readonly network: Network;
  readonly layers: LayerRange;
  /** The adapter of these layers; none without LoRA. */
  readonly adapter: readonly AdapterInput[];
}

/** The tokens of an input, which are zeros after the first stage, and the hidden states there. @throws StageError */
export function readInput({ network, layers }: DecoderPart, input: Activations): { tokens: Int32Array; feeds: Feeds } {
  const { vocabulary, hiddenSize } = network.architecture;
  demand(input.length > 0, 'it has no input');
  if (layers.from > 0) {
    const hidden = hiddenOf(input, hiddenSize);
    return { tokens: new Int32Array(input.length / hiddenSize), feeds: { hidden } };
  }
  demand(input instanceof Int32Array && areBelow(input, vocabulary), 'its input is no list of tokens');
  return { tokens: input, feeds: {} };
}

/** @param flat absent: zeros, which give the results of the base @throws StageError */
export function readAdapter({ adapter }: DecoderPart, flat: Float32Array | undefined): Feeds {
  const size = adapter.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const values = flat ?? new Float32Array(size);
  demand(values.length === size, 'its adapter has another size');
  let end = 0;
  const tensors = adapter.map(({ name, shape }) => {
    end += elementsOf(shape);
    return [name, { shape, data: values.subarray(end - elementsOf(shape), end) }];
  });
  return Object.fromEntries(tensors);
}

/** A sequence with its key-value cache. @param session of `cachedGraph` @throws StageError */
export function sequenceSession(
  part: DecoderPart,
  session: Session,
  first: Extract<StageCall, { kind: 'start' }>,
): StageSession {
  const { network, layers } = part;
  const { heads, contextLength, layers: all } = network.architecture;
  const { maxTokens } = first;
  demand(maxTokens <= contextLength, 'it is longer than the context');
  const adapter = readAdapter(part, first.adapter);
  const perToken = 2 * (layers.to - layers.from) * heads.keys * heads.size * FLOAT_BYTES.float32;
  let cache: ReturnType<Network['emptyCache']> | undefined;
  return {
    bytes: maxTokens * perToken + (first.adapter?.byteLength ?? 0),
    run(call) {
      demand(call.kind === 'start' || call.kind === 'continue', 'its session is a sequence');
      cache ??= network.emptyCache(maxTokens, layers);
      const { tokens, feeds } = readInput(part, call.input);
      demand(cache.length === (call.kind === 'start' ? 0 : call.position), 'its position is not that of the cache');
      demand(tokens.length <= Math.min(MAX_PIECE_TOKENS, maxTokens - cache.length), 'it has too many tokens');
      const outputs = session.run({ ...adapter, ...network.cachedFeeds([...tokens], cache), ...feeds });
      cache.append(outputs, tokens.length);
      return [outputOf(outputs, layers.to === all ? 'logits' : 'hidden')];
    },
  };
}
