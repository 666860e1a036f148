import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { z } from 'zod';
import { failed, fileReason, usageError } from '../../../client/errors.ts';
import { parseJson } from '../../../client/pod/exchange.ts';
import { type Address, formatAmount, parseAmount } from '../../../market/chain/index.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { chainFolder, isRunning, readRecord, rpcOf } from '../../trial-chain/chain-process.ts';
import { DECIMALS, Faucet, GAS } from '../../trial-chain/faucet.ts';
import { checkName } from '../../up/settings.ts';

const ACCOUNT_FIX = 'Give an address (0x and 40 hex digits), or a file of `murmur chain wallet`.';
const keystoreSchema = z.object({ address: z.string().regex(/^(0x)?[0-9a-f]{40}$/i) });

export interface ChainFundFlags extends OutputFlags {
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
  const accounts = [...new Set(await Promise.all(given.map((text) => addressIn(text, io))))];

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

/** A keystore has its address in the clear, so no password is needed. */
async function addressIn(text: string, io: Io): Promise<Address> {
  if (/^0x[0-9a-f]{40}$/i.test(text)) return `0x${text.slice(2).toLowerCase()}`;
  // It is not shown, since it may be a private key.
  if (/^(0x)?[0-9a-f]{41,}$/i.test(text)) throw usageError('An account is too long for an address.', ACCOUNT_FIX);
  const bytes = await readFile(resolve(io.folder, text)).catch((error: unknown) => {
    throw usageError(`${text} is no address, and cannot be read as a file: ${fileReason(error)}.`, ACCOUNT_FIX);
  });
  const keystore = keystoreSchema.safeParse(parseJson(bytes));
  if (!keystore.success) throw usageError(`${text} is no keystore with an address.`, ACCOUNT_FIX);
  return `0x${keystore.data.address.slice(-40).toLowerCase()}`;
}
