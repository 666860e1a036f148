import type { LayerRange, Lora } from '../../api/index.ts';
import { FLOAT_BYTES, type Session } from '../../graph/index.ts';
import { adapterFeeds, type LoadModelOptions, loadSession } from '../checkpoint/index.ts';
import type { Feeds } from './family.ts';
import { startGeneration } from './generation.ts';
import type { Network } from './network.ts';
import { serialStepper } from './steps/serial-stepper.ts';
import type { Stepper } from './steps/types.ts';
import type { Decoder, DecoderModel } from './types.ts';

/** Loads the weights for generation. @throws PretrainedError, VolumeFullError */
export async function loadDecoder(
  model: DecoderModel,
  options: LoadModelOptions & { readonly lora?: Lora | undefined },
): Promise<Decoder> {
  const { network } = model;
  const { heads, layers } = network.architecture;
  const { lora } = options;
  // With an adapter, the weights are shared with its training.
  const session = await loadSession(network.cachedGraph(lora), { ...options, isPacked: lora === undefined });
  return {
    ...serialStepper(network, session, { from: 0, to: layers }),
    cacheBytesPerToken: 2 * layers * heads.keys * heads.size * FLOAT_BYTES.float32,
    generate(prompt, sampling, adapter = []) {
      const length = Math.min(model.contextLength, prompt.length + (sampling.maxTokens ?? model.contextLength));
      return startGeneration(model, prompt, sampling, sequenceReader(network, session, adapterFeeds(adapter), length));
    },
  };
}

/** Loads some layers for generation. @throws PretrainedError, VolumeFullError */
export async function loadStepper(
  network: Network,
  options: LoadModelOptions & { readonly lora?: Lora | undefined; readonly layers: LayerRange },
): Promise<Stepper> {
  const { lora, layers } = options;
  return serialStepper(network, await loadSession(network.cachedGraph(lora, layers), options), layers);
}

/** Starts a sequence of at most `maxTokens`. The function adds tokens to it, and returns the logits of the next one. */
export function sequenceReader(
  network: Network,
  session: Session,
  adapter: Feeds,
  maxTokens = network.architecture.contextLength,
): (tokens: readonly number[]) => Float32Array {
  const cache = network.emptyCache(maxTokens);
  return (tokens) => {
    const outputs = session.run({ ...adapter, ...network.cachedFeeds(tokens, cache) });
    if (outputs.logits === undefined) throw new TypeError('the output logits is missing');
    cache.append(outputs, tokens.length);
    return outputs.logits.data;
  };
}
