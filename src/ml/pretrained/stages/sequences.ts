import type { NamedTensor } from '../../../lib/codec/index.ts';
import { MAX_PIECE_TOKENS } from '../../pipeline/index.ts';
import type { SequenceCache, Stepper } from '../decoder/index.ts';
import { adapterTensors, type DecoderPart, readInput } from './decoder-stage.ts';
import { demand, type StageSequence, type StageSequences } from './stage.ts';

/** The base, the served version, and some that were served before. */
const RECENT_ADAPTERS = 4;

interface Adapter {
  /** As it was sent. */
  readonly bytes: Uint8Array;
  readonly tensors: readonly NamedTensor[];
}

/** The sequences in some layers of a decoder. */
export function stageSequences(part: DecoderPart, stepper: Stepper): StageSequences {
  const { contextLength, layers } = part.network.architecture;
  let recent: readonly Adapter[] = [];

  /** Each sequence brings its adapter, and only those with the same tensors are computed together. */
  function sharedAdapter(flat: Float32Array | undefined): Adapter {
    const tensors = adapterTensors(part, flat);
    const bytes = flat ? new Uint8Array(flat.buffer, flat.byteOffset, flat.byteLength) : new Uint8Array();
    const adapter = recent.find((one) => Buffer.compare(one.bytes, bytes) === 0) ?? { bytes, tensors };
    recent = [adapter, ...recent.filter((one) => one !== adapter)].slice(0, RECENT_ADAPTERS);
    return adapter;
  }

  function sequenceOf(adapter: Adapter, wanted: number, newCache: () => SequenceCache): StageSequence {
    demand(wanted <= contextLength, 'it is longer than the context');
    const cache = newCache();
    let maxTokens = wanted;
    return {
      get bytes() {
        return stepper.cacheBytes(maxTokens) + adapter.bytes.length;
      },
      pieceOf(input, position) {
        const { tokens } = readInput(part, input);
        demand(cache.length === position, 'its position is not that of the cache');
        demand(tokens.length <= Math.min(MAX_PIECE_TOKENS, maxTokens - position), 'it has too many tokens');
        return {
          cache,
          tokens,
          hidden: input instanceof Float32Array ? input : undefined,
          adapter: adapter.tensors,
          logits: 1,
        };
      },
      fork(length, most) {
        demand(length <= Math.min(cache.length, most), 'its prefix is too long');
        return sequenceOf(adapter, most, () => cache.fork(length));
      },
      close() {
        maxTokens = cache.length;
      },
      free: () => cache.free(),
    };
  }

  return {
    share: (part.layers.to - part.layers.from) / layers,
    start: (adapter, maxTokens) => sequenceOf(sharedAdapter(adapter), maxTokens, () => stepper.newCache()),
    step: (pieces) => stepper.step(pieces),
  };
}
