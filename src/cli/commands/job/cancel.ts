import { failed } from '../../../client/errors.ts';
import { type Call, formatAmount, STATEMENT_PERIODS } from '../../../market/chain/index.ts';
import { startOfPeriod, timeText, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { neededJob, refundOf } from '../../chain/job-summary.ts';
import { type Rows, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

/** Ends a job with the current period. After its end, closes it and pays the rest to the buyer. */
export function jobCancel(id: number, flags: ChainFlags & WalletFlags, io: Io): Promise<void> {
  return withChain(flags, io, async (connected) => {
    const { chain } = connected;
    const job = await neededJob(chain, id, { at: 'latest' });
    const { buyer } = job;
    const view = await chain.view({ at: 'latest', accounts: [buyer] });
    const wallet = await openWallet(flags, io);
    if (!job.isOver && wallet.address !== buyer) {
      throw failed(`Job ${id} belongs to ${buyer}, not to ${wallet.address}.`, 'Use the wallet that submitted it.');
    }
    const end = Math.min(job.end, view.period + 1);
    const endsAt = timeText(startOfPeriod(view, end));
    const closes = job.isOver && job.closedAt === 0;
    const owed = view.owed.find(({ contract, account }) => contract === 'jobs' && account === buyer)?.amount ?? 0n;
    const refund = owed + (closes ? refundOf(job) : 0n);
    const cancels = !job.isOver && end < job.end;
    const calls: Call[] = [
      ...(cancels ? [{ do: 'cancel', job: id } as const] : []),
      ...(closes ? [{ do: 'close', job: id } as const] : []),
      ...(refund > 0n ? [{ do: 'payOut', contract: 'jobs', account: buyer } as const] : []),
    ];
    const rows: Rows = [
      ['spent', `${tokens(job.assigned, view.token)} of ${tokens(job.budget, view.token)}`],
      job.isOver ? ['refund', `${tokens(refund, view.token)}, to ${buyer}`] : ['ends', endsAt],
    ];
    const warnings = cancels ? ['It cannot be continued. Work until its end is still paid.'] : [];
    const title = `${job.isOver ? 'Close' : 'Cancel'} job ${id}`;
    if (calls.length > 0)
      await transact({ connected, wallet, flags }, { title, contract: 'jobs', rows, warnings, calls }, io);
    const closableAt = timeText(startOfPeriod(view, end + STATEMENT_PERIODS));
    if (flags.output === 'json') {
      const refunded = formatAmount(refund, view.token.decimals);
      return printJson(io.out, 'JobCancelled', { job: id, isClosed: job.isOver, refunded, endsAt, closableAt });
    }
    const paid = refund > 0n ? `Paid ${tokens(refund, view.token)} to ${buyer}.` : 'The buyer is owed nothing.';
    io.out.write(
      job.isOver
        ? `Job ${id} is closed. ${paid}\n`
        : `Job ${id} ends at ${endsAt}.${refund > 0n ? ` ${paid}` : ''}\n` +
            `To get the rest back, run this command again once that period is settled, or from ${closableAt} in any case.\n`,
    );
  });
}
