/** The policy that says which jobs a network accepts: from flags, and as text. Pure. */
import { Accepts } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { count, plural } from '../../client/numbers.ts';
import { formatAmount } from '../../market/chain/index.ts';
import { readTokens, type Token } from './amounts.ts';
import type { Rows } from './transact.ts';

export interface PolicyFlags {
  /** `none` accepts no jobs. */
  readonly minPrice?: string;
  readonly minGainPrice?: string;
  readonly minPay?: string;
  readonly maxWeights?: number;
  readonly maxJobs?: number;
  readonly hosts?: readonly string[];
  readonly minStoragePay?: string;
}

const DEFAULTS = { maxWeights: 1_000_000, maxJobs: 2, hosts: [] };

export const hasPolicy = ({
  minPrice,
  minGainPrice,
  minPay,
  maxWeights,
  maxJobs,
  hosts,
  minStoragePay,
}: PolicyFlags): boolean =>
  [minPrice, minGainPrice, minPay, maxWeights, maxJobs, hosts, minStoragePay].some((value) => value !== undefined);

/** What the flags do not name stays as it is, and an amount of `none` is removed. @throws CommandError */
export function policyOf(flags: PolicyFlags, present: Accepts | undefined, token: Token): Accepts | undefined {
  if (!hasPolicy(flags)) return present;
  const amount = (flag: string, text: string | undefined, before: string | undefined) => {
    if (text === undefined) return before;
    return text === 'none' ? undefined : formatAmount(readTokens(flag, text, token), token.decimals);
  };
  const { maxWeights, maxJobs, hosts } = { ...DEFAULTS, ...present };
  const fields = {
    minPrice: amount('--min-price', flags.minPrice, present?.minPrice),
    minGainPrice: amount('--min-gain-price', flags.minGainPrice, present?.minGainPrice),
    minPay: amount('--min-pay', flags.minPay, present?.minPay),
    minStoragePay: amount('--min-storage-pay', flags.minStoragePay, present?.minStoragePay),
    maxWeights: flags.maxWeights ?? maxWeights,
    maxJobs: flags.maxJobs ?? maxJobs,
    hosts: flags.hosts?.map((host) => host.toLowerCase()) ?? hosts,
  };
  if (flags.minPrice === 'none') return undefined;
  if (fields.minPrice === undefined) throw usageError('A policy needs a lowest price.', 'Add --min-price.');
  const { data, error } = Accepts.safeParse(
    Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)),
  );
  if (data !== undefined) return data;
  const [issue] = error.issues;
  const flag = String(issue?.path[0]).replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  throw usageError(`--${flag} is not valid: ${issue?.message}`, 'Correct it.');
}

export function policyRows(accepts: Accepts | undefined, symbol: string): Rows {
  if (accepts === undefined) return [['jobs', 'none are accepted']];
  const { minPrice, minGainPrice, minPay, minStoragePay, maxJobs, maxWeights, hosts } = accepts;
  return [
    ['jobs', `of anybody, ${plural(maxJobs, 'job')} at a time, with up to ${count(maxWeights)} weights`],
    ['price', `at least ${minPrice} ${symbol} for a million audited steps`],
    ...(minPay === undefined ? [] : [['pay', `at least ${minPay} ${symbol} for a job in each period`] as const]),
    [
      'by gain',
      minGainPrice === undefined ? 'not accepted' : `at least ${minGainPrice} ${symbol} for a fall of the loss by 1`,
    ],
    [
      'storage',
      minStoragePay === undefined ? 'not accepted' : `for at least ${minStoragePay} ${symbol} in each period`,
    ],
    ['downloads', hosts.length === 0 ? 'nothing' : `from ${hosts.join(', ')}`],
  ];
}
