// Calls for tests on Anvil.
import { randomBytes } from 'node:crypto';
import { encodeCall } from '../../../../src/market/chain/abi.ts';
import { compactSignature } from '../../../../src/market/chain/encodings.ts';
import {
  addressOfKey,
  type Call,
  depositDigest,
  type Hex,
  type Holder,
  toHex,
} from '../../../../src/market/chain/index.ts';
import { chunksOf } from '../../../../src/market/chain/rpc/batches.ts';
import {
  type Evidence,
  evidenceOf,
  generateStakeKey,
  StakeKey,
  type Vote,
  voteDigest,
} from '../../../../src/network/trust/index.ts';
import { type TestMarket, TOKEN, versionOf } from './anvil.ts';

export const newKey = (): StakeKey => new StakeKey(generateStakeKey());
export const aHash = () => toHex(randomBytes(32));

/** A job with 100 tokens. A period with all of its work earns one token at first. */
export const submitCall = (call: Partial<Extract<Call, { do: 'submit' }>> = {}): Call => ({
  do: 'submit',
  salt: aHash(),
  terms: { pay: 'audits', work: 1000, periods: 100, firstPrice: 1000n * TOKEN, maxPrice: 2000n * TOKEN },
  maxFee: 1000,
  funds: 100n * TOKEN,
  peerId: 'buyer',
  spec: new TextEncoder().encode('a spec'),
  ...call,
});

export function doubleVote(key: StakeKey, network: string, formats: readonly [1 | 2, 1 | 2] = [2, 2]): Evidence {
  const [a, b] = formats.map((v) => {
    const fields = { network, model: 'a model', age: 300, version: versionOf(aHash()), voter: key.publicKey };
    const vote: Vote = v === 1 ? { v, ...fields } : { v, ...fields, set: aHash().slice(2) };
    return { vote, signature: key.sign(voteDigest(vote)) };
  });
  return evidenceOf(a!, b!)!;
}

/** Makes calls of the owner with few transactions, which is quicker than a sender. */
async function inBulk(market: TestMarket, contract: Holder, amount: bigint, calls: readonly Hex[]): Promise<void> {
  const { anvil, owner, deployment } = market;
  await owner.sender.sendAndWait({ do: 'approve', contract, amount });
  await anvil.request('anvil_impersonateAccount', owner.address);
  const transaction = { from: owner.address, to: deployment.contracts[contract], gas: '0x1000000' };
  for (const some of chunksOf(calls, 50))
    await anvil.request('eth_sendTransactionSync', { ...transaction, data: encodeCall(contract, 'multicall', [some]) });
}

export function submitMany(market: TestMarket, count: number, funds: bigint): Promise<void> {
  const terms = { pay: 0, work: 1000, periods: 100, maxFee: 1000, firstPrice: TOKEN, maxPrice: TOKEN };
  const submit = () => encodeCall('jobs', 'submit', [aHash(), terms, funds, 'buyer', '0x00']);
  return inBulk(market, 'jobs', BigInt(count) * funds, Array.from({ length: count }, submit));
}

export function depositMany(market: TestMarket, keys: readonly StakeKey[]): Promise<void> {
  const { chainId, contracts } = market.deployment;
  const [identity, owner] = [aHash(), market.owner.address];
  const digest = depositDigest({ chainId, stakes: contracts.stakes, identity, owner });
  const calls = keys.map((key) => {
    const signature = compactSignature(key.sign(digest), digest, key.publicKey);
    return encodeCall('stakes', 'deposit', [addressOfKey(key.publicKey), identity, owner, TOKEN, signature]);
  });
  return inBulk(market, 'stakes', BigInt(keys.length) * TOKEN, calls);
}
