import { enlistedName } from '../../../../api/index.ts';
import { failed, usageError } from '../../../../client/errors.ts';
import {
  type Address,
  type Call,
  formatAmount,
  type WorkerDeposit,
  type WorkersView,
} from '../../../../market/chain/index.ts';
import { keyOfWork, type WorkFile } from '../../../../worker/index.ts';
import { type Token, timeText, tokens } from '../../../chain/amounts.ts';
import { type ChainFlags, type ConnectedChain, withChain, withDeployment } from '../../../chain/connect.ts';
import { type Plan, transact } from '../../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../../chain/wallet.ts';
import type { Io } from '../../../io.ts';
import { readText } from '../../../network/files.ts';
import { printJson } from '../../../render/json.ts';
import { noticeText } from '../../../worker/chain/offers.ts';
import { workersContractOf, workFileIn } from '../../../worker/chain/work-file.ts';

const WITHOUT_FILE =
  'Name the file of murmur worker enlist. If it is lost, name only that of the market, with --chain.';

export interface LeaveFlags extends ChainFlags, WalletFlags {
  readonly file?: string | undefined;
  readonly name?: string;
  readonly all?: boolean;
  readonly to?: Address;
}

/** Gives notice for the chosen workers, and withdraws the deposits that are free. */
export async function workerLeave(flags: LeaveFlags, io: Io): Promise<void> {
  if (flags.file === undefined) {
    if (flags.chain === undefined) throw usageError('This command needs a file.', WITHOUT_FILE);
    return withChain(flags, io, (connected) => leave(connected, undefined, flags, io));
  }
  if ((flags.chain ?? flags.name ?? flags.all) !== undefined)
    throw usageError(
      'A work file names its market and its worker.',
      'Leave out the file, or --chain, --name and --all.',
    );
  const file = workFileIn(await readText(flags.file, io));
  if (file === undefined) throw usageError(`${flags.file} is no work file.`, WITHOUT_FILE);
  return withDeployment(file, flags, io, (connected) => leave(connected, file, flags, io));
}

async function leave(connected: ConnectedChain, file: WorkFile | undefined, flags: LeaveFlags, io: Io): Promise<void> {
  const contract = file?.contract ?? workersContractOf(connected.file);
  const wallet = await openWallet(flags, io);
  const owner = wallet.address;
  if (file && file.owner !== owner) throw failed(`This deposit belongs to ${file.owner}.`, 'Use that wallet.');
  const named = file && keyOfWork(file);
  const view = await connected.chain.workers(contract, { at: 'latest', owner, keys: named && [named] });
  const wanted = named ?? flags.name?.toLowerCase();
  const chosen = view.deposits.filter(({ key }) => [undefined, key, enlistedName(key)].includes(wanted));
  if (wanted !== undefined && chosen.length === 0 && view.owed === 0n) {
    throw failed(
      `The wallet has no deposit for ${flags.file ?? wanted}.`,
      'To list its deposits: murmur worker leave --chain FILE --wallet FILE',
    );
  }
  const { to = owner } = flags;
  const { total, ...plan } = planOf({ ...view, deposits: chosen }, wanted !== undefined || flags.all === true, to);
  if (plan.calls.length > 0) await transact({ connected, wallet, flags }, plan, io);
  const { deposits, token } = await connected.chain.workers(contract, {
    at: 'latest',
    keys: chosen.map(({ key }) => key),
  });
  if (flags.output === 'json') {
    const returned = formatAmount(total, token.decimals);
    return printJson(io.out, 'WorkerLeft', { returned, workers: deposits.map((it) => summaryOf(it, token)) });
  }
  const lines = deposits.map((it) => lineOf(it, token));
  if (total > 0n) lines.push(`Returned ${tokens(total, token)} to ${to}.`);
  io.out.write(`${lines.join('\n') || `${owner} has no deposits of workers.`}\n`);
}

function planOf(view: WorkersView, givesNotice: boolean, to: Address): Plan & { readonly total: bigint } {
  const { contract, deposits, block, token, owed } = view;
  const noticed = deposits.filter(({ state }) => givesNotice && state === 'Active');
  const free = deposits.filter(({ state, freeAt }) => state === 'Leaving' && freeAt <= block.time);
  const total = free.reduce((sum, { amount }) => sum + amount, owed);
  return {
    total,
    title: noticed.length > 0 ? 'Give notice' : 'Withdraw',
    contract: { workers: contract },
    calls: [
      ...noticed.map(({ key }): Call => ({ do: 'releaseWorker', contract, key })),
      ...free.map(({ key }): Call => ({ do: 'withdrawWorker', contract, key })),
      ...(total > 0n ? [{ do: 'payOutWorker', contract, to } as const] : []),
    ],
    rows: [
      ...noticed.map(({ key, amount }) => ['notice', `${enlistedName(key)}, with ${tokens(amount, token)}`] as const),
      ...(total > 0n ? [['withdrawal', `${tokens(total, token)}, to ${to}`] as const] : []),
    ],
    warnings:
      noticed.length > 0
        ? [`Notice cannot be taken back. It takes ${noticeText(view)}, in which a verdict can still burn the deposit.`]
        : [],
  };
}

const summaryOf = ({ key, state, amount, paid, freeAt }: WorkerDeposit, { decimals }: Token): object => ({
  ...{ name: enlistedName(key), key, state },
  ...{ deposit: formatAmount(amount, decimals), paid: formatAmount(paid, decimals) },
  ...(state === 'Leaving' && { freeAt: timeText(freeAt) }),
});

function lineOf({ key, state, amount, paid, enlistedAt, freeAt }: WorkerDeposit, token: Token): string {
  const name = enlistedName(key);
  const fates = {
    Active: `has been active since ${timeText(enlistedAt)}. To give notice, add --name ${name}.`,
    Leaving: `is free at ${timeText(freeAt)}. Run this command again then.`,
    Slashed: 'was burned by a verdict.',
    Withdrawn: 'is withdrawn.',
  };
  return `Worker ${name} was paid ${tokens(paid, token)}. Its deposit of ${tokens(amount, token)} ${fates[state]}`;
}
