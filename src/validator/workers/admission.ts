import type { CharterWorker } from '../../network/membership/index.ts';
import { Refusal, type WorkerRefusal } from '../../network/overlay/index.ts';
import type { DropReason } from './book.ts';

const WHY: Readonly<Record<DropReason, string>> = {
  replay: 'a result differed from its replay',
  malformed: 'a result had a wrong size, a wrong signature, or numbers that are not finite',
};

const refusal = (code: WorkerRefusal, message: string): Refusal => new Refusal(code, message);

export const refusals = {
  notInvited: () => refusal('not-invited', 'The invitation was revoked, or has not reached this host yet.'),
  notHost: () => refusal('not-host', 'This validator is not the host of the Model now.'),
  duplicate: () =>
    refusal('duplicate', 'Another worker is connected with this invitation. Each computer needs its own.'),
  release: (host: string, worker: string) =>
    refusal('release', `The host runs release ${host}, and this worker ${worker}. Install release ${host}.`),
  dropped: (reason: DropReason | undefined) =>
    refusal('dropped', `This worker was dropped, since ${reason ? WHY[reason] : 'a result was wrong'}.`),
} as const;

/** Why an invitation does not hold, if so. @param now unix milliseconds */
export function refusalOf(
  invited: CharterWorker | undefined,
  dropped: DropReason | undefined,
  now: number,
): Refusal | undefined {
  if (invited === undefined) return refusals.notInvited();
  if (invited.dropped || dropped !== undefined) return refusals.dropped(dropped);
  const end = invited.notAfter * 1000;
  // The operator renews the entry of a deposit, so its end is not final.
  if (invited.deposit !== undefined && now >= end) return refusals.notHost();
  return now < end ? undefined : refusal('expired', `The invitation expired at ${new Date(end).toISOString()}.`);
}
