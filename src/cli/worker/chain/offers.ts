/** Chooses an offer of work, and says what enlisting for it means. Pure. */
import { MIN_DEPOSIT_PRICES, ROWS_PER_PRICE } from '../../../api/index.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { count, duration, plural } from '../../../client/numbers.ts';
import type { WorkersView, WorkOffer } from '../../../market/chain/index.ts';
import { shown } from '../../../network/joint/index.ts';
import type { WorkerPlace } from '../../../network/membership/index.ts';
import { readTokens, type Token, tokens } from '../../chain/amounts.ts';
import { NOTICE_PERIODS } from '../../chain/stake-keys.ts';
import { type Review, rowLines } from '../../chain/transact.ts';

export type OpenOffer = WorkOffer & { readonly place: WorkerPlace };

const priceText = ({ price }: WorkOffer, token: Token): string =>
  `${tokens(price, token)} for ${count(ROWS_PER_PRICE)} accepted rows`;

export const noticeText = ({ periodSeconds }: WorkersView): string => duration(1000 * NOTICE_PERIODS * periodSeconds);

export const isNamed = ({ place }: WorkOffer, name: string | undefined): boolean =>
  name === undefined || name === place?.model || name === place?.modelUid;

/** @param name of the Model, or its uid @throws CommandError, which lists the offers */
export function chooseOffer({ offers, token }: WorkersView, name: string | undefined): OpenOffer {
  // An offer without a budget is open only so that its debts can be paid.
  const open = offers.filter((it): it is OpenOffer => it.price > 0n && it.budget > 0n && it.place !== undefined);
  if (open.length === 0) throw failed('There is no open offer of work.', "Ask the market's owner, or try again later.");
  const [first, second] = open.filter((it) => isNamed(it, name));
  if (first !== undefined && second === undefined) return first;
  const lines = rowLines(
    open.map((it) => [it.place.model, `${priceText(it, token)}, uid ${shown(it.place.modelUid)}`]),
  );
  const head = first === undefined ? `There is no offer for ${shown(name ?? '')}, but for` : 'There are several offers';
  throw usageError(`${head}:\n${lines.join('\n')}`, 'Name one, or its uid: murmur worker enlist MODEL');
}

/** @param given the value of --deposit @throws CommandError */
export function depositFor({ price }: WorkOffer, given: string | undefined, token: Token): bigint {
  const least = MIN_DEPOSIT_PRICES * price;
  const amount = given === undefined ? least : readTokens('--deposit', given, token);
  if (amount >= least) return amount;
  throw usageError(`This offer needs a deposit of at least ${tokens(least, token)}.`, 'Raise --deposit.');
}

/** @param view with the deposits of the wallet @param funds the tokens of the employer */
export function enlistReview(view: WorkersView, offer: OpenOffer, amount: bigint, funds: bigint): Review {
  const { token, periodSeconds, deposits } = view;
  const { place, budget, employer, enlisted } = offer;
  const active = deposits.filter(({ state }) => state === 'Active').length;
  return {
    title: `Enlist for model ${place.model} of network ${place.network}`,
    rows: [
      ['deposit', tokens(amount, token)],
      ['token', token.address],
      ['price', priceText(offer, token)],
      ['budget', `${tokens(budget, token)} for all workers in each period of ${duration(1000 * periodSeconds)}`],
      ['paid by', `${employer}, which has ${tokens(funds, token)}`],
      ['host', place.addresses.join(', ')],
      ['queue', `${plural(enlisted, 'deposit')} before yours`],
      ['notice', noticeText(view)],
    ],
    warnings: [
      'A forged result costs the whole deposit. Faulty hardware or a stolen work file can cause one.',
      'A quorum of the validators, and so a sole owner, can also burn it without cause.',
      'Neither work nor pay is guaranteed. The owner pays after each period, and an unpaid worker stops.',
      'No independent party has audited the contracts.',
      ...(funds < budget ? ['The account that pays has less than the budget of one period.'] : []),
      ...(active > 0 ? [`This wallet already has ${plural(active, 'active deposit')}. This is another.`] : []),
    ],
  };
}
