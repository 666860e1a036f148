/** The transactions of an employer. They are repeated until a finalized block shows their effect. Pure. */
import { deepEqual } from '../../../base/index.ts';
import { type Call, MAX_ENLISTED, type WorkerDeposit } from '../../../chain/index.ts';
import type { Hiring, HiringModel } from './world.ts';

/** A worker is absent after this many periods without a connection. */
const ABSENT_PERIODS = 2;

export const hiringCalls = (hiring: Hiring): readonly Call[] => [
  ...offers(hiring),
  ...payments(hiring),
  ...releases(hiring),
];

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
    .filter((offer) => offer.price > 0n && offer.employer === employer.address && offer.place?.network === network)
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

const payments = ({ view: { contract, deposits }, ledger }: Hiring): Call[] =>
  deposits.flatMap(({ key, paid }) => {
    const total = ledger.accounts[key]?.due ?? 0n;
    return total > paid ? { do: 'payWorker', contract, key, total } : [];
  });

/** Notice is final, so a deposit that may still be of use gets it only to keep a place on the contract's list free. */
function releases({ view, ledger, models, existing, revoked, employer }: Hiring): readonly Call[] {
  const ours = view.offers.filter((offer) => offer.employer === employer.address).map(({ model }) => model);
  const active = view.deposits.filter(({ state, model }) => state === 'Active' && ours.includes(model));
  const seenIn = ({ key }: WorkerDeposit): number => ledger.accounts[key]?.seenIn ?? ledger.period;
  const isAbsent = (deposit: WorkerDeposit): boolean => ledger.period > seenIn(deposit) + ABSENT_PERIODS;
  const unwanted = active.filter(
    (one) =>
      !one.isProven ||
      revoked.includes(one.key) ||
      ledger.accounts[one.key]?.dropped !== undefined ||
      (!existing.includes(one.model) && isAbsent(one)),
  );
  const displaced = models.flatMap(({ digest }) => {
    const listed = active.filter((one) => one.model === digest && !unwanted.includes(one));
    return listed.length < MAX_ENLISTED
      ? []
      : listed
          .filter(isAbsent)
          .sort((a, b) => seenIn(a) - seenIn(b))
          .slice(0, 1);
  });
  return [...unwanted, ...displaced].map(({ key }) => ({ do: 'releaseWorker', contract: view.contract, key }));
}
