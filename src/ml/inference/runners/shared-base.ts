/** Adapters for the same modules run on one loaded decoder. It takes any rank, and their scale is multiplied into their weights. */
import type { Lora } from '../../../api/index.ts';
import type { NamedTensor } from '../../../lib/codec/index.ts';
import type { BaseUse } from '../types.ts';

type Adapter = readonly NamedTensor[];

/** Exact arithmetic must round as it always has. */
const isShared = ({ output, isExact }: BaseUse): boolean => output === 'text' && isExact !== true;

/** The settings with which the base of this use is loaded. */
export function loadedLora(use: BaseUse): Lora | undefined {
  if (use.lora === undefined || !isShared(use)) return use.lora;
  const { targetModules } = use.lora;
  return { rank: 1, alpha: 1, ...(targetModules && { targetModules: targetModules.toSorted() }) };
}

/** Returns what fits an adapter to `loadedLora`. An adapter always gives the same array, so that its requests are batched. */
export function adapterFitter(): (use: BaseUse, adapter: Adapter | undefined) => Adapter | undefined {
  const fitted = new WeakMap<Adapter, Adapter>();
  return (use, adapter) => {
    if (adapter === undefined || use.lora === undefined || !isShared(use)) return adapter;
    const { rank, alpha = 2 * rank } = use.lora;
    const scaled = (tensor: NamedTensor): NamedTensor =>
      tensor.name.endsWith('.lora_B.weight') ? { ...tensor, data: tensor.data.map((x) => (x * alpha) / rank) } : tensor;
    if (!fitted.has(adapter)) fitted.set(adapter, adapter.map(scaled));
    return fitted.get(adapter);
  };
}
