import { secp256k1 } from '@noble/curves/secp256k1.js';
import { usageError } from '../../../client/errors.ts';
import { addressOfKey, encryptKeystore } from '../../../market/chain/index.ts';
import { publicKeyOf } from '../../../network/trust/index.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { writeKeyFile } from '../../keys/key-file.ts';
import { newPassword, type PasswordFlags } from '../../keys/password.ts';
import { printJson } from '../../render/json.ts';

/** Creates an account in a keystore. */
export async function chainWallet(name: string, flags: OutputFlags & PasswordFlags, io: Io): Promise<void> {
  if (name === '-') throw usageError('A wallet is written to a file.', 'Name one, such as owner.json.');
  const password = await newPassword(flags, io);
  const secret = secp256k1.utils.randomSecretKey();
  const address = addressOfKey(publicKeyOf(secret));
  const text = await encryptKeystore(secret, password, { key: 'wallet', address: address.slice(2) });
  const file = await writeKeyFile(name, text, io);
  if (flags.output === 'json') return printJson(io.out, 'WalletCreated', { address, file });
  io.out.write(`${address}\n`);
  io.err.write(`Wrote ${name}. Back it up: without this file and its password, the funds of the account are lost.\n`);
}
