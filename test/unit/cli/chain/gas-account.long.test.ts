import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { concat, pad, toFunctionSelector } from 'viem';
import { expect, it, onTestFinished } from 'vitest';
import { addressOfKey } from '../../../../src/market/chain/index.ts';
import { deployForTest, startAnvil, TOKEN } from '../../market/chain/anvil.ts';
import { submitCall } from '../../market/chain/calls.ts';
import { anAddress } from '../../market/chain/views.ts';
import { a } from '../../network/joint/owners.ts';
import { murmurIn, writeWallet } from './stage.ts';

/** A key has left, and its gas account has posted a bond for a job that is over. */
async function leftWithBond({ isReplaced = false } = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-gas-account-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const anvil = await startAnvil();
  onTestFinished(anvil.stop);
  const [token, stakeKey] = [anAddress(0x70c), a.stakeKeys[0]!];
  const code = await readFile(new URL('../../market/chain/odd-token.hex', import.meta.url), 'utf8');
  await anvil.request('anvil_setCode', token, code.trim());
  const market = await deployForTest({ founders: [stakeKey], anvil, token });
  const [key, gas, { owner }] = [addressOfKey(stakeKey.publicKey), await market.account(), market];
  await market.deposit(stakeKey, { operator: gas.address });
  await market.skipPeriods(1);
  await (await market.account()).sender.sendAndWait(submitCall());
  await gas.sender.sendAndWait({ do: 'take', job: 1, key });
  if (isReplaced) await owner.sender.sendAndWait({ do: 'setOperator', key, operator: anAddress(0x9a5) });
  await owner.sender.sendAndWait({ do: 'giveNotice', key });
  await market.skipPeriods(107);

  await writeFile(join(folder, 'market.json'), JSON.stringify(market.deployment));
  await writeWallet(folder, 'owner.json', owner.secret);
  const withdraw = (flags = ' -o json') =>
    murmurIn(folder, { MURMURATION_RPC: market.rpc }, `stake withdraw --chain market.json --wallet owner.json${flags}`);
  const balance = async (account = owner.address) => (await market.chain.balances(account)).token;
  return { anvil, token, gas, key, withdraw, balance };
}

it('returns a bond to the gas account that has posted it, although that was replaced', async () => {
  const { gas, withdraw, balance } = await leftWithBond({ isReplaced: true });
  const before = await balance(gas.address);
  const { out, err } = await withdraw('');
  expect((await balance(gas.address)) - before, out + err).toBe(TOKEN);
  expect(out).toContain(`Returned ${TOKEN} tokens to the former gas account ${gas.address}.`);
});

it('finds a bond that was credited to a former gas account, but never paid out', async () => {
  const { gas, key, withdraw, balance } = await leftWithBond({ isReplaced: true });
  await gas.sender.sendAndWait({ do: 'close', job: 1 });
  await gas.sender.sendAndWait({ do: 'returnBond', job: 1, key });
  const before = await balance(gas.address);
  const { out, err } = await withdraw('');
  expect((await balance(gas.address)) - before, out + err).toBe(TOKEN);
});

it('pays out a deposit although the token refuses the gas account', async () => {
  const { anvil, token, gas, withdraw, balance } = await leftWithBond();
  const data = concat([toFunctionSelector('setBlocked(address,bool)'), pad(gas.address), pad('0x01')]);
  await anvil.request('anvil_impersonateAccount', gas.address);
  await anvil.request('eth_sendTransactionSync', { from: gas.address, to: token, data });
  const before = await balance();
  // The refusal shows only once the bond is credited.
  const first = await withdraw();
  expect.soft((await balance()) - before, first.err).toBe(100n * TOKEN);
  const { code: exitCode, err, json } = await withdraw();
  expect(exitCode, err).toBe(0);
  expect(err).toContain(`The token refuses the gas account ${gas.address}`);
  expect(json.returned).toBe('0');
});
