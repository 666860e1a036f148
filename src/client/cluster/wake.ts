/** Wakes the sleeping fleets of a Model for a command that needs them. */

import { ANNOTATIONS, findCondition, isTrue, type Model, REASONS } from '../../api/index.ts';
import { keyOf } from '../../lib/kube/index.ts';
import { failed, timedOut } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { type Connection, unlessForbidden } from './connection.ts';
import { type Listed, listedKinds, listFleets } from './list.ts';
import { readState, WaitNotes } from './wait-notes.ts';

const POLL_MS = 500;
/** A cluster may have to add a machine with a GPU first. */
export const WAKE_MINUTES = 15;

/** `serving`: only the pods that answer. `all`: the trainers too. */
export type Wanted = 'serving' | 'all';

const conditionsFor = (wanted: Wanted): readonly string[] =>
  wanted === 'all' ? ['Serving', 'Replicated', 'Learning'] : ['Serving'];

export const isAsleep = (model: Model, wanted: Wanted): boolean =>
  conditionsFor(wanted).some((type) => findCondition(model, type)?.reason === REASONS.Asleep);

/**
 * Returns at once if nothing sleeps. Otherwise it waits until the Model is ready, or has a fault for the command to show.
 * @returns the Model as it is then. A volume that was lost during sleep shows only in this one.
 * @throws CommandError
 */
export async function wake(connection: Connection, model: Model, wanted: Wanted, io: ClientIo): Promise<Model> {
  if (!isAsleep(model, wanted)) return model;
  const { client, where } = connection;
  const { name } = model.metadata;
  const annotations = { [wanted === 'all' ? ANNOTATIONS.wake : ANNOTATIONS.wakeServing]: String(io.now()) };
  if (
    (await unlessForbidden(client.patch(listedKinds.models, keyOf(model), { metadata: { annotations } }))) === undefined
  )
    throw failed(`The pods of Model ${name} are asleep.`, 'To wake them, you need the permission to patch Models.');
  io.note(`Waking the pods of Model ${name}.`);
  const notes = new WaitNotes(io);
  for (const end = io.now() + WAKE_MINUTES * 60_000; io.now() < end; await io.wait(POLL_MS, io.signal)) {
    const present = await client.find(listedKinds.models, keyOf(model));
    if (present === undefined || isAwake(present, wanted)) return present ?? model;
    const state = await readState(connection, present, io);
    // Somebody has suspended the fleet meanwhile.
    if (state.phase === 'ScaledToZero' && !isAsleep(present, wanted)) return present;
    const message = `The operator has not woken them yet. Check that it runs: murmur doctor ${where}`;
    notes.see(
      isAsleep(present, wanted) && state.phase !== 'Unknown'
        ? { phase: 'Asleep', reason: REASONS.Asleep, message }
        : state,
    );
  }
  throw timedOut(
    notes.explain(`The pods of Model ${name} have not woken within ${WAKE_MINUTES} minutes.`),
    `See all problems: murmur status ${where}`,
  );
}

/** Like {@link wake}. @returns the objects with the pods that run afterwards */
export async function listAwake(
  connection: Connection,
  { listed, model, wanted }: { readonly listed: Listed; readonly model: Model; readonly wanted: Wanted },
  io: ClientIo,
): Promise<Listed> {
  if (!isAsleep(model, wanted)) return listed;
  await wake(connection, model, wanted, io);
  return listFleets(connection.client, connection.namespace, io.signal);
}

function isAwake(model: Model, wanted: Wanted): boolean {
  if (isTrue(model, 'Stalled') || findCondition(model, 'Ready')?.reason === REASONS.VersionLost) return true;
  if (wanted === 'serving') return isTrue(model, 'Serving');
  // Learning is Unknown until a trainer reports.
  return (
    !isAsleep(model, wanted) && !isTrue(model, 'Reconciling') && findCondition(model, 'Learning')?.status !== 'Unknown'
  );
}
