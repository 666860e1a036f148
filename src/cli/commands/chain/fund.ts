import { withConnection } from '../../../client/cluster/connection.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { type Address, formatAmount, parseAmount } from '../../../market/chain/index.ts';
import { accountIn } from '../../chain/addresses.ts';
import { gasAddress } from '../../chain/chain-secrets.ts';
import { chainOfNetwork } from '../../chain/network-chain.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { chainFolder, isRunning, readRecord, rpcOf } from '../../trial-chain/chain-process.ts';
import { DECIMALS, Faucet, GAS } from '../../trial-chain/faucet.ts';
import { checkName } from '../../up/settings.ts';

export interface ChainFundFlags extends ClusterFlags, OutputFlags {
  readonly gasAccount?: boolean;
  readonly network?: string;
  readonly name: string;
  readonly amount: string;
}

/** Gives gas and test tokens. It takes no RPC address, so it can only reach a chain of `murmur chain start`. */
export async function chainFund(given: readonly string[], flags: ChainFundFlags, io: Io): Promise<void> {
  const { name, output } = flags;
  checkName(name);
  if (!/^\d{1,12}(\.\d{1,18})?$/.test(flags.amount)) {
    throw usageError(`--amount ${flags.amount} is no number of tokens.`, 'Write one such as 12.5, below 10^12.');
  }
  const amount = parseAmount(flags.amount, DECIMALS);
  const named = await Promise.all(given.map((text) => accountIn(text, io)));
  const accounts = [...new Set(flags.gasAccount ? [...named, await gasAccountOf(flags, io)] : named)];
  if (accounts.length === 0)
    throw usageError('No account is named.', 'Give addresses or keystores, or add --gas-account.');

  const folder = chainFolder(name, io.env);
  const record = await readRecord(folder);
  if (record?.token === undefined || !(await isRunning(folder, record))) {
    throw failed(
      `The trial chain "${name}" is not running, and only a trial chain gives gas and tokens away.`,
      `Start it: murmur chain start --name ${name}`,
    );
  }
  const { token } = record;
  const faucet = new Faucet(rpcOf(record), io);
  await Promise.all(accounts.map((account) => faucet.giveGas(account)));
  await Promise.all(accounts.map((account) => faucet.mint(token, account, amount)));

  const [tokens, gas] = [formatAmount(amount, DECIMALS), formatAmount(GAS, DECIMALS)];
  if (output === 'json') return printJson(io.out, 'Funding', { accounts, tokens, gas });
  for (const account of accounts) io.out.write(`${account} got ${tokens} TEST, and has ${gas} ether for gas.\n`);
}

const gasAccountOf = (flags: ChainFundFlags, io: Io): Promise<Address> =>
  withConnection(flags, io, async (connection) => {
    const { spec } = await chainOfNetwork(connection, flags.network);
    return gasAddress(connection, spec.gasAccount.secretRef.name);
  });
