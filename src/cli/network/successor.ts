/** Proposes a successor of the agreement in force. */
import { randomUUID } from 'node:crypto';
import type { Connection } from '../../client/cluster/connection.ts';
import { failed } from '../../client/errors.ts';
import { mergeAgreements, nextNumber, resolveAgreements } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { type ApprovalFlags, approve, type Progress, progressOf } from './approval.ts';
import { authorityOf, type JointNetwork } from './joint-network.ts';
import { type Proposal, successorOf, type Wishes } from './proposal.ts';

/** @throws CommandError */
export function nextAgreement(network: JointNetwork, wishes: Wishes, newUid: () => string = randomUUID): Proposal {
  const { current } = resolveAgreements(network.record);
  const authority = authorityOf(network, current);
  if (!current?.owners.some((one) => one.authority === authority)) {
    throw failed(
      `The agreement in force in Network ${network.name} does not list you.`,
      'Ask one of its owners to propose.',
    );
  }
  return successorOf(current, nextNumber(network.record, authority), wishes, newUid);
}

/** Signs a successor. Only signed ones travel to the other owners. */
export async function submit(
  connection: Connection,
  network: JointNetwork,
  proposal: Proposal,
  flags: ApprovalFlags,
  io: Io,
): Promise<Progress> {
  const { agreement, notes } = proposal;
  for (const note of notes) io.err.write(`${note}\n`);
  const list = await mergeAgreements(network.record, [{ agreement, signatures: {} }]);
  const { digest } = progressOf(list, agreement);
  const pending = resolveAgreements(list).pending.find((one) => one.digest === digest);
  if (pending === undefined)
    throw failed('The record has no room for this agreement.', 'Make it smaller, or start a new network.');
  return progressOf(await approve({ connection, network, list, pending, flags }, io), agreement);
}
