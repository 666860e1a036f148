// A real EVM on loopback, and a deployment on it. Tests that use this are `*.long.test.ts`.
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { CID } from 'multiformats/cid';
import { create as multihash } from 'multiformats/hashes/digest';
import {
  type Accounts,
  type Address,
  addressOfAccount,
  addressOfKey,
  type Bonds,
  type Call,
  type CertifiedStatement,
  connectChain,
  type Deployment,
  deployContracts,
  deployTestToken,
  depositDigest,
  fromHex,
  type Hex,
  loadEncodings,
  type Member,
  type Sender,
  type Statement,
  toHex,
  ZERO_HASH,
} from '../../../../src/market/chain/index.ts';
import { generateStakeKey, type StakeKey, voteDigest } from '../../../../src/network/trust/index.ts';
import { deployFirstContracts } from './first-contracts.ts';
import { TOKEN } from './views.ts';

export { TOKEN };

export interface Anvil {
  readonly rpc: string;
  /** Any method of JSON-RPC. */
  request<T = unknown>(method: string, ...params: unknown[]): Promise<T>;
  stop(): Promise<void>;
}

let program: Promise<string> | undefined;

/** Without `blockSeconds`, each transaction is mined at once. A block is final when two more follow it. */
export async function startAnvil({ blockSeconds, chainId = 31_337 }: { blockSeconds?: number; chainId?: number } = {}) {
  const script = fileURLToPath(new URL('../../../../tools/contracts.sh', import.meta.url));
  program ??= promisify(execFile)(script, ['anvil']).then(({ stdout }) => stdout.trim().split('\n').at(-1) ?? '');
  const cache = await mkdtemp(join(tmpdir(), 'murmur-anvil-'));
  const flags = ['--host', '127.0.0.1', '--port', '0', '--accounts', '0', '--slots-in-an-epoch', '1'];
  flags.push('--chain-id', `${chainId}`, '--cache-path', cache);
  if (blockSeconds !== undefined) flags.push('--block-time', `${blockSeconds}`);
  const child = spawn(await program, flags, { stdio: ['ignore', 'pipe', 'inherit'] });
  const kill = () => child.kill('SIGKILL');
  process.once('exit', kill);
  const exited = once(child, 'exit');
  const rpc = await new Promise<string>((resolve, reject) => {
    let output = '';
    const read = (part: Buffer) => {
      output += part;
      const address = /Listening on (127\.0\.0\.1:\d+)\s/.exec(output)?.[1];
      if (address === undefined) return;
      child.stdout.off('data', read).resume();
      resolve(`http://${address}`);
    };
    child.stdout.on('data', read);
    exited.then(() => reject(new Error(`Anvil ended: ${output}`)), reject);
  });
  const anvil: Anvil = {
    rpc,
    async request<T>(method: string, ...params: unknown[]) {
      const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
      const response = await fetch(rpc, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
      const { result, error } = (await response.json()) as { result: T; error?: { message: string } };
      if (error !== undefined) throw new Error(`${method}: ${error.message}`);
      return result;
    },
    async stop() {
      process.off('exit', kill);
      kill();
      await exited;
      await rm(cache, { recursive: true, force: true });
    },
  };
  return anvil;
}

export interface TestAccount {
  /** The private key. */
  readonly secret: Uint8Array;
  readonly address: Address;
  readonly sender: Sender;
}

export interface TestOptions {
  /** A stake key, or its compressed public key, gets a limit of 100. */
  readonly founders: readonly (Member | StakeKey | string)[];
  readonly periodSeconds?: number;
  readonly network?: string;
  readonly fee?: number;
  readonly bonds?: Bonds;
  readonly hasFixedDeposits?: boolean;
  /** Without one, an Anvil is started, which `stop` ends. */
  readonly anvil?: Anvil;
  /** Another token with `mint`. */
  readonly token?: Address;
  /** Deploys the contracts of that release. The client is always the current one. */
  readonly release?: '0.3.0' | undefined;
}

export type TestMarket = Awaited<ReturnType<typeof deployForTest>>;

/** The CID of a version with this digest. */
export const versionOf = (digest: Hex): string => CID.createV1(0x71, multihash(0x12, fromHex(digest))).toString();

function memberOf(founder: Member | StakeKey | string): Member {
  if (typeof founder === 'string') return { key: addressOfKey(founder), limit: 100 };
  return 'limit' in founder ? founder : memberOf(founder.publicKey);
}

/** Deploys a token with 18 decimals and the contracts, and finalizes them. One token has a weight of 1, and bonds are one token. */
export async function deployForTest(options: TestOptions) {
  const {
    periodSeconds = 3600,
    network = randomBytes(32).toString('hex'),
    fee = 0,
    hasFixedDeposits = false,
  } = options;
  const { bonds = { job: TOKEN, holding: TOKEN, challenge: TOKEN / 10n } } = options;
  const anvil = options.anvil ?? (await startAnvil());
  const { rpc } = anvil;
  const setGas = (address: Address, wei: bigint) => anvil.request('anvil_setBalance', address, `0x${wei.toString(16)}`);
  /** Makes all blocks so far final. */
  const finalize = async (): Promise<void> => void (await anvil.request('anvil_mine', 2, 0));

  const account = generateStakeKey();
  await setGas(addressOfAccount(account), 1000n * TOKEN);
  const token = options.token ?? (await deployTestToken({ rpc, account }));
  const founders = options.founders.map(memberOf);
  const terms = { token, network, unit: TOKEN, periodSeconds, fee, bonds, founders, hasFixedDeposits };
  const deploy = options.release === undefined ? deployContracts : deployFirstContracts;
  const deployment = await deploy({ rpc, account, ...terms });
  const chain = await connectChain({ rpc, deployment });
  const owner: TestAccount = { secret: account, address: addressOfAccount(account), sender: chain.sender({ account }) };

  /** Gives an address 100 ether for gas, and tokens. */
  async function fund(address: Address, tokens = 10_000n * TOKEN): Promise<void> {
    await setGas(address, 100n * TOKEN);
    if (tokens > 0n) await owner.sender.sendAndWait({ do: 'mint', to: address, amount: tokens });
  }
  await fund(owner.address, 1_000_000n * TOKEN);
  await finalize();
  const { genesis } = await chain.view({ at: 'latest' });

  /** The call for a deposit of 100 tokens, with `owner` as owner and operator. */
  function depositCall(key: StakeKey, how: DepositOptions = {}): Call {
    const { amount = 100n * TOKEN, from = owner, operator = from.address, identity = toHex(randomBytes(32)) } = how;
    const { chainId, contracts } = how.signedFor ?? deployment;
    const signature = key.sign(depositDigest({ chainId, stakes: contracts.stakes, identity, owner: from.address }));
    return { do: 'deposit', stakeKey: key.publicKey, identity, operator, amount, signature };
  }

  return {
    anvil,
    rpc,
    deployment,
    chain,
    token,
    network,
    genesis,
    /** It deployed the contracts, and has gas and tokens. */
    owner,
    fund,
    setGas,
    finalize,
    depositCall,
    deposit: (key: StakeKey, how: DepositOptions = {}) => (how.from ?? owner).sender.sendAndWait(depositCall(key, how)),

    /** A new account with gas and tokens. */
    async account(tokens?: bigint): Promise<TestAccount> {
      const secret = generateStakeKey();
      await fund(addressOfAccount(secret), tokens);
      return { secret, address: addressOfAccount(secret), sender: chain.sender({ account: secret }) };
    },

    /** Moves the chain's clock to the start of a later period, finalizes that, and returns the period. */
    async skipPeriods(count: number): Promise<number> {
      const { timestamp } = await anvil.request<{ timestamp: Hex }>('eth_getBlockByNumber', 'latest', false);
      const period = Math.floor((Number(timestamp) - genesis) / periodSeconds) + count;
      await anvil.request('evm_mine', genesis + period * periodSeconds);
      await finalize();
      return period;
    },

    /** A statement with the signatures of these keys. */
    async certify(
      keys: readonly StakeKey[],
      content: Partial<Omit<Statement, 'accounts'> & Accounts> & { period: number },
      signedFor: Deployment = deployment,
    ): Promise<CertifiedStatement> {
      const { period, members = [], verdicts = [], reports = [], versions = [] } = content;
      const { accountsDigest, statementVersion } = await loadEncodings();
      const accounts = { reports, versions };
      const statement = { period, members, verdicts, accounts: accountsDigest(deployment, accounts) };
      const version = versionOf(statementVersion(signedFor, statement));
      const vote = { v: 2, network, model: 'settlement', age: period, version, set: ZERO_HASH.slice(2) } as const;
      const signatures = keys.map((key) => ({
        stakeKey: key.publicKey,
        signature: key.sign(voteDigest({ ...vote, voter: key.publicKey })),
      }));
      return { statement, accounts, votingSet: ZERO_HASH, signatures };
    },

    stop: async (): Promise<void> => (options.anvil === undefined ? anvil.stop() : undefined),
  };
}

export interface DepositOptions {
  readonly amount?: bigint;
  readonly from?: TestAccount;
  readonly operator?: Address;
  readonly identity?: Hex;
  readonly signedFor?: Deployment;
}
