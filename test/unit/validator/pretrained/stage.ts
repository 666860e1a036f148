import path from 'node:path';
import { type BaseVersion, ModelSpec, type PretrainedPin } from '../../../../src/api/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { eventually, type Flock } from '../flock.ts';

export const BERT = path.join(import.meta.dirname, '../../ml/pretrained/models/bert');

/** A Model without data. */
export const embedder = (pretrained: object, number = 1): CharterModel => ({
  uid: `b8a7c0de-0000-4000-8000-00000000010${number}`,
  name: `embedder-${number}`,
  generation: 1,
  probeSeed: 7,
  spec: ModelSpec.parse({ network: 'default', task: 'embedding', architecture: { pretrained } }),
});

export interface ModelStatus {
  readonly pretrained?: { pin?: PretrainedPin; base?: BaseVersion; download?: { from: string; bytes: number } };
  readonly problem?: { reason: string; message: string };
}

/** Waits until a validator's status of a model has what `pick` looks for. */
export const reported = <T>(
  flock: Flock,
  name: string,
  pick: (model: ModelStatus) => T | undefined | false,
  model = 0,
): Promise<T> =>
  eventually(
    `${name} to report ${pick}`,
    90,
    async () => pick((await flock.status(name)).models[model] ?? {}) || undefined,
  );

export const pinOf = (flock: Flock, name: string) => reported(flock, name, (model) => model.pretrained?.pin);
export const baseOf = (flock: Flock, name: string, model = 0) =>
  reported(flock, name, ({ pretrained }) => pretrained?.base, model);
