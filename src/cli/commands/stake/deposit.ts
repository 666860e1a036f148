import type { Network } from '../../../api/index.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import { type Address, type ChainView, formatAmount, lowerCase } from '../../../market/chain/index.ts';
import { readTokens, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { consentOf, depositCalls } from '../../chain/deposit-plan.ts';
import { depositRisks } from '../../chain/deposit-risks.ts';
import { chainOfNetwork, waitForNetwork } from '../../chain/network-chain.ts';
import { ownerNames } from '../../chain/quorums.ts';
import { agreementOf, keyNamed, stakeKeysOf } from '../../chain/stake-keys.ts';
import { checkTokens, type Rows, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { isObserved } from '../../network/joint-network.ts';
import { printJson } from '../../render/json.ts';

/** Validators consent within seconds of reading their charter. */
const CONSENT_MS = 120_000;

export interface DepositFlags extends ChainFlags, WalletFlags {
  readonly amount?: string;
}

interface Payment {
  readonly name: string;
  readonly key: Address;
  readonly amount: bigint;
}

const namesOf = (some: readonly { readonly name: string }[]): string => some.map(({ name }) => name).join(', ');

/** Deposits for validators that have no deposit yet, or less than the agreed one. */
export async function stakeDeposit(names: readonly string[], flags: DepositFlags, io: Io): Promise<void> {
  const { keys, ours, agreement, operator, withdrawal, deployment, where } = await readCluster(names, flags, io);
  await withChain(flags, io, async (connected) => {
    if (!deepEqual(connected.deployment, deployment)) {
      throw usageError(`The Network uses another deployment than ${flags.chain}.`, 'Leave out --chain.');
    }
    const view = await connected.chain.view({
      at: 'latest',
      keys: [...new Set([...ours, ...ownerNames(agreement).keys()])],
    });
    const amount = flags.amount === undefined ? undefined : readTokens('--amount', flags.amount, view.token);
    const wallet = await openWallet(flags, io);
    if (withdrawal !== wallet.address) {
      throw failed(
        `The validators consent only to deposits of ${withdrawal}. This wallet is ${wallet.address}.`,
        `Use that wallet, or name this one: murmur chain connect FILE --withdrawal-address ${wallet.address} ${where}`,
      );
    }
    const terms = { deployment, view, amount, owner: wallet.address, operator };
    const steps = keys.flatMap((one) => depositCalls(one, terms).map((call) => ({ ...one, call })));
    const payments = steps.flatMap(({ name, key, call }) =>
      key && 'amount' in call ? { name, key, amount: call.amount } : [],
    );
    const [deposited, calls] = [payments.map(({ name }) => name), steps.map(({ call }) => call)];
    const total = payments.reduce((sum, one) => sum + one.amount, 0n);
    await checkTokens({ connected, wallet }, total, view.token);
    // Otherwise, each deposit would get an approval of its own.
    if (deposited.length > 1 && (await connected.chain.allowance(wallet.address, 'stakes')) === 0n) {
      calls.unshift({ do: 'approve', contract: 'stakes', amount: total });
    }
    const rows: Rows = [['operator', `${operator}, the gas account. It cannot move deposits or pay`]];
    const paid = new Map(payments.map((one) => [one.key, one.amount]));
    const review =
      total === 0n
        ? { title: `Name a new operator for ${namesOf(steps)}`, rows }
        : {
            title: `Deposit for ${deposited.join(', ')}`,
            rows: [...amountRows(view, payments, total), ...rows],
            warnings: depositRisks({ view, payments: paid, wallet: wallet.address, ours, agreement }),
          };
    if (calls.length > 0) await transact({ connected, wallet, flags }, { ...review, contract: 'stakes', calls }, io);
    const existing = keys.map(({ name }) => name).filter((name) => !deposited.includes(name));
    if (flags.output === 'json') {
      const text = (value: bigint): string => formatAmount(value, view.token.decimals);
      const each = amount ?? payments[0]?.amount ?? 0n;
      return printJson(io.out, 'Deposited', { amount: text(each), total: text(total), deposited, existing });
    }
    if (existing.length > 0)
      io.out.write(`A key gets only one deposit, and these have had theirs: ${existing.join(', ')}.\n`);
    for (const [each, some] of Map.groupBy(payments, (one) => one.amount))
      io.out.write(`Deposited ${tokens(each, view.token)} for each of ${namesOf(some)}.\n`);
  });
}

function readCluster(names: readonly string[], flags: DepositFlags, io: Io) {
  return withConnection(flags, io, async (connection) => {
    const { network, spec, deployment } = await chainOfNetwork(connection, flags.network);
    const all = await stakeKeysOf(connection, network);
    if (all.length === 0) throw failed(`Network ${network.metadata.name} has no validators.`, 'Create some first.');
    if (spec.withdrawalAddress === undefined) {
      throw failed('The Network names no owner of deposits.', 'Run `murmur chain connect` with --withdrawal-address.');
    }
    const withdrawal = lowerCase(spec.withdrawalAddress);
    let silent: readonly string[] = [];
    const result = async (now: Network) => {
      const all = await stakeKeysOf(connection, now);
      const keys = names.length === 0 ? all : [...new Set(names)].map((name) => keyNamed(all, name));
      const operator = isObserved(now) ? now.status?.chain?.gasAccount?.address : undefined;
      silent = keys
        .filter(({ node }) => !node.status?.stake?.deposit && !consentOf(node, withdrawal, deployment))
        .map(({ name }) => name);
      const ours = all.flatMap(({ key }) => key ?? []);
      return silent.length === 0 && operator !== undefined ? { keys, ours, operator: lowerCase(operator) } : undefined;
    };
    const what = () => `reported ${silent.length === 0 ? 'the gas account' : `the consent of ${silent.join(', ')}`}`;
    const timeout = Math.min(flags.timeout, CONSENT_MS);
    const found = await waitForNetwork(connection, network.metadata.name, { what, timeout, result }, io);
    return {
      ...found,
      agreement: await agreementOf(connection, network),
      withdrawal,
      deployment,
      where: connection.where,
    };
  });
}

function amountRows({ token, unit, keys }: ChainView, payments: readonly Payment[], total: bigint): Rows {
  const byText = Map.groupBy(payments, ({ key, amount }) => {
    const before = keys.find((one) => one.key === key)?.deposit?.amount;
    return `${tokens(amount, token)}${before === undefined ? '' : ' more'}, which is a weight of ${(amount + (before ?? 0n)) / unit}`;
  });
  const each = [...byText].map(
    ([text, some]) => ['each', byText.size === 1 ? text : `${text}, for ${namesOf(some)}`] as const,
  );
  return [['token', token.address], ...each, ['total', tokens(total, token)]];
}
