/** The transactions of an employer. They are repeated until a finalized block shows their effect. Pure. */

import { deepEqual } from '../../../lib/base/index.ts';
import {
  type Address,
  type Call,
  type Hex,
  MAX_ENLISTED,
  type WorkerDeposit,
  type WorkOffer,
} from '../../../market/chain/index.ts';
import { admissionOf } from './enlisted.ts';
import { MAX_ACCOUNTS } from './ledger.ts';
import type { Hiring, HiringModel } from './world.ts';

/** A worker is absent after this many periods without a connection. */
const ABSENT_PERIODS = 2;

type DepositCall = Call & { readonly key: Address };

export function hiringCalls(hiring: Hiring): readonly Call[] {
  const { view, employer } = hiring;
  const due = [...payments(hiring), ...releases(hiring)];
  const modelOf = new Map(view.deposits.map(({ key, model }) => [key, model]));
  const offering = offers(hiring);
  const [key] = employer.keys;
  if (key === undefined) return [...offering, ...due];
  const inherited = view.offers.filter(
    (offer) => offer.employer !== employer.address && due.some((call) => modelOf.get(call.key) === offer.model),
  );
  const isInherited = (digest: Hex | undefined): boolean => inherited.some(({ model }) => model === digest);
  return [
    ...offering.filter((call) => call.do !== 'closeOffer' || !isInherited(call.model)),
    ...inherited.flatMap((offer) => takeover(hiring, offer, key)),
    ...due.filter((call) => !isInherited(modelOf.get(call.key))),
  ];
}

/** Only the account of an offer can pay and give notice. So a new gas account makes it again, without a budget, and closes it once that is final. */
function takeover(hiring: Hiring, { model, place }: WorkOffer, key: Address): readonly Call[] {
  const { view, terms, models } = hiring;
  if (place === undefined || models.some((one) => one.digest === model && isWanted(hiring, one))) return [];
  return [{ do: 'offerWork', contract: view.contract, key, price: terms?.price ?? 1n, budget: 0n, place }];
}

/** Nobody should make a deposit for work that will not come. */
export const isWanted = ({ terms }: Hiring, { isFinished }: HiringModel): boolean =>
  terms !== undefined && terms.budget > 0n && !isFinished;

/** Whether workers see the price that they would get, from an account that can pay them. */
export const isOffered = ({ view, terms, employer }: Hiring, { digest }: HiringModel): boolean =>
  view.offers.some(
    (offer) => offer.model === digest && offer.employer === employer.address && offer.price === terms?.price,
  );

function offers(hiring: Hiring): readonly Call[] {
  const { view, terms, employer, network } = hiring;
  const { contract } = view;
  const wanted = hiring.models.filter((model) => isWanted(hiring, model));
  const closed = view.offers
    .filter((offer) => offer.price > 0n && offer.place?.network === network)
    .filter((offer) => offer.employer === employer.address || employer.keys.includes(offer.key))
    .filter(({ model }) => !wanted.some(({ digest }) => digest === model))
    .map(({ model }): Call => ({ do: 'closeOffer', contract, model }));
  const opened = wanted.flatMap((model): readonly Call[] => {
    const [{ place }, [key]] = [model, employer.keys];
    if (terms === undefined || key === undefined || place.addresses.length === 0 || place.hosts.length === 0) return [];
    const offer = view.offers.find((one) => one.model === model.digest);
    const isSame = offer?.budget === terms.budget && employer.keys.includes(offer.key) && deepEqual(offer.place, place);
    return isSame && isOffered(hiring, model) ? [] : [{ do: 'offerWork', contract, key, ...terms, place }];
  });
  return [...closed, ...opened];
}

const payments = ({ view: { contract, deposits }, ledger }: Hiring): DepositCall[] =>
  deposits.flatMap(({ key, paid }) => {
    const total = ledger.accounts[key]?.due ?? 0n;
    return total > paid ? { do: 'payWorker', contract, key, total } : [];
  });

/** Notice is final, so a deposit that may still be of use gets it only to make room: in the ledger, the charter or the contract's list. */
function releases(hiring: Hiring): readonly DepositCall[] {
  const { view, ledger, models, existing, revoked } = hiring;
  const active = view.deposits.filter(({ state }) => state === 'Active');
  const training = models.filter(({ isFinished }) => !isFinished).map(({ digest }) => digest);
  const kept = Object.keys(ledger.accounts).length < MAX_ACCOUNTS ? existing : training;
  const seenIn = ({ key }: WorkerDeposit): number => ledger.accounts[key]?.seenIn ?? ledger.period;
  const isAbsent = (deposit: WorkerDeposit): boolean => ledger.period > seenIn(deposit) + ABSENT_PERIODS;
  const unwanted = active.filter(
    (one) =>
      !one.isProven ||
      revoked.includes(one.key) ||
      ledger.accounts[one.key]?.dropped !== undefined ||
      (!kept.includes(one.model) && isAbsent(one)),
  );
  const longestAbsent = (deposits: readonly WorkerDeposit[], count: number): readonly WorkerDeposit[] =>
    deposits
      .filter(isAbsent)
      .sort((a, b) => seenIn(a) - seenIn(b))
      .slice(0, count);
  const { admitted, waiting } = admissionOf(hiring);
  const leaving = new Set([...unwanted, ...longestAbsent(admitted, waiting.length)]);
  const displaced = training.flatMap((digest) => {
    const listed = active.filter((one) => one.model === digest && !leaving.has(one));
    return listed.length < MAX_ENLISTED ? [] : longestAbsent(listed, 1);
  });
  return [...leaving, ...displaced].map(({ key }) => ({ do: 'releaseWorker', contract: view.contract, key }));
}
