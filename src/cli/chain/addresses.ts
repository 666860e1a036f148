/** Finds addresses where commands have written them, so that nobody has to copy one. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { z } from 'zod';
import { fileReason, usageError } from '../../client/errors.ts';
import { parseJson } from '../../client/pod/exchange.ts';
import { type Address, lowerCase } from '../../market/chain/index.ts';
import type { Io } from '../io.ts';
import { trialTokenAt } from '../trial-chain/chain-process.ts';
import { withChain } from './connect.ts';

const ACCOUNT_FIX = 'Give an address (0x and 40 hex digits), or a file of `murmur chain wallet`.';
const keystoreSchema = z.object({ address: z.string().regex(/^(0x)?[0-9a-f]{40}$/i) });

const isAddress = (text: string): boolean => /^0x[0-9a-f]{40}$/i.test(text);

/** An address, or that of a keystore, which has it in the clear. @throws CommandError */
export async function accountIn(text: string, io: Io): Promise<Address> {
  if (isAddress(text)) return lowerCase(text);
  // It is not shown, since it may be a private key.
  if (/^(0x)?[0-9a-f]{41,}$/i.test(text)) throw usageError('An account is too long for an address.', ACCOUNT_FIX);
  const bytes = await readFile(resolve(io.folder, text)).catch((error: unknown) => {
    throw usageError(`${text} is no address, and cannot be read as a file: ${fileReason(error)}.`, ACCOUNT_FIX);
  });
  const keystore = keystoreSchema.safeParse(parseJson(bytes));
  if (!keystore.success) throw usageError(`${text} is no keystore with an address.`, ACCOUNT_FIX);
  return lowerCase(`0x${keystore.data.address.slice(-40)}`);
}

/** The token of `--token`: an address, or the file of an earlier deployment on this chain. A trial chain has its own. @throws CommandError */
export async function tokenIn(text: string | undefined, rpc: string, io: Io): Promise<Address> {
  if (text !== undefined && isAddress(text)) return lowerCase(text);
  if (text !== undefined)
    return withChain({ chain: text, rpc }, io, async ({ chain }) => (await chain.view({ at: 'latest' })).token.address);
  const token = await trialTokenAt(rpc, io.env);
  if (token !== undefined) return token;
  throw usageError(
    'The endpoint is not that of a trial chain, so the token is not known.',
    'Add --token with the address of an ERC-20 token, or with the file of an earlier deployment.',
  );
}
