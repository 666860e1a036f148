import { encodeFunctionData, keccak256, parseAbi, stringToHex } from 'viem/utils';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { encodeCall } from '../../../../src/market/chain/abi.ts';
import { BYTECODES } from '../../../../src/market/chain/deploy.ts';
import { type Address, addressOfKey, type Call, dueDeposit, type Hex } from '../../../../src/market/chain/index.ts';
import { constructorArguments } from '../../../../src/market/chain/releases.ts';
import { Electorate } from '../../../../src/market/settlement/index.ts';
import { generateStakeKey, StakeKey } from '../../../../src/network/trust/index.ts';
import { deployForTest, type TestMarket, TOKEN } from './anvil.ts';
import { anAddress } from './views.ts';

const key = new StakeKey(generateStakeKey());

const STRANGER = anAddress(0x57);

/** A proposal that gives a stranger the role of Governance, and all future fees. */
async function captureOf({ anvil, deployment, token }: TestMarket): Promise<Hex> {
  const { governance } = deployment.contracts;
  const asked = { to: governance, data: encodeCall('governance', 'timelock', []) };
  const timelock: Address = `0x${(await anvil.request<Hex>('eth_call', asked, 'latest')).slice(-40)}`;
  const abi = parseAbi(['function grantRole(bytes32,address)', 'function revokeRole(bytes32,address)']);
  const role = keccak256(stringToHex('PROPOSER_ROLE'));
  const calls = [
    encodeFunctionData({ abi, functionName: 'grantRole', args: [role, STRANGER] }),
    encodeFunctionData({ abi, functionName: 'revokeRole', args: [role, governance] }),
    encodeCall('token', 'approve', [STRANGER, 2n ** 256n - 1n]),
  ];
  return encodeCall('governance', 'propose', [[timelock, timelock, token], [0n, 0n, 0n], calls, '']);
}

describe.each(['0.3.0', '0.4.0'] as const)('the client, with contracts of %s,', (release) => {
  let market: TestMarket;
  beforeAll(async () => {
    market = await deployForTest({ founders: [key], release: release === '0.3.0' ? release : undefined });
  });
  afterAll(() => market.stop());

  it('names the release', async () => {
    expect((await market.chain.view()).contractsRelease).toBe(release);
  });

  it('verifies the code, and reads the founders', async () => {
    expect(await market.chain.verify(market.deployment)).toEqual([{ key: addressOfKey(key.publicKey), limit: 100 }]);
  });

  it(release === '0.3.0' ? 'finds who has captured the timelock' : 'cannot propose a capture', async () => {
    const { chain, anvil, owner, deployment } = market;
    const send = (call: Call) => owner.sender.sendAndWait(call);
    await market.deposit(key);
    await market.skipPeriods(1);
    expect(await chain.timelockControl()).toEqual({ strangers: [], lostRoles: [], isComplete: true });
    const proposing = { from: owner.address, to: deployment.contracts.governance, data: await captureOf(market) };
    if (release === '0.4.0') return expect(anvil.request('eth_call', proposing, 'latest')).rejects.toThrow('revert');
    const proposal = BigInt(await anvil.request<Hex>('eth_call', proposing, 'latest'));
    await anvil.request('anvil_impersonateAccount', owner.address);
    await anvil.request('eth_sendTransactionSync', proposing);
    await market.skipPeriods(2);
    await send({ do: 'vote', proposal, support: 'for' });
    await send({ do: 'giveNotice', key: addressOfKey(key.publicKey) });
    for (const step of ['queue', 'execute'] as const) {
      await market.skipPeriods(100);
      await send({ do: step, proposal });
    }
    expect(await chain.timelockControl()).toEqual({
      strangers: ['proposer', 'spender'].map((power) => ({ account: STRANGER, power })),
      lostRoles: ['proposer'],
      isComplete: true,
    });
  });
});

it('counts fixed deposits as the contract does, while one is missing and after limits have changed', async () => {
  const second = new StakeKey(generateStakeKey());
  const [large, small] = [addressOfKey(key.publicKey), addressOfKey(second.publicKey)];
  const founders = [
    { key: large, limit: 60 },
    { key: small, limit: 10 },
    { key: STRANGER, limit: 30 },
  ];
  const market = await deployForTest({ founders, hasFixedDeposits: true });
  onTestFinished(() => market.stop());
  const send = (call: Call) => market.owner.sender.sendAndWait(call);
  await expect(market.deposit(key, { amount: 59n * TOKEN })).rejects.toThrow('must have exactly 60');
  await market.deposit(key, { amount: 60n * TOKEN });
  await market.deposit(second, { amount: 10n * TOKEN });
  await market.skipPeriods(2);

  const electorate = new Electorate((await market.chain.view()).snapshots[0]!);
  expect([electorate.isQuorum([large]), electorate.isQuorum([large, small])]).toEqual([false, true]);
  const content = { period: 1, members: [large, small].map((key) => ({ key, limit: 30 })) };
  await expect(send({ do: 'settle', certified: await market.certify([key], content) })).rejects.toThrow('60 of 100');
  await send({ do: 'settle', certified: await market.certify([key, second], content) });

  const view = await market.chain.view({ at: 'latest' });
  await send({ do: 'topUp', key: small, amount: dueDeposit(view, view.keys.find((one) => one.key === small)!) });
  expect((await market.chain.view({ at: 'latest' })).keys.map(({ deposit }) => deposit?.weight)).toEqual([30, 30]);
});

it('refuses a contract of another release than the rest of its deployment', () => {
  expect(constructorArguments('0.4.0', 'governance', `${BYTECODES.governance}01`)).toBe('0x01');
  expect(constructorArguments('0.3.0', 'governance', `${BYTECODES.governance}01`)).toBeUndefined();
});
