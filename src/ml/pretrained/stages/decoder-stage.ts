import type { LayerRange } from '../../../api/index.ts';
import type { NamedTensor } from '../../../lib/codec/index.ts';
import { elementsOf } from '../../graph/index.ts';
import type { Activations } from '../../pipeline/index.ts';
import type { AdapterInput } from '../checkpoint/index.ts';
import type { Feeds } from '../decoder/family.ts';
import type { Network } from '../decoder/network.ts';
import { areBelow, demand, hiddenOf } from './stage.ts';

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
export function adapterTensors({ adapter }: DecoderPart, flat: Float32Array | undefined): readonly NamedTensor[] {
  const size = adapter.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const values = flat ?? new Float32Array(size);
  demand(values.length === size, 'its adapter has another size');
  let end = 0;
  return adapter.map(({ name, shape }) => {
    end += elementsOf(shape);
    return { name, shape, data: values.subarray(end - elementsOf(shape), end) };
  });
}
