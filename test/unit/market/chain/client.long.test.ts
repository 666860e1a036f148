import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  addressOfKey,
  type Call,
  type Hex,
  modelDigest,
  toHex,
  ZERO_HASH,
} from '../../../../src/market/chain/index.ts';
import { deployForTest, type TestAccount, type TestMarket, TOKEN } from './anvil.ts';
import { aHash, doubleVote, newKey, submitCall } from './calls.ts';

const keys = Array.from({ length: 5 }, newKey);
const addresses = keys.map((key) => addressOfKey(key.publicKey));
const [first, second] = [addresses[0]!, addresses[1]!];
const sha256 = (...parts: Uint8Array[]) => createHash('sha256').update(Buffer.concat(parts)).digest();
const pieces = [Buffer.alloc(1024, 1), Buffer.alloc(20, 2)];
const leaves = pieces.map((piece) => sha256(Uint8Array.of(0), sha256(piece)));
const result = { version: aHash(), pieceRoot: toHex(sha256(Uint8Array.of(1), ...leaves)), pieces: 2, height: 40 };

let market: TestMarket;
let buyer: TestAccount;
const send = (call: Call) => market.owner.sender.sendAndWait(call);
const view = async () => {
  await market.finalize();
  return market.chain.view({ accounts: [buyer.address] });
};
/** Asks for calls as an operator does, until they are final. Each must be sent once. */
async function sendAll(calls: Call[]): Promise<void> {
  const sent: Call[] = [];
  const step = async () => {
    const outcomes = await market.owner.sender.send(calls);
    sent.push(...outcomes.filter(({ state }) => state === 'Sent').map(({ call }) => call));
    await market.finalize();
    return outcomes.map((it) => it.error?.message ?? it.state);
  };
  await expect.poll(step, { interval: 1 }).toEqual(calls.map(() => 'Skipped'));
  expect(sent).toEqual(calls);
}

beforeAll(async () => {
  market = await deployForTest({ founders: keys, fee: 100 });
  buyer = await market.account();
});
afterAll(() => market.stop());

describe('a deployment, from deposits to withdrawal', () => {
  it('shows founders that are asked for, and then their deposits and weights', async () => {
    expect(await market.chain.view({ keys: [first] })).toMatchObject({
      network: market.network,
      openedAt: 0,
      token: { address: market.token, symbol: 'TEST', decimals: 18 },
      keys: [{ key: first, limit: 100 }],
      snapshots: [],
    });
    await sendAll(keys.map((key) => market.depositCall(key)));
    expect(await market.chain.allowance(market.owner.address, 'stakes')).toBe(0n);
    await market.skipPeriods(1);
    const now = await view();
    expect(now.keys.map(({ deposit }) => deposit?.weight)).toEqual([100, 100, 100, 100, 100]);
    expect(now.snapshots).toEqual([{ period: 1, weights: addresses.toSorted().map((key) => ({ key, weight: 100 })) }]);
  });

  it('says in words why a call would fail', async () => {
    const simulate = (call: Call) => market.chain.simulate(call, buyer.address);
    await expect(simulate({ do: 'giveNotice', key: first })).rejects.toThrow('only the owner of the deposit');
    await expect(simulate(submitCall({ funds: 20_000n * TOKEN }))).rejects.toThrow(/needs 20000 TEST.* has 10000;/);
    await expect(simulate(submitCall({ maxFee: 99 }))).rejects.toThrow('the fee is now 100 basis points');
    await expect(simulate(submitCall({ maxFee: -1 }))).rejects.toThrow('has a value that cannot be sent');
  });

  it('takes a job, settles it and collects the pay of each key', async () => {
    const submit = submitCall({ funds: 101n * TOKEN });
    const { gas } = await market.chain.simulate(submit, buyer.address);
    const receipt = await buyer.sender.sendAndWait(submit);
    expect([receipt.job, receipt.gasUsed < gas]).toEqual([1, true]);
    expect((await view()).jobs).toMatchObject([{ id: 1, peerId: 'buyer', budget: 100n * TOKEN, bonds: [] }]);
    await sendAll([first, second].map((key) => ({ do: 'take', job: 1, key })));
    expect((await view()).jobs[0]?.bonds.map(({ state }) => state)).toEqual(['Held', 'Held']);

    await market.skipPeriods(1);
    const pays = addresses.toSorted().map((key) => ({ key, amount: TOKEN / 5n }));
    const attestation = { ...result, job: 1, model: modelDigest('m'), parent: ZERO_HASH, spec: aHash(), data: aHash() };
    const certified = await market.certify(keys.slice(1), {
      period: 1,
      verdicts: [{ key: first, offence: 'ForgedAnswer', evidence: aHash() }],
      reports: [{ job: 1, work: [1000], pays, abandoned: [second], isDone: true }],
      versions: [attestation],
    });
    const forged = { stakeKey: keys[0]!.publicKey, signature: new Uint8Array(64).fill(1) };
    const signatures = [forged, ...certified.signatures, ...certified.signatures];
    await sendAll([{ do: 'settle', certified: { ...certified, signatures } }]);
    const settled = await view();
    expect(settled.jobs).toMatchObject([{ earned: TOKEN, isOver: true, result }]);
    expect(settled.keys.filter(({ deposit }) => deposit?.isJudged).map(({ key }) => key)).toEqual([first]);
    expect(await market.chain.attestation(result.version)).toMatchObject({ ...attestation, period: 1 });
    expect(await market.chain.attestation(aHash())).toBeUndefined();

    await sendAll([...addresses.map((key): Call => ({ do: 'collect', job: 1, key })), { do: 'close', job: 1 }]);
    await sendAll([{ do: 'returnBond', job: 1, key: first }]);
    const closed = await view();
    expect(closed.jobs[0]?.pays).toEqual(pays.map((pay) => ({ ...pay, collected: pay.amount })));
    expect(closed.owed).toContainEqual({ contract: 'jobs', account: market.owner.address, amount: 2n * TOKEN });
    await sendAll([{ do: 'payOut', contract: 'jobs', account: buyer.address }]);
    expect((await market.chain.balances(buyer.address)).token).toBe(10_000n * TOKEN - TOKEN - TOKEN / 100n);
  });

  it('pays for storage, and takes the bond of a holder that misses a challenge', async () => {
    await buyer.sender.sendAndWait({ do: 'offer', job: 1, holders: 3, periods: 2, funds: 3n * TOKEN });
    await sendAll([first, second].map((key) => ({ do: 'hold', job: 1, key })));
    await view();
    for (const key of [first, second]) await buyer.sender.sendAndWait({ do: 'challenge', job: 1, key, index: 1 });
    expect((await view()).jobs[0]?.storage?.challenges).toHaveLength(2);
    const path: Hex[] = [toHex(leaves[0]!)];
    await sendAll([{ do: 'answer', job: 1, key: first, index: 1, piece: pieces[1]!, path }]);
    await market.skipPeriods(8);
    expect((await view()).jobs[0]?.storage).toMatchObject({ vacant: 1, challenges: [{ key: second, index: 1 }] });
    await sendAll([
      { do: 'forfeit', job: 1, key: second, index: 1 },
      { do: 'finish', job: 1, key: first },
      { do: 'reclaim', job: 1 },
    ]);
    expect((await view()).jobs).toEqual([]);
    const { holdings } = (await market.chain.job(1))!.storage!;
    expect(Object.fromEntries(holdings.map((it) => [it.key, it.state]))).toEqual({
      [first]: 'Kept',
      [second]: 'Failed',
    });
    expect(await market.chain.job(2)).toBeUndefined();
  });

  it('changes the rules by a vote', async () => {
    const rules = {
      fee: 250,
      order: 'Oldest',
      penalties: { first: 200, verdict: 50, multiplier: 4 },
      bonds: { job: 1n, holding: 2n, challenge: 3n },
      release: { version: '9.9.9', digest: aHash() },
    } as const;
    const changes = Object.entries(rules).map(([rule, value]) => ({ rule, [rule]: value })) as never;
    const tooHigh = send({ do: 'propose', changes: [{ rule: 'fee', fee: 1001 }], description: '' });
    await expect(tooHigh).rejects.toThrow('outside of the limits');
    const proposal = (await send({ do: 'propose', changes, description: 'all rules' })).proposal!;
    await market.skipPeriods(2);
    await sendAll([{ do: 'vote', proposal, support: 'for' }]);
    expect(await market.chain.proposals()).toMatchObject([
      { id: proposal, changes, otherCalls: [], state: 'Active', votes: { for: 499 }, quorum: 250 },
    ]);
    await market.skipPeriods(5);
    await send({ do: 'queue', proposal });
    await expect(send({ do: 'execute', proposal })).rejects.toThrow('waiting time');
    await market.skipPeriods(16);
    await send({ do: 'execute', proposal });
    expect((await view()).rules).toEqual(rules);
  });

  it('refuses evidence of another network or deposit, and what was signed for another chain', async () => {
    const { chainId, contracts } = market.deployment;
    const stranger = newKey();
    const evidence = doubleVote(keys[0]!, market.network);
    const mixed = { ...evidence, b: doubleVote(keys[1]!, market.network).b };
    // Votes name no chain. A deployment on another chain has another name.
    const otherName = [1, 2].map((v) => doubleVote(keys[0]!, aHash().slice(2), [v, v] as [1, 1]));
    const refusals = [];
    for (const it of [...otherName, mixed, doubleVote(stranger, market.network)])
      refusals.push((await market.owner.sender.send([{ do: 'slash', evidence: it }]))[0]?.error?.contractError);
    expect(refusals).toEqual(['NotEvidence', 'NotEvidence', 'NotEvidence', 'NoDeposit']);

    const period = (await view()).period - 1;
    for (const other of [{ chainId: chainId + 1 }, { contracts: { ...contracts, stakes: first } }]) {
      const signedFor = { ...market.deployment, ...other };
      const certified = await market.certify(keys, { period }, signedFor);
      await expect(send({ do: 'settle', certified })).rejects.toThrow('weight of 0 of 499');
      await expect(market.deposit(stranger, { signedFor })).rejects.toThrow('did not consent');
    }
  });

  it('slashes double votes in each format, and returns a deposit after its notice', async () => {
    const formats = [
      [1, 1],
      [1, 2],
      [2, 2],
    ] as const;
    await sendAll([
      ...formats.map((pair, at): Call => ({ do: 'slash', evidence: doubleVote(keys[at + 2]!, market.network, pair) })),
      { do: 'giveNotice', key: second },
      { do: 'setOperator', key: first, operator: buyer.address },
    ]);
    await market.skipPeriods(15);
    await sendAll([{ do: 'withdraw', key: second }]);
    const deposits = new Map((await view()).keys.map(({ key, deposit }) => [key, deposit]));
    expect(addresses.map((key) => deposits.get(key))).toMatchObject([
      { state: 'Active', operator: buyer.address },
      { state: 'Withdrawn', amount: 0n },
      ...formats.map(() => ({ state: 'Slashed', weight: 0, amount: 98n * TOKEN, laterPenalty: 98n * TOKEN })),
    ]);
  });
});
