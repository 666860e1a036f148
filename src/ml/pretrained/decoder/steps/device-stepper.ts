import type { LayerRange, Lora } from '../../../../api/index.ts';
import type { NamedTensor } from '../../../../lib/codec/index.ts';
import type { Device, DeviceTensor } from '../../../graph/index.ts';
import { type LoadModelOptions, loadSession } from '../../checkpoint/index.ts';
import { DeviceCache } from '../device-cache.ts';
import type { Network } from '../network.ts';
import { serialStepper } from './serial-stepper.ts';
import type { Stepper } from './types.ts';

/** Adapters that stay on the device although the current step does not use them. */
const IDLE_ADAPTERS = 2;

type Adapter = readonly NamedTensor[];

/** Loads some layers, whose caches and adapters stay on a device. @throws PretrainedError, VolumeFullError */
export async function loadDeviceStepper(
  network: Network,
  device: Device,
  options: LoadModelOptions & { readonly lora?: Lora | undefined; readonly layers: LayerRange },
): Promise<Stepper> {
  const { from, to } = options.layers;
  const layers = Array.from({ length: to - from }, (_, at) => from + at);
  const newCache = (): DeviceCache => new DeviceCache(network.architecture.heads, layers);
  const graph = network.cachedGraph(options.lora, options.layers);
  const keptOutputs = Object.keys(newCache().feeds());
  // Attention joins the earlier keys and values with the new ones anyway. That becomes the next cache.
  const outputs = new Map(graph.outputs);
  for (const {
    inputs: [earlier = ''],
    outputs: [joined = ''],
  } of graph.nodes)
    if (keptOutputs.includes(earlier)) outputs.set(earlier, joined);
  const session = await loadSession({ ...graph, outputs }, { ...options, isGenerating: true, keptOutputs });

  /** Least recently used first. */
  const adapters = new Map<Adapter, Record<string, DeviceTensor>>();
  const uploaded = (adapter: Adapter): Record<string, DeviceTensor> => {
    if (adapter.length === 0) return {};
    const feeds = adapters.get(adapter) ?? {};
    adapters.delete(adapter);
    adapters.set(adapter, feeds);
    for (const tensor of adapter) feeds[tensor.name] ??= device.upload(tensor);
    return feeds;
  };
  const drop = (adapter: Adapter): void => {
    for (const tensor of Object.values(adapters.get(adapter) ?? {})) tensor.free();
    adapters.delete(adapter);
  };
  const serial = serialStepper(network, session, newCache, uploaded);
  return {
    ...serial,
    step(pieces) {
      const idle = [...adapters.keys()].filter((one) => pieces.every(({ adapter }) => adapter !== one));
      idle.slice(0, -IDLE_ADAPTERS).forEach(drop);
      return serial.step(pieces);
    },
    dispose() {
      [...adapters.keys()].forEach(drop);
      serial.dispose();
    },
  };
}
