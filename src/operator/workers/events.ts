import { type ModelStatus, rollbackText } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';

/** Laptops come and go all day, so that is no event. */
export function workerEvents(before: ModelStatus | undefined, { workers }: ModelStatus): readonly EventNote[] {
  if (workers === undefined) return [];
  const { peers: earlier = [], host } = before?.workers ?? {};
  const notes: EventNote[] = [];
  const add = (type: EventNote['type'], reason: string, note: string) =>
    notes.push({ type, reason, action: 'Observe', note });
  for (const { name, peerId, state, reason, until, tasks, deposit } of workers.peers) {
    const was = earlier.find((one) => one.peerId === peerId && one.name === name);
    if (was === undefined && deposit)
      add('Normal', 'WorkerEnlisted', `Worker ${name} has deposited ${deposit.amount} tokens.`);
    else if (was === undefined) add('Normal', 'WorkerInvited', `Worker ${name} is invited until ${until}.`);
    if (tasks > 0 && !was?.tasks) add('Normal', 'WorkerJoined', `The first result of worker ${name} was accepted.`);
    if (state === was?.state) continue;
    if (state === 'dropped') add('Warning', 'WorkerDropped', `Worker ${name} was dropped: ${reason}.`);
    if (state === 'slashed') add('Warning', 'WorkerSlashed', `The deposit of worker ${name} was burnt.`);
    if (state === 'left') add('Normal', 'WorkerLeft', `Worker ${name} has given notice, or was given it.`);
    if (state === 'expired') add('Normal', 'WorkerExpired', `The invitation of worker ${name} has expired.`);
  }
  for (const { name, peerId, deposit } of earlier) {
    if (deposit === undefined && !workers.peers.some((one) => one.peerId === peerId))
      add('Normal', 'WorkerRevoked', `The invitation of worker ${name} was revoked.`);
  }
  if (host !== undefined && workers.host !== undefined && workers.host !== host)
    add('Normal', 'WorkersMoved', `Workers now connect to ${workers.host}, in place of ${host}.`);
  const known = before?.workers?.rollbacks?.at(-1)?.number ?? 0;
  for (const one of workers.rollbacks ?? [])
    if (one.number > known) add('Warning', 'TrainingRolledBack', rollbackText(one));
  return notes;
}
