import path from 'node:path';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { startValidator } from '../../../../src/validator/index.ts';
import type { SeaweedFs } from '../../ml/downloads/seaweedfs.ts';
import { digits, eventually, type Flock } from '../flock.ts';

const FOLDER = 's3://lake/models';
export const url = `${FOLDER}/digits`;

export const modelOf = (name: string, spec: object): TrainingModel => ({
  ...digits({ versions: { everyAge: 100 }, serving: { version: 'best' }, backup: { url }, ...spec }),
  uid: name,
  name,
});

/** Starts a validator with new keys and an empty volume. Gives a function that waits for the status of a model. */
export async function start(
  flock: Flock,
  s3: SeaweedFs,
  models: readonly TrainingModel[],
  mount?: (folder: string) => Promise<void>,
) {
  const bird = await flock.hatch('flock-0');
  await mount?.(path.join(bird.folder, 'mounts'));
  const granted = await s3.granted(
    [{ url: FOLDER, write: true }, { url: 's3://lake/data' }],
    path.join(bird.folder, 'mounts'),
  );
  await flock.charter([bird.member], models);
  await flock.start(bird, {}, (options) => startValidator({ ...options, ...granted }));
  return (name: string, isThere: (model: Awaited<ReturnType<Flock['status']>>) => unknown) =>
    eventually(`the backup of ${name}`, 60, async () =>
      (await flock.status(bird.name)).models.find((one: TrainingModel) => one.name === name && isThere(one)),
    );
}
