import { totalmem } from 'node:os';
import type { LayerRange, Lora } from '../../../api/index.ts';
import { type LoadModelOptions, loadSession } from '../checkpoint/index.ts';
import type { Network } from './network.ts';
import { loadDeviceStepper } from './steps/device-stepper.ts';
import { type CacheType, PagePool, tokenBytes } from './steps/page-pool.ts';
import { pagedStepper } from './steps/paged-stepper.ts';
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
  const stepper = await loadStepper(network, {
    ...options,
    layers: { from: 0, to: layers },
    isPacked: lora === undefined,
  });
  return {
    ...stepper,
    cacheBytesPerToken: tokenBytes(heads, layers, poolTypeOf(network, options)),
  };
}

/** Loads some layers for generation. @throws PretrainedError, VolumeFullError */
export async function loadStepper(
  network: Network,
  options: LoadModelOptions & { readonly lora?: Lora | undefined; readonly layers: LayerRange },
): Promise<Stepper> {
  const { executor, lora, layers } = options;
  if (executor.device !== undefined) return loadDeviceStepper(network, executor.device, options);
  const { heads } = network.architecture;
  const type = poolTypeOf(network, options);
  const graph = type === undefined ? network.cachedGraph(lora, layers) : network.pagedGraph(lora, layers, type);
  const session = await loadSession(graph, { ...options, isGenerating: true });
  if (type === undefined) return serialStepper(network, session, () => network.emptyCache(layers));
  return pagedStepper(network, session, new PagePool(heads, layers.to - layers.from, totalmem(), type));
}

/** Undefined if caches are not in pages. Beside products that round their inputs to 8 bits, the rounding of a cache to 16 bits does not count. */
function poolTypeOf({ architecture }: Network, { executor, quantize }: LoadModelOptions): CacheType | undefined {
  if (executor.canPage?.(architecture.heads.size) !== true) return undefined;
  return quantize === undefined ? 'float32' : 'float16';
}
