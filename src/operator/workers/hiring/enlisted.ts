/** Decides which deposits are admitted. Pure. */
import { enlistedName, MAX_WORKERS, MIN_DEPOSIT_PRICES } from '../../../api/index.ts';
import type { WorkerDeposit } from '../../../market/chain/index.ts';
import type { CharterWorker } from '../../../network/membership/index.ts';
import type { Account } from './ledger.ts';
import type { Hiring, HiringModel } from './world.ts';

/** An entry ends by itself while a verdict can still arrive within the notice, in case the operator misses that notice. */
const ADMITTED_PERIODS = 4;

export interface Enlisted {
  readonly modelUid: string;
  readonly worker: CharterWorker;
  readonly deposit: WorkerDeposit;
  readonly account: Account;
  /** Set if it is not admitted. */
  readonly out: { readonly state: 'pending' | 'dropped' | 'left' | 'slashed'; readonly reason?: string } | undefined;
}

/** The deposits that have an account, oldest first. */
export function enlistedOf(hiring: Hiring): readonly Enlisted[] {
  const { view, ledger, models } = hiring;
  const notAfter = view.genesis + (view.period + ADMITTED_PERIODS) * view.periodSeconds;
  return view.deposits.flatMap((deposit) => {
    const { key, owner, peerId, amount } = deposit;
    const [account, model] = [ledger.accounts[key], models.find(({ digest }) => digest === deposit.model)];
    if (account === undefined || model === undefined) return [];
    const worker = { peerId, name: enlistedName(key), notAfter, deposit: { key, owner, amount: String(amount) } };
    return { modelUid: model.place.modelUid, worker, deposit, account, out: whyOut(deposit, account, model, hiring) };
  });
}

/** The deposits of all Models that the charter has room for, and those that lack nothing but room. */
export function admissionOf(hiring: Hiring): Readonly<Record<'admitted' | 'waiting', readonly WorkerDeposit[]>> {
  const peers = new Set<string>();
  const eligible = enlistedOf(hiring)
    .flatMap(({ deposit, out }) => (out === undefined ? deposit : []))
    .filter(({ peerId }) => !peers.has(peerId) && peers.add(peerId));
  const room = Math.max(0, MAX_WORKERS - hiring.invited);
  return { admitted: eligible.slice(0, room), waiting: eligible.slice(room) };
}

function whyOut(
  { key, state, amount, paid }: WorkerDeposit,
  { dropped, earned }: Account,
  { isFinished }: HiringModel,
  { terms, revoked }: Hiring,
): Enlisted['out'] {
  if (state === 'Slashed') return { state: 'slashed' };
  if (dropped !== undefined) return { state: 'dropped', reason: dropped };
  if (state !== 'Active' || revoked.includes(key)) return { state: 'left' };
  if (terms === undefined) return { state: 'pending' };
  if (isFinished) return { state: 'pending', reason: 'training has ended' };
  if (amount < MIN_DEPOSIT_PRICES * terms.price)
    return { state: 'pending', reason: 'its deposit is less than 100 times the present price' };
  // It would work without pay until its total has caught up.
  if (paid > earned)
    return { state: 'pending', reason: 'the records of its earlier pay are lost, so it has to enlist again' };
  return undefined;
}
