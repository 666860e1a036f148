/** The account that a command sends from. Its key comes from a keystore or a Secret, never from an argument. */
import { CHAIN_SECRET_KEYS } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { failed, usageError } from '../../client/errors.ts';
import { Secret } from '../../lib/kube/index.ts';
import { type Address, addressOfKey, looksLikeKeystore } from '../../market/chain/index.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { type AskPassword, readKey } from '../keys/formats.ts';
import { oldPassword, type PasswordFlags } from '../keys/password.ts';
import { readText } from '../network/files.ts';

export interface WalletFlags extends ClusterFlags, PasswordFlags {
  /** File name of a keystore. */
  readonly wallet?: string;
  readonly walletSecret?: string;
  readonly yes?: boolean;
  /** Milliseconds to wait for a transaction. */
  readonly timeout: number;
}

export interface Wallet {
  readonly address: Address;
  /** The private key. */
  readonly account: Uint8Array;
}

/** Opens the wallet that the flags name. It may ask for the password. @throws CommandError */
export async function openWallet(flags: WalletFlags, io: Io): Promise<Wallet> {
  const { wallet: file, walletSecret: secret } = flags;
  const ask = () => oldPassword(flags, io);
  if (/^(0x)?[0-9a-f]{64}$/i.test(file ?? secret ?? '')) {
    throw usageError(
      'This looks like a private key. Other users of this machine can see arguments, so keys are not accepted there.',
      'Give --wallet the name of a keystore. `cast wallet import` of Foundry writes one for an existing key.',
    );
  }
  if (secret !== undefined) return withConnection(flags, io, (connection) => walletInSecret(connection, secret, ask));
  if (file === undefined) {
    throw usageError(
      'This command needs an account to send from.',
      'Add --wallet KEYSTORE or --wallet-secret NAME. To create an account: murmur chain wallet FILE',
    );
  }
  const text = await readText(file, io);
  if (!looksLikeKeystore(text)) {
    throw usageError(`${file} is not a keystore.`, 'Use a file of `murmur chain wallet`, geth or Foundry.');
  }
  return walletOf(Buffer.from(text), file, ask);
}

/** @param ask for a keystore whose password is not in the Secret. @throws CommandError */
export async function walletInSecret(
  { client, namespace }: Connection,
  name: string,
  ask: AskPassword,
): Promise<Wallet> {
  const secret = await client.find(Secret, { namespace, name });
  if (secret === undefined) throw failed(`Namespace ${namespace} has no Secret ${name}.`, 'Check its name.');
  const { [CHAIN_SECRET_KEYS.account]: key, [CHAIN_SECRET_KEYS.password]: password } = secret.data ?? {};
  if (key === undefined) {
    throw failed(
      `Secret ${name} has no ${CHAIN_SECRET_KEYS.account}.`,
      `Put the private key in hex there, or a keystore, with its password under ${CHAIN_SECRET_KEYS.password}.`,
    );
  }
  const stored = async () =>
    Buffer.from(password ?? '', 'base64')
      .toString()
      .split(/\r?\n/, 1)[0] ?? '';
  return walletOf(Buffer.from(key, 'base64'), `in Secret ${name}`, password === undefined ? ask : stored);
}

/** An account is a secp256k1 key, like a stake key. */
async function walletOf(bytes: Uint8Array, where: string, ask: AskPassword): Promise<Wallet> {
  const { secret, name } = await readKey(bytes, where, 'stake', ask);
  return { address: addressOfKey(name), account: secret };
}
