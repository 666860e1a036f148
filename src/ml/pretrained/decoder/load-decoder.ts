import { totalmem } from 'node:os';
import type { LayerRange, Lora } from '../../../api/index.ts';
import { FLOAT_BYTES } from '../../graph/index.ts';
import { type LoadModelOptions, loadSession } from '../checkpoint/index.ts';
import type { Network } from './network.ts';
import { loadDeviceStepper } from './steps/device-stepper.ts';
import { PagePool } from './steps/page-pool.ts';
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
    cacheBytesPerToken: 2 * layers * heads.keys * heads.size * FLOAT_BYTES.float32,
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
  const isPaged = executor.canPage?.(heads.size) === true;
  const graph = isPaged ? network.pagedGraph(lora, layers) : network.cachedGraph(lora, layers);
  const session = await loadSession(graph, { ...options, isGenerating: true });
  if (!isPaged) return serialStepper(network, session, () => network.emptyCache(layers));
  return pagedStepper(network, session, new PagePool(heads, layers.to - layers.from, totalmem()));
}
