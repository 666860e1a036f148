// Calls for tests on Anvil.
import { randomBytes } from 'node:crypto';
import { encodeCall } from '../../../src/chain/abi.ts';
import { type Call, toHex } from '../../../src/chain/index.ts';
import {
  type Evidence,
  evidenceOf,
  generateStakeKey,
  StakeKey,
  type Vote,
  voteDigest,
} from '../../../src/trust/index.ts';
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

/** Submits jobs in one transaction, which is quicker than a sender. */
export async function submitMany(market: TestMarket, count: number, funds: bigint): Promise<void> {
  const { anvil, owner, deployment } = market;
  await owner.sender.sendAndWait({ do: 'approve', contract: 'jobs', amount: BigInt(count) * funds });
  await anvil.request('anvil_impersonateAccount', owner.address);
  const terms = { pay: 0, work: 1000, periods: 100, maxFee: 1000, firstPrice: TOKEN, maxPrice: TOKEN };
  for (let left = count; left > 0; left -= 50) {
    const submit = () => encodeCall('jobs', 'submit', [aHash(), terms, funds, 'buyer', '0x00']);
    const data = encodeCall('jobs', 'multicall', [Array.from({ length: Math.min(left, 50) }, submit)]);
    await anvil.request('eth_sendTransactionSync', {
      from: owner.address,
      to: deployment.contracts.jobs,
      data,
      gas: '0x1000000',
    });
  }
}
