import type { SizeEstimate } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { isForVllm } from '../duties.ts';
import type { Bases } from '../pretrained/bases.ts';
import type { Service } from '../service.ts';
import { estimateOf } from './estimate.ts';

export interface EstimatesComponents
  extends Pick<ValidatorContext, 'options' | 'world' | 'state' | 'charter' | 'limitsOf'> {
  readonly bases: Pick<Bases, 'list'>;
}

/** Reports what each pretrained model needs on this validator, as soon as the headers of its weights are read. */
export function buildEstimates(components: EstimatesComponents): Service {
  const { options, charter, world, state, limitsOf, bases } = components;
  // Reports are frequent, and an estimate goes through all tensors for each stage.
  const known = new WeakMap<CharterModel, { readonly key: string; readonly estimate: SizeEstimate }>();
  return {
    modelReport(model) {
      const { spec, uid } = model;
      const base =
        spec.architecture.pretrained && bases.list().find(({ models }) => models.some((one) => one.uid === uid));
      const layout = base?.stored.room.layout;
      if (base === undefined || layout === undefined) return {};
      const stages = charter()?.placements.find((one) => one.model === uid && one.layers !== undefined)?.of;
      const validator = { memoryBytes: world.memoryLimit, storageBytes: state.volume.size };
      // A task keeps the model as it was before it was pinned.
      const adapter = base.models.find((one) => one.uid === uid)?.pin?.adapter;
      const hasVllm = options.vllm !== undefined && isForVllm(spec, limitsOf(uid) !== undefined);
      const vllm = hasVllm ? { isTrainedHere: spec.data !== undefined && options.role !== 'server' } : undefined;
      const [key, last] = [`${layout.bytes} ${validator.storageBytes} ${stages} ${adapter?.rank}`, known.get(model)];
      const estimate =
        last?.key === key
          ? last.estimate
          : estimateOf({ spec, pin: base.pin, layout, validator, stages, adapter, vllm });
      known.set(model, { key, estimate });
      // Headers can have any shapes, and peers would drop a whole report with such a number.
      return Object.values(estimate).every(Number.isSafeInteger) ? { estimate } : {};
    },
  };
}
