/** Which stages a validator loads, and which ones a model has. Pure. */
import { type LayerRange, type LayerSizes, REASONS } from '../../api/index.ts';
import type { StageUse } from '../../ml/inference/index.ts';
import type { BaseModel } from '../../ml/learning/index.ts';
import {
  type DriverOptions,
  driverBytes,
  layersText,
  memoryText,
  minSessionBytes,
  ownStagesOf,
  stageBytes,
  waitingBytes,
} from '../../ml/pipeline/index.ts';
import { useOf } from '../../ml/serving/index.ts';
import type { Charter, CharterModel } from '../../network/membership/index.ts';
import type { ProblemReport } from '../../network/overlay/index.ts';

export interface StagePlan {
  /** One with a problem is not loaded. */
  readonly stages: readonly { readonly model: string; readonly use: StageUse; readonly problem?: ProblemReport }[];
  readonly sessionBytes: number;
}

export interface StageWorld {
  readonly charter: Pick<Charter, 'models' | 'placements'> | undefined;
  readonly self: string;
  /** Undefined until the files of a model are here. */
  readonly baseOf: (model: CharterModel) => BaseModel | undefined;
  /** Whether the weights of a stage are on the volume. */
  readonly holds: (model: CharterModel, layers: LayerRange) => boolean;
  readonly memoryLimit: number;
}

const sizesOf = ({ spec, base }: CharterModel): LayerSizes | undefined => spec.pipeline && base?.sizes;

const placedOn = (charter: StageWorld['charter'], uid: string, self: string): readonly LayerRange[] =>
  (charter?.placements ?? []).flatMap(({ model, holders, layers }) =>
    model === uid && layers !== undefined && holders.includes(self) ? [layers] : [],
  );

/** The stages of a model that a validator runs. */
export function stagesOn(charter: StageWorld['charter'], model: CharterModel, self: string): readonly LayerRange[] {
  const sizes = sizesOf(model);
  return sizes === undefined ? [] : [...ownStagesOf(model.spec, sizes), ...placedOn(charter, model.uid, self)];
}

export function planStages({ charter, self, baseOf, holds, memoryLimit }: StageWorld): StagePlan {
  const models = (charter?.models ?? []).flatMap((model) => {
    const sizes = sizesOf(model);
    return sizes === undefined ? [] : [{ ...model, sizes }];
  });
  const fixed = driverBytes(models);
  let needed = fixed;
  let waiting = 0;
  const placed = models.flatMap((model) => {
    const { uid, spec, sizes } = model;
    const base = baseOf(model);
    if (base === undefined) return [];
    const ofShards = placedOn(charter, uid, self);
    // It concerns only drivers, so a change loads no stage again.
    const { hasPrefixCache: _, ...use } = useOf(model, base);
    const stageOf = (layers: LayerRange, isCounted: boolean) => {
      const bytes = stageBytes(spec, sizes, layers);
      const total = needed + (isCounted ? 0 : bytes);
      if (total <= memoryLimit) needed = total;
      if (total <= memoryLimit) waiting += waitingBytes(spec, sizes, layers);
      const problem = total <= memoryLimit ? undefined : noRoom(layers, total, memoryLimit);
      return { model: uid, bytes, isHeld: holds(model, layers), use: { ...use, layers }, ...(problem && { problem }) };
    };
    return [
      ...ownStagesOf(spec, sizes).map((one) => stageOf(one, true)),
      ...ofShards.map((one) => stageOf(one, false)),
    ];
  });
  const weights = placed.reduce((sum, { bytes }) => sum + bytes, 0);
  const isPacked = needed + 2 * weights <= memoryLimit;
  const left = Math.max(0, memoryLimit - needed - (isPacked ? weights : 0));
  const isTrained = models.some(({ spec }) => spec.data !== undefined);
  return {
    stages: placed.flatMap(({ bytes: _, isHeld, ...stage }) =>
      isHeld ? { ...stage, use: { ...stage.use, isPacked } } : [],
    ),
    sessionBytes: minSessionBytes(isTrained) + waiting + left / 2,
  };
}

const noRoom = (layers: LayerRange, needed: number, limit: number): ProblemReport => ({
  reason: REASONS.InsufficientMemory,
  message: `The stage with ${layersText(layers)} does not fit into the memory limit of ${Math.floor(limit / 2 ** 20)}Mi. Set resources.requests.memory and resources.limits.memory of the validators to at least ${memoryText(needed)}.`,
});

/** The stages of a model in their order; none unless they cover all layers. */
export function stagesOf(charter: StageWorld['charter'], uid: string): ReturnType<DriverOptions['stages']> {
  const model = charter?.models.find((one) => one.uid === uid);
  const sizes = model && sizesOf(model);
  if (charter === undefined || model === undefined || sizes === undefined) return [];
  const ofShards = charter.placements.flatMap(({ model: of, index, layers }) =>
    of === uid && layers !== undefined ? [{ layers, shard: index }] : [],
  );
  const all = [...ownStagesOf(model.spec, sizes).map((layers) => ({ layers })), ...ofShards];
  all.sort((a, b) => a.layers.from - b.layers.from);
  const isWhole = all.every(({ layers }, at) => layers.from === (all[at - 1]?.layers.to ?? 0));
  return isWhole && all.at(-1)?.layers.to === sizes.layers ? all : [];
}
