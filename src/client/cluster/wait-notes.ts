/** Tells the user of a command what it waits for. */

import { type Absence, type Model, type ModelState, modelStateOf, unattendedStateOf } from '../../api/index.ts';
import { type CommandError, failed } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { duration } from '../numbers.ts';
import { printable } from '../pod/exchange.ts';
import { type Connection, unlessForbidden } from './connection.ts';
import { listedKinds } from './list.ts';

/** A usual start is over by then, and needs no explanation. */
const QUIET_MS = 15_000;

/** `Unschedulable: flock-0: The pod cannot be scheduled.` Undefined for a Model that works. */
export const causeText = ({ phase, reason, message }: ModelState): string | undefined =>
  ['Training', 'Trained', 'Serving'].includes(phase) ? undefined : printable(`${reason}: ${message}`);

/** The state of a Model. A user who may not read validators gets what the Model itself says. */
export async function readState(
  { client, namespace }: Connection,
  model: Model,
  { now, signal }: ClientIo,
): Promise<ModelState> {
  const nodes = await unlessForbidden(client.list(listedKinds.nodes, { namespace, signal }));
  return modelStateOf(model, nodes?.items ?? [], client.serverTime(now()));
}

/** For a command that waits for validators, whose fleets have the heartbeat. Undefined while the operator is at work. */
export async function readAbsence(
  { client, namespace }: Pick<Connection, 'client' | 'namespace'>,
  { now, signal }: Pick<ClientIo, 'now' | 'signal'>,
): Promise<ModelState | undefined> {
  const fleets = await unlessForbidden(client.list(listedKinds.fleets, { namespace, signal }));
  return unattendedStateOf(fleets?.items ?? [], client.serverTime(now()));
}

/** Ends a command that has shown an old status, so that no script takes it for the present one. */
export const operatorAwayError = ({ age }: Pick<Absence, 'age'>, where: string): CommandError =>
  failed(`The operator is away, so this is the state of ${duration(age)} ago.`, `See why: murmur doctor ${where}`);

/** Notes each reason once: at once if it needs attention, and otherwise when the wait gets long. */
export class WaitNotes {
  readonly #io: Pick<ClientIo, 'now' | 'note'>;
  readonly #startedAt: number;
  readonly #noted = new Set<string>();
  #cause: string | undefined;

  constructor(io: Pick<ClientIo, 'now' | 'note'>) {
    this.#io = io;
    this.#startedAt = io.now();
  }

  see(state: ModelState | undefined): void {
    this.#cause = state && causeText(state);
    if (state === undefined || this.#cause === undefined || this.#noted.has(state.reason)) return;
    if (!['Blocked', 'Unknown'].includes(state.phase) && this.#io.now() - this.#startedAt < QUIET_MS) return;
    this.#noted.add(state.reason);
    this.#io.note(`Still waiting. ${this.#cause}`);
  }

  /** The message of a command that gives up, followed by the last cause. */
  explain(message: string): string {
    return this.#cause === undefined ? message : `${message}\n${this.#cause}`;
  }
}
