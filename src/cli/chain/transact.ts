/** Shows what transactions will do, asks, and sends them. */

import { failed, timedOut } from '../../client/errors.ts';
import { duration } from '../../client/numbers.ts';
import type { Address, Call, Deployment, Receipt } from '../../market/chain/index.ts';
import { printable } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { confirm } from '../io.ts';
import { ether, type Token, tokens } from './amounts.ts';
import type { ConnectedChain } from './connect.ts';
import type { Wallet, WalletFlags } from './wallet.ts';

/** Lines with a heading each. */
export type Rows = readonly (readonly [head: string, text: string])[];

export interface Review {
  /** Such as `Cancel job 3`. */
  readonly title: string;
  readonly rows: Rows;
  /** What can be lost. */
  readonly warnings?: readonly string[];
}

export interface Plan extends Review {
  readonly contract: keyof Deployment['contracts'] | { readonly workers: Address };
  /** They are sent one after the other. */
  readonly calls: readonly Call[];
  /** Runs once the user has agreed. If it throws, nothing is sent. */
  readonly beforeSending?: () => Promise<void>;
}

export interface Sending {
  readonly connected: ConnectedChain;
  readonly wallet: Wallet;
  readonly flags: Pick<WalletFlags, 'yes' | 'timeout'>;
}

/** Indented, aligned, and safe to print. */
export function rowLines(rows: Rows): string[] {
  const width = Math.max(...rows.map(([head]) => head.length));
  return rows.map(([head, text]) => printable(`  ${head.padEnd(width)}  ${text}`));
}

/** Shows a review on standard error, and asks unless --yes is given. @throws CommandError if the answer is not yes */
export async function agree({ title, rows, warnings = [] }: Review, yes: boolean | undefined, io: Io): Promise<void> {
  const lines = [printable(title), ...rowLines(rows), ...warnings.map((line) => printable(`! ${line}`))];
  io.err.write(`${lines.join('\n')}\n\n`);
  if (yes !== true) await confirm('Type yes to go on.', 'Nothing was done.', io);
}

/** Shows a plan with chain, contract, account and gas, asks, and sends it. @throws CommandError, ChainError */
export async function transact({ connected, wallet, flags }: Sending, plan: Plan, io: Io): Promise<Receipt[]> {
  const { chain, deployment, file, host } = connected;
  // Only these calls give tokens to a contract.
  const paysIn = plan.calls.some((call) =>
    ['deposit', 'topUp', 'submit', 'offer', 'challenge', 'enlist'].includes(call.do),
  );
  if (paysIn) await chain.probe();
  if (paysIn && file !== undefined) await chain.verify(file);
  const estimates = await Promise.all(plan.calls.map((call) => chain.simulate(call, wallet.address)));
  const fee = estimates.reduce((sum, one) => sum + one.fee, 0n);
  const { gas: balance } = await chain.balances(wallet.address);
  checkGas(wallet, balance, fee);
  const { contract } = plan;
  const [name, address] =
    typeof contract === 'string' ? [contract, deployment.contracts[contract]] : ['workers', contract.workers];
  const rows: Rows = [
    ['chain', `${deployment.chainId}, through ${host}`],
    ['contract', `${address} (${name})`],
    ['account', wallet.address],
    ...plan.rows,
    ['gas', `about ${ether(fee)}`],
  ];
  await agree({ ...plan, rows }, flags.yes, io);
  await plan.beforeSending?.();
  const sender = chain.sender({ account: wallet.account });
  const receipts: Receipt[] = [];
  for (const call of plan.calls) {
    const receipt = await inTime(flags.timeout, io, (signal) => sender.sendAndWait(call, { signal }));
    io.err.write(`Transaction ${receipt.hash} is in block ${receipt.block}.\n`);
    receipts.push(receipt);
  }
  return receipts;
}

/** @param balance in wei, like `fee`. @throws CommandError */
export function checkGas({ address }: Wallet, balance: bigint, fee: bigint): void {
  if (balance >= fee) return;
  throw failed(
    `The account ${address} has ${ether(balance)} for gas, and needs about ${ether(fee)}.`,
    "Send it some of the chain's own currency.",
  );
}

/** @throws CommandError if the account has fewer tokens */
export async function checkTokens(
  { connected, wallet }: Pick<Sending, 'connected' | 'wallet'>,
  needed: bigint,
  token: Token,
): Promise<void> {
  const { token: balance } = await connected.chain.balances(wallet.address);
  if (balance >= needed) return;
  throw failed(
    `The account ${wallet.address} has ${tokens(balance, token)}, and needs ${tokens(needed, token)}.`,
    `Send it more of the token ${token.address}, or choose a lower amount.`,
  );
}

/** Runs what waits for a block, until the time is over or the command is interrupted. @throws CommandError */
export async function inTime<T>(timeout: number, io: Io, wait: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const signal = AbortSignal.any([io.signal, AbortSignal.timeout(timeout)]);
  try {
    return await wait(signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    const fix = 'It may still arrive. Run the same command again: it pays nothing twice.';
    if (io.signal.aborted) throw failed('The command was interrupted while it sent a transaction.', fix);
    throw timedOut(`The transaction is in no block after ${duration(timeout)}.`, fix);
  }
}
