/**
 * Follows the chain for `make market`, in the folder with its files.
 *   ledger.ts paid|slashed|closed     waits until that has happened, and shows progress
 *   ledger.ts table FUNDS NAME...     who has gained and lost what. Each account began with FUNDS tokens
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { table } from '../../src/cli/render/table.ts';
import {
  type Address,
  type ChainView,
  connectChain,
  deploymentFileSchema,
  formatAmount,
  parseAmount,
} from '../../src/market/chain/index.ts';

/** A statement that is missing for longer than this will not come. */
const PATIENCE_PERIODS = 20;
const BURN: Address = '0x000000000000000000000000000000000000dead';

const [goal = '', funds = '0', ...names] = process.argv.slice(2);
const json = (file: string) => JSON.parse(readFileSync(file, 'utf8'));
const deployment = deploymentFileSchema.parse(json('market.json'));
const chain = await connectChain({ rpc: process.env.MURMURATION_RPC ?? '', deployment });

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, one) => all + one, 0n);
const tokens = (amount: bigint, { token }: ChainView): string =>
  Number(formatAmount(amount, token.decimals)).toFixed(2);

async function stateOf(view: ChainView): Promise<{ readonly text: string; readonly isReached: boolean }> {
  const job = await chain.job(1);
  const slashed = view.keys.find(({ deposit }) => deposit?.state === 'Slashed')?.key;
  const voters = view.snapshots.find(({ period }) => period === view.period)?.weights ?? [];
  const isPaidOut = job?.collected === job?.assigned && !view.owed.some(({ account }) => isOwner(account, view));
  const reached: Readonly<Record<string, boolean>> = {
    paid: job?.result !== undefined && job.collected > 0n,
    // A key keeps its weight for the statement of the period in which it is slashed.
    slashed: slashed !== undefined && voters.every(({ key }) => key !== slashed),
    closed: job !== undefined && job.closedAt > 0 && job.bonds.every(({ state }) => state !== 'Held') && isPaidOut,
  };
  const parts = [
    `${voters.length} keys vote`,
    ...(slashed === undefined ? [] : ['1 is slashed']),
    view.nextPeriod > 0 ? `last statement for period ${view.nextPeriod - 1}` : 'no statement yet',
    `${tokens(job?.collected ?? 0n, view)} ${view.token.symbol} paid`,
  ];
  return { text: `period ${view.period}: ${parts.join(', ')}`, isReached: reached[goal] === true };
}

const isOwner = (account: Address, { keys }: ChainView): boolean =>
  keys.some(({ deposit }) => deposit?.owner === account);

async function follow(): Promise<void> {
  const first = await chain.view();
  for (let [view, shown] = [first, '']; view.period <= first.period + PATIENCE_PERIODS; view = await chain.view()) {
    const { text, isReached } = await stateOf(view);
    if (text !== shown) process.stderr.write(`  ${text}\n`);
    if (isReached) return;
    shown = text;
    await sleep(1000);
  }
  process.exitCode = 1;
}

async function accountOf(name: string, view: ChainView) {
  const wallet: Address = `0x${json(`${name}-wallet.json`).address}`;
  const { key, deposit } = view.keys.find((one) => one.deposit?.owner === wallet) ?? {};
  const accounts = deposit === undefined ? [wallet] : [wallet, deposit.operator];
  const balances = await Promise.all(accounts.map(async (account) => (await chain.balances(account)).token));
  const owed = view.owed.filter(({ account }) => accounts.includes(account)).map(({ amount }) => amount);
  const later = deposit?.laterPenalty ?? 0n;
  const owns = sum([...balances, ...owed, (deposit?.amount ?? 0n) - later]);
  return {
    name,
    key,
    deposit,
    later,
    result: owns - parseAmount(funds, view.token.decimals) * BigInt(accounts.length),
  };
}

async function printTable(): Promise<void> {
  const accounts = names.map((name): Address => `0x${json(`${name}-wallet.json`).address}`);
  const [view, job] = [await chain.view({ at: 'latest', accounts: [...accounts, BURN] }), await chain.job(1)];
  const rows = await Promise.all(names.map((name) => accountOf(name, view)));
  type Row = (typeof rows)[number];
  const column = (head: string, of: (row: Row) => bigint | undefined) => ({
    head,
    cell: (row: Row) => (of(row) ? tokens(of(row) ?? 0n, view) : '-'),
  });
  const columns = [
    { head: 'WHO', cell: ({ name }: Row) => name },
    column('DEPOSIT', ({ deposit }) => deposit?.principal),
    column('PAY', ({ key }) => job?.pays.find((pay) => pay.key === key)?.amount),
    column('PENALTY', ({ deposit }) => deposit && deposit.principal - deposit.amount),
    column('AT WITHDRAWAL', ({ later }) => later),
    {
      head: `RESULT (${view.token.symbol})`,
      cell: ({ result }: Row) => (result > 0n ? '+' : '') + tokens(result, view),
    },
  ];
  process.stdout.write(`${table(columns, rows).join('\n')}\n`);
}

await (goal === 'table' ? printTable() : follow());
