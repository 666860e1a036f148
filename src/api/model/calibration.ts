import { isTabular } from './architecture.ts';
import type { ModelSpec } from './model.ts';
import { isOverconfident } from './privacy.ts';

/** Whether the best weights get a temperature, if they end with a layer `Dense`. See ADR 65. */
export const isCalibrated = (spec: Pick<ModelSpec, 'task' | 'code' | 'architecture' | 'learning'>): boolean =>
  isTabular(spec)
    ? spec.task !== 'regression' && spec.code === undefined
    : isOverconfident(spec) && spec.architecture.pretrained?.lora === undefined;
