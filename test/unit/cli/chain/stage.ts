// An owner's cluster, wallets and a folder, in which commands run in this process.
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Network } from '../../../../src/api/index.ts';
import type { Io } from '../../../../src/cli/io.ts';
import { run } from '../../../../src/cli/run.ts';
import { isRecord } from '../../../../src/lib/base/index.ts';
import {
  type Address,
  addressOfAccount,
  depositDigest,
  encryptKeystore,
  toHex,
} from '../../../../src/market/chain/index.ts';
import { encodeAgreements, type SignedAgreement } from '../../../../src/network/joint/index.ts';
import { generateStakeKey, type StakeKey } from '../../../../src/network/trust/index.ts';
import { FakeApi, type Replies } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';

const KINDS = '/apis/murmuration.dev/v1alpha1/namespaces/default';
const CORE = '/api/v1/namespaces/default';
export const PASSWORD = 'correct horse';

const listOf = (items: readonly object[]) => ({ metadata: { resourceVersion: '1' }, items });

function merged(before: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const old = isRecord(before) ? before : {};
  const fields = Object.entries({ ...old, ...patch }).filter(([, value]) => value !== null);
  return Object.fromEntries(fields.map(([key, value]) => [key, key in patch ? merged(old[key], value) : value]));
}

/** Writes a keystore that opens at once. */
export async function writeWallet(folder: string, name: string, secret = generateStakeKey()): Promise<Address> {
  const address = addressOfAccount(secret);
  const keystore = await encryptKeystore(secret, PASSWORD, { key: 'wallet', address: address.slice(2), cost: 2 });
  await writeFile(join(folder, name), keystore);
  return address;
}

/** The commands in a page of the docs, without the name of the program. */
async function commandsIn(page: string): Promise<string[]> {
  const text = await readFile(new URL(`../../../../docs/market/${page}`, import.meta.url), 'utf8');
  return [...text.matchAll(/^ {4}murmur (.*)$/gm)].map(([, line]) => line!);
}

/** Runs a command with a terminal on which the password and "yes" are typed. */
export async function murmurIn(folder: string, env: Io['env'], line: string, change: Partial<Io> = {}) {
  const io = fakeIo({
    env: { HOME: folder, ...env },
    folder,
    askHidden: async () => PASSWORD,
    openPrompt: typing('yes'),
    ...change,
  });
  const words = line.split(' ').map((word) => (word.startsWith('$') ? (env[word.slice(1)] ?? word) : word));
  const code = await run(words, io);
  const [out, err] = [io.written.out(), io.written.err()];
  return { code, out, err, json: out.startsWith('{') ? JSON.parse(out) : undefined };
}

export const typing =
  (line: string): Io['openPrompt'] =>
  () => ({ ask: async () => ({ line, cancelled: new AbortController().signal }), close: () => undefined });

/** The validators flock-0, flock-1 and so on. Its operator reports the gas account and their consent at once. */
export class ChainCluster implements AsyncDisposable {
  network: Network | undefined;
  record: readonly SignedAgreement[] = [];
  models: readonly object[] = [];
  isOperatorDown = false;
  readonly secrets = new Map<string, { data: Record<string, string> }>();
  readonly keys: readonly StakeKey[];
  readonly name: string;
  readonly #identity = toHex(randomBytes(32));
  #api!: FakeApi;

  private constructor(name: string, keys: readonly StakeKey[]) {
    this.name = name;
    this.keys = keys;
  }

  static async start(name: string, keys: readonly StakeKey[]): Promise<ChainCluster> {
    const cluster = new ChainCluster(name, keys);
    cluster.#api = await FakeApi.start(cluster.#replies());
    return cluster;
  }

  kubeconfig(folder: string): Promise<string> {
    return this.#api.kubeconfig(folder);
  }

  secretText(name: string, key: string): string {
    return Buffer.from(this.secrets.get(name)?.data[key] ?? '', 'base64').toString();
  }

  get gasAccount(): Address {
    const name = this.network!.spec.chain!.gasAccount.secretRef.name;
    return addressOfAccount(Buffer.from(this.secretText(name, 'account.key'), 'hex'));
  }

  /** Changes the spec as a merge patch does. */
  store(patch: object): Network {
    const spec = merged(this.network?.spec, patch);
    const metadata = { name: this.name, namespace: 'default', resourceVersion: '1' };
    this.network = Network.parse({
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'Network',
      metadata,
      spec,
      status: this.network?.status,
    });
    return this.network;
  }

  #replies(): Replies {
    const { name, secrets } = this;
    const network = () => this.network && { ...this.network, status: { ...this.network.status, ...this.#status() } };
    const keep = (key: string, body: string) => secrets.set(key, JSON.parse(body)).get(key)!;
    const secret = (key: string): Replies => ({
      [`GET ${CORE}/secrets/${key}`]: () => (secrets.has(key) ? { metadata: { name: key }, ...secrets.get(key) } : 404),
      [`PATCH ${CORE}/secrets/${key}`]: (_url, body) => keep(key, body),
    });
    return {
      [`GET ${KINDS}/validatornodes`]: () => listOf(this.keys.map((key, at) => this.#node(key, at))),
      [`GET ${KINDS}/models`]: () => listOf(this.models),
      [`GET ${KINDS}/networks`]: () => listOf([network() ?? []].flat()),
      [`GET ${KINDS}/networks/${name}`]: () => network() ?? 404,
      [`POST ${KINDS}/networks`]: (_url, body) => this.store(JSON.parse(body).spec),
      [`PATCH ${KINDS}/networks/${name}`]: (_url, body) => this.store(JSON.parse(body).spec),
      [`POST ${CORE}/secrets`]: (_url, body) => keep(JSON.parse(body).metadata.name, body),
      [`GET ${CORE}/configmaps/${name}-agreements`]: () => ({
        metadata: {},
        data: { 'agreements.json': encodeAgreements(this.record) },
      }),
      ...Object.assign({}, ...[`${name}-gas`, `${name}-rpc`, 'other'].map(secret)),
    };
  }

  #status(): object {
    const { chain, seats = [] } = this.network!.spec;
    if (chain === undefined || this.isOperatorDown || !this.secrets.has(chain.gasAccount.secretRef.name)) return {};
    const endpoints = seats.flatMap(({ address }) =>
      address === undefined ? [] : `/dns/${address.replace(':', '/tcp/')}/p2p/peer`,
    );
    return { observedGeneration: 0, endpoints, chain: { gasAccount: { address: this.gasAccount } } };
  }

  #node(key: StakeKey, at: number): object {
    const chain = this.isOperatorDown ? undefined : this.network?.spec.chain;
    const asked = chain && { identity: this.#identity, owner: chain.withdrawalAddress as Address };
    const digest =
      chain && asked && depositDigest({ chainId: chain.chainId, stakes: chain.contracts.stakes as Address, ...asked });
    return {
      metadata: { name: `flock-${at}` },
      spec: { network: this.name, stake: { amount: 1 } },
      status: {
        stake: { publicKey: key.publicKey, consent: digest && { ...asked, signature: toHex(key.sign(digest)) } },
      },
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#api[Symbol.asyncDispose]();
  }
}

/** A manifest with a Model that can be a job. */
export const modelText = (change: object = {}): string =>
  JSON.stringify({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: 'digits' },
    spec: { data: { source: { builtin: 'digits' }, classes: 10 }, versions: { everyAge: 500 }, ...change },
  });

/** The commands of the docs by page. Those that a test runs are noted. */
export class Manual {
  readonly #unused = new Set<string>();

  static async read(...pages: readonly string[]): Promise<Manual> {
    const manual = new Manual();
    for (const page of pages) for (const line of await commandsIn(page)) manual.#unused.add(line);
    return manual;
  }

  note(line: string): string {
    this.#unused.delete(line.replace(/ -o json$/, ''));
    return line;
  }

  get unused(): string[] {
    return [...this.#unused];
  }
}
