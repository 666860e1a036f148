/** Creates the Secrets that `spec.chain` names. They have no owner, so the gas account outlives its Network. */
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { CHAIN_SECRET_KEYS } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { failed } from '../../client/errors.ts';
import { AlreadyExists, Secret } from '../../lib/kube/index.ts';
import type { Address } from '../../market/chain/index.ts';
import { walletInSecret } from './wallet.ts';

const encoded = (key: string, text: string) => ({ [key]: Buffer.from(text).toString('base64') });

/** @returns whether it is new */
async function create({ client, namespace }: Connection, name: string, data: Record<string, string>): Promise<boolean> {
  if ((await client.find(Secret, { namespace, name })) !== undefined) return false;
  try {
    await client.create(Secret, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name },
      type: 'Opaque',
      data,
    });
    return true;
  } catch (error) {
    if (error instanceof AlreadyExists) return false;
    throw error;
  }
}

/** The address of the account in a Secret that the operator can open. @throws CommandError */
export async function gasAddress(connection: Connection, name: string): Promise<Address> {
  const message = `Secret ${name} has a keystore, but no ${CHAIN_SECRET_KEYS.password}.`;
  return (await walletInSecret(connection, name, () => Promise.reject(failed(message, 'Add it.')))).address;
}

/** Creates an account unless the Secret exists. */
export async function ensureGasAccount(connection: Connection, name: string): Promise<Address> {
  const key = Buffer.from(secp256k1.utils.randomSecretKey()).toString('hex');
  await create(connection, name, encoded(CHAIN_SECRET_KEYS.account, key));
  return gasAddress(connection, name);
}

/** Whether an address has more than a host and a port, and so may have an API key. */
export const mayHaveKey = (rpc: string): boolean => new URL(rpc).href !== `${new URL(rpc).origin}/`;

export async function storeRpc(connection: Connection, name: string, rpc: string): Promise<void> {
  const data = encoded(CHAIN_SECRET_KEYS.rpc, rpc);
  if (await create(connection, name, data)) return;
  await connection.client.patch(Secret, { namespace: connection.namespace, name }, { data });
}
