/** The ConfigMap that keeps the versions of a private or agreed Model when the Model is deleted. See ADR 155. */
import { z } from 'zod';
import { jsonIfValid } from '../../lib/codec/index.ts';
import type { ConfigMap } from '../../lib/kube/index.ts';
import { managed } from '../labels.ts';

export const keptModelLabels = { ...managed, 'app.kubernetes.io/component': 'kept-model' } as const;

/** Keys of its data: the Model as it can be applied again, and {@link KeptModel}. */
export const KEPT_FILES = { model: 'model', record: 'record' } as const;

const recordSchema = z.object({
  name: z.string(),
  /** The uid by which validators know it. */
  uid: z.string().regex(/^[\w-]{1,64}$/),
  network: z.string(),
  isAgreed: z.boolean(),
  /** Those whose volumes may have its versions. */
  validators: z.array(z.string()).readonly(),
  /** What a Model that takes over starts its status with. */
  status: z.record(z.string(), z.unknown()),
});
export type KeptModel = z.output<typeof recordSchema>;

const known = new WeakMap<ConfigMap, KeptModel | undefined>();

/** Undefined if it cannot be read. */
export function keptModelOf(map: ConfigMap): KeptModel | undefined {
  if (!known.has(map)) known.set(map, jsonIfValid(map.data?.[KEPT_FILES.record] ?? '', recordSchema));
  return known.get(map);
}
