import { failed, usageError } from '../../../client/errors.ts';
import { duration, plural } from '../../../client/numbers.ts';
import { findJob, resultOf } from '../../../client/results/find-job.ts';
import {
  type Call,
  type ChainJob,
  type ChainView,
  formatAmount,
  type JobStorage,
} from '../../../market/chain/index.ts';
import { readTokens, timeText, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, type ConnectedChain, withChain } from '../../chain/connect.ts';
import { type Rows, rowLines, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

/** The limits of the contract. */
const MAX = { holders: 255, periods: 3650 } as const;

/** Flags of `murmur job keep`. */
export interface KeepFlags extends ChainFlags, Omit<WalletFlags, keyof ChainFlags> {
  readonly pay?: string;
  readonly periods?: number;
  readonly holders: number;
}

interface Keeping {
  readonly connected: ConnectedChain;
  readonly view: ChainView;
  readonly job: ChainJob;
  readonly flags: KeepFlags;
}

/** Offers pay for keeping the result of a job, and shows the offer. A job has only one, so a later run takes back what is due. */
export async function jobKeep(id: number, flags: KeepFlags, io: Io): Promise<void> {
  for (const name of ['holders', 'periods'] as const) {
    if ((flags[name] ?? 1) > MAX[name])
      throw usageError(`--${name} is ${flags[name]}.`, `Write a number from 1 to ${MAX[name]}.`);
  }
  await withChain(flags, io, async (connected) => {
    const job = await findJob(connected, id, 'latest');
    const view = await connected.chain.view({ at: 'latest', accounts: [job.buyer] });
    const keeping = { connected, view, job, flags };
    if (job.storage === undefined) await offer(keeping, io);
    else await takeBack(keeping, job.storage, io);
    const { storage } = await findJob(connected, id, 'latest');
    if (storage !== undefined) print(keeping, storage, io);
  });
}

async function offer({ connected, view, job, flags }: Keeping, io: Io): Promise<void> {
  const { token, rules, periodSeconds } = view;
  const { holders, periods } = flags;
  const pay = readTokens('--pay', flags.pay ?? '0', token);
  if (pay === 0n || periods === undefined)
    throw usageError(`Job ${job.id} has no offer yet.`, 'Make one with --periods, and a --pay above 0.');
  if (job.closedAt !== 0) resultOf(job, connected);
  const wallet = await openWallet(flags, io);
  if (wallet.address !== job.buyer)
    throw failed(`Only ${job.buyer}, which submitted job ${job.id}, can make an offer.`, 'Use its wallet.');
  const funds = pay * BigInt(holders);
  const rows: Rows = [
    ['offer', `${tokens(pay, token)} for each of ${plural(holders, 'holder')}`],
    ['time', `${plural(periods, 'period')} (${duration(periods * periodSeconds * 1000)})`],
    ['you pay', `${tokens(funds, token)} now`],
    ['bond', `${tokens(rules.bonds.holding, token)} of each holder`],
    ['challenge', `${tokens(rules.bonds.challenge, token)} each`],
  ];
  const warnings = [
    'An offer cannot be changed or repeated. What no validator takes within 7 periods after the job is closed, you can take back.',
    'Anybody can challenge a holder, and each answer makes 1 KiB of the weights public.',
  ];
  const calls: Call[] = [{ do: 'offer', job: job.id, holders, periods, funds }];
  const title = `Pay for keeping the result of job ${job.id}`;
  await transact({ connected, wallet, flags }, { title, contract: 'storage', rows, warnings, calls }, io);
}

/** The pay of places that nobody took, and of holders that missed a challenge. */
async function takeBack({ connected, view, job, flags }: Keeping, storage: JobStorage, io: Io): Promise<void> {
  const { token, block, owed } = view;
  const { pay, periods, vacant, registerUntil } = storage;
  const isSame = flags.pay === undefined || readTokens('--pay', flags.pay, token) === pay;
  if (!isSame || (flags.periods ?? periods) !== periods) {
    throw failed(
      `Job ${job.id} already has an offer: ${tokens(pay, token)} for ${plural(periods, 'period')}.`,
      'An offer cannot be changed. Pull the result before it ends.',
    );
  }
  const untaken = registerUntil !== 0 && registerUntil <= block.time ? pay * BigInt(vacant) : 0n;
  const due = untaken + (owed.find((one) => one.contract === 'storage' && one.account === job.buyer)?.amount ?? 0n);
  if (due === 0n) return;
  if ((flags.wallet ?? flags.walletSecret) === undefined) {
    io.err.write(`${tokens(due, token)} are due to the buyer. To take them back, add --wallet.\n`);
    return;
  }
  const reclaim: Call[] = untaken === 0n ? [] : [{ do: 'reclaim', job: job.id }];
  const calls: Call[] = [...reclaim, { do: 'payOut', contract: 'storage', account: job.buyer }];
  const rows: Rows = [['refund', `${tokens(due, token)} to ${job.buyer}`]];
  const plan = { title: `Take back pay for keeping job ${job.id}`, contract: 'storage', rows, calls } as const;
  await transact({ connected, wallet: await openWallet(flags, io), flags }, plan, io);
}

function print({ connected, view: { token }, job, flags }: Keeping, storage: JobStorage, io: Io): void {
  const { pay, periods, vacant } = storage;
  const holders = storage.holdings.map(({ key, state, until }) => ({ key, state, until: timeText(until) }));
  if (flags.output === 'json') {
    printJson(io.out, 'StorageOffer', {
      job: job.id,
      pay: formatAmount(pay, token.decimals),
      periods,
      vacant,
      holders,
    });
    return;
  }
  const says = {
    Open: 'keeps it until',
    Kept: 'has kept it until',
    Failed: 'missed a challenge; it was to keep it until',
  };
  const lines = [
    `Job ${job.id} offers ${tokens(pay, token)} for keeping its result for ${plural(periods, 'period')}.`,
    ...rowLines([
      ['vacant', plural(vacant, 'place')],
      ...holders.map(({ key, state, until }) => ['holder', `${key} ${says[state]} ${until}`] as const),
    ]),
    `To test its holders: murmur job challenge ${job.id} ${connected.where}`,
  ];
  io.out.write(`${lines.join('\n')}\n`);
}
