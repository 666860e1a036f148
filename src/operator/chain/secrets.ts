import { CHAIN_SECRET_KEYS, type ChainSpec } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { type Client, KubeError, Secret } from '../../lib/kube/index.ts';
import { decryptKeystore, KeystoreError, looksLikeKeystore } from '../../market/chain/index.ts';
import { MalformedKeyError, parseStakeKey } from '../../network/trust/index.ts';

/** A Secret of `spec.chain` cannot be used. The message has nothing of its content. */
export class SecretError extends Error {
  override readonly name = 'SecretError';
}

/** Reads the two Secrets of a Network by name. They lack the operator's label, so they are in no cache. */
export class ChainSecrets {
  readonly #client: Pick<Client, 'find'>;
  readonly #namespace: string;
  /** Opening a keystore takes a second and 256 MiB, so each version of the Secret is opened once. */
  #opened: { readonly version: string; readonly account: Promise<Uint8Array> } | undefined;

  constructor(client: Pick<Client, 'find'>, namespace: string) {
    this.#client = client;
    this.#namespace = namespace;
  }

  /** @throws SecretError */
  async rpc({ rpc, rpcSecretRef }: ChainSpec): Promise<string> {
    if (rpcSecretRef === undefined) return rpc ?? '';
    const key = CHAIN_SECRET_KEYS.rpc;
    const url = textOf(await this.#read(rpcSecretRef.name, key), key).trim();
    if (/^https?:\/\/\S+$/.test(url) && URL.canParse(url)) return url;
    throw new SecretError(`Secret ${rpcSecretRef.name} must have an http or https address under ${key}. Correct it.`);
  }

  /** The private key of the gas account. It is the same object while the Secret does not change. @throws SecretError */
  async account({ gasAccount }: ChainSpec): Promise<Uint8Array> {
    const secret = await this.#read(gasAccount.secretRef.name, CHAIN_SECRET_KEYS.account);
    const version = `${secret.metadata.uid}/${secret.metadata.resourceVersion}`;
    if (this.#opened?.version !== version) this.#opened = { version, account: accountIn(secret) };
    return this.#opened.account;
  }

  async #read(name: string, key: string): Promise<Secret> {
    const secret = await this.#client.find(Secret, { namespace: this.#namespace, name }).catch((error: unknown) => {
      if (!(error instanceof KubeError)) throw error;
      throw new SecretError(`Secret ${name} cannot be read: ${errorMessage(error).slice(0, 500)}`);
    });
    if (secret === undefined) {
      const create = `kubectl create secret generic ${name} --from-file=${key}=FILE`;
      throw new SecretError(`Secret ${name} does not exist. Create it: ${create}.`);
    }
    if (secret.data?.[key] === undefined) throw new SecretError(`Secret ${name} has no key ${key}. Add it.`);
    return secret;
  }
}

const textOf = ({ data }: Secret, key: string): string => Buffer.from(data?.[key] ?? '', 'base64').toString();

async function accountIn(secret: Secret): Promise<Uint8Array> {
  const { account, password } = CHAIN_SECRET_KEYS;
  const text = textOf(secret, account);
  try {
    if (!looksLikeKeystore(text)) return parseStakeKey(Buffer.from(secret.data?.[account] ?? '', 'base64'));
    const opened = await decryptKeystore(text, textOf(secret, password).replace(/\r?\n$/, ''));
    return parseStakeKey(opened.secret);
  } catch (error) {
    const { name } = secret.metadata;
    if (error instanceof KeystoreError)
      throw new SecretError(
        `The keystore in Secret ${name} cannot be opened: ${error.message}. Correct ${account} or ${password}.`,
      );
    if (!(error instanceof MalformedKeyError)) throw error;
    throw new SecretError(`Secret ${name} must have a private key of 64 hex digits, or a keystore, under ${account}.`);
  }
}
