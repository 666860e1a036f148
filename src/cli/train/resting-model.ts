/** What `train` does about a Model that is suspended or asleep. */

import type { Model } from '../../api/index.ts';
import { resumeAdvice } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { wake } from '../../client/cluster/wake.ts';
import { failed } from '../../client/errors.ts';
import { keyOf } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';

/** Wakes the validators, which must say what they serve before they get a new export. @throws CommandError if it is suspended */
export async function readyToTrain(connection: Connection, earlier: Model, io: Io): Promise<void> {
  // Its fleets may have fallen asleep while the file was read.
  const model = (await connection.client.find(listedKinds.models, keyOf(earlier))) ?? earlier;
  const { name } = model.metadata;
  if (model.spec.suspend)
    throw failed(`The Model ${name} is suspended.`, resumeAdvice(`mdl ${name}`, connection.where));
  await wake(connection, model, 'all', io);
}
