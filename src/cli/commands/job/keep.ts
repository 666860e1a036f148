import { formatAmount } from '../../../chain/index.ts';
import { readTokens, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import { failed, usageError } from '../../errors.ts';
import type { Io } from '../../io.ts';
import { duration } from '../../render/duration.ts';
import { printJson } from '../../render/json.ts';
import { plural } from '../../render/numbers.ts';
import { findJob, resultOf } from '../../results/find-job.ts';

/** The limits of the contract. */
const MAX = { holders: 255, periods: 3650 } as const;

/** Flags of `murmur job keep`. */
export interface KeepFlags extends ChainFlags, Omit<WalletFlags, keyof ChainFlags> {
  readonly pay: string;
  readonly periods: number;
  readonly holders: number;
}

/** Offers pay for keeping the result of a job. A job has one offer, so a second run pays nothing. */
export async function jobKeep(id: number, flags: KeepFlags, io: Io): Promise<void> {
  const { holders, periods } = flags;
  for (const name of ['holders', 'periods'] as const) {
    if (flags[name] > MAX[name])
      throw usageError(`--${name} is ${flags[name]}.`, `Write a number from 1 to ${MAX[name]}.`);
  }
  await withChain(flags, io, async (connected) => {
    const { token, rules, periodSeconds } = await connected.chain.view({ at: 'latest' });
    const job = await findJob(connected, id, 'latest');
    const pay = readTokens('--pay', flags.pay, token);
    if (pay === 0n) throw usageError('--pay is 0.', 'Offer at least what the network asks for keeping a result.');
    if (job.closedAt !== 0) resultOf(job, connected);
    const offer = `${tokens(pay, token)} for each of ${plural(holders, 'holder')}, for ${plural(periods, 'period')}`;
    const earlier = job.storage;
    if (earlier !== undefined && (earlier.pay !== pay || earlier.periods !== periods)) {
      throw failed(
        `Job ${id} already has an offer: ${tokens(earlier.pay, token)} for ${plural(earlier.periods, 'period')}.`,
        'An offer cannot be changed. Pull the result before it ends.',
      );
    }
    if (earlier === undefined) {
      const wallet = await openWallet(flags, io);
      if (wallet.address !== job.buyer)
        throw failed(`Only ${job.buyer}, which submitted job ${id}, can make an offer.`, 'Use its wallet.');
      const funds = pay * BigInt(holders);
      const plan = {
        title: `Pay for keeping the result of job ${id}`,
        contract: 'storage',
        rows: [
          ['offer', `${offer} (${duration(periods * periodSeconds * 1000)})`],
          ['you pay', `${tokens(funds, token)} now`],
          ['bond', `${tokens(rules.bonds.holding, token)} of each holder`],
          ['challenge', `${tokens(rules.bonds.challenge, token)} each`],
        ],
        warnings: [
          'An offer cannot be changed or repeated. Pay that no validator takes within 7 periods after the job is closed comes back.',
          'A challenge makes 1 KiB of the weights public, and anybody can challenge.',
        ],
        calls: [{ do: 'offer', job: id, holders, periods, funds }],
      } as const;
      await transact({ connected, wallet, flags }, plan, io);
    }
    const wanted = earlier === undefined ? holders : earlier.vacant + earlier.holdings.length;
    if (flags.output === 'json')
      return printJson(io.out, 'StorageOffer', {
        job: id,
        holders: wanted,
        periods,
        pay: formatAmount(pay, token.decimals),
      });
    const done = earlier === undefined ? `Job ${id} offers ${offer}.` : `Job ${id} already has this offer.`;
    io.out.write(`${done}\nTo test its holders later: murmur job challenge ${id} ${connected.where}\n`);
  });
}
