/** Amounts, shares and times of a chain, as people write and read them. Pure. */

import { usageError } from '../../client/errors.ts';
import { type ChainView, formatAmount, parseAmount } from '../../market/chain/index.ts';
import { shown } from '../../network/joint/index.ts';

export type Token = ChainView['token'];

/** The contracts store amounts in 128 bits. */
const MAX_AMOUNT = 2n ** 128n - 1n;
export const ETHER_DECIMALS = 18;
/** 100 % in basis points. */
export const WHOLE = 10_000;

/** `12.5 USDC` */
export const tokens = (amount: bigint, { symbol, decimals }: Token): string =>
  `${formatAmount(amount, decimals)} ${shown(symbol, 16) || 'tokens'}`;

/** Wei in the chain's own currency, rounded up to three digits. */
export function ether(wei: bigint): string {
  const step = 10n ** BigInt(Math.max(0, wei.toString().length - 3));
  return `${formatAmount(((wei + step - 1n) / step) * step, ETHER_DECIMALS)} ether`;
}

/** Basis points as `2.5 %`. */
export const percent = (points: number): string => `${points / 100} %`;

/** Seconds since 1970 as `2026-01-31T12:00:00Z`. */
export const timeText = (seconds: number): string => new Date(1000 * seconds).toISOString().replace('.000', '');

export const startOfPeriod = ({ genesis, periodSeconds }: ChainView, period: number): number =>
  genesis + period * periodSeconds;

/** Reads the value of a flag: `12.5`, `.5`, `1_000`, or with the symbol, `12.5 USDC`. @throws CommandError */
export function readTokens(flag: string, text: string, { symbol, decimals }: Token): bigint {
  const [, digits = '', unit = ''] = /^([\d._]{1,100}) ?([a-z]\S{0,31})?$/i.exec(text.trim()) ?? [];
  const said = `${flag} ${shown(text, 50)}`;
  if (text.includes(',')) {
    throw usageError(`${said} has a comma, which can mean thousands or decimals.`, 'Write it like 1000 or 12.5.');
  }
  const number = digits.replaceAll('_', '').replace(/^\./, '0.');
  if (!/^\d+(\.\d+)?$/.test(number) || /^e\d/i.test(unit)) {
    throw usageError(`${said} is not an amount.`, 'Write whole tokens without a sign or an exponent, such as 12.5.');
  }
  if (unit !== '' && unit.toLowerCase() !== symbol.toLowerCase()) {
    throw usageError(`${said} is not in the token ${shown(symbol, 16)}.`, `Write only the number: ${flag} ${number}`);
  }
  if ((number.split('.')[1] ?? '').replace(/0+$/, '').length > decimals) {
    throw usageError(`${said} has too many decimal places.`, `The token has ${decimals}.`);
  }
  const amount = number.length > 70 ? undefined : parseAmount(number, decimals);
  if (amount !== undefined && amount <= MAX_AMOUNT) return amount;
  throw usageError(`${said} is more than the contracts can hold.`, 'Write whole tokens, not their smallest unit.');
}

/** The token in `-o json`. */
export const tokenSummary = (token: Token): Token => ({ ...token, symbol: shown(token.symbol, 16) || 'tokens' });
