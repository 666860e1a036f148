import type { SizeEstimate } from '../../api/index.ts';
import type { BaseLayout } from '../../downloads/index.ts';
import type { CharterModel } from '../../membership/index.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { Volume } from '../volume/volume.ts';
import { estimateOf } from './estimate.ts';

interface Surroundings extends Pick<ValidatorContext, 'overlay' | 'world'> {
  readonly volume: Pick<Volume, 'size'>;
}

/** Reports are frequent, and an estimate goes through all tensors for each stage. */
const known = new WeakMap<CharterModel, { readonly key: string; readonly estimate: SizeEstimate }>();

/** What a Model needs on this validator; undefined until the headers of its weights are read. */
export function reportedEstimate(
  model: CharterModel,
  layout: BaseLayout | undefined,
  { overlay, world, volume }: Surroundings,
): SizeEstimate | undefined {
  const { spec, pin, uid } = model;
  if (layout === undefined || pin === undefined) return undefined;
  const stages = overlay.charter?.placements.find((one) => one.model === uid && one.layers !== undefined)?.of;
  const validator = { memoryBytes: world.memoryLimit, storageBytes: volume.size };
  const [key, last] = [`${validator.storageBytes} ${stages}`, known.get(model)];
  const estimate = last?.key === key ? last.estimate : estimateOf({ spec, pin, layout, validator, stages });
  known.set(model, { key, estimate });
  // Headers can have any shapes, and peers would drop a whole report with such a number.
  return Object.values(estimate).every(Number.isSafeInteger) ? estimate : undefined;
}
