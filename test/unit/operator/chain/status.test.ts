import { describe, expect, it } from 'vitest';
import { checkChains } from '../../../../src/cli/chain/check-chains.ts';
import { type ChainView, depositDigest, toHex } from '../../../../src/market/chain/index.ts';
import { encryptKeystore } from '../../../../src/market/chain/keystore.ts';
import { depositIdentity, generateIdentity } from '../../../../src/network/membership/index.ts';
import { StakeKey } from '../../../../src/network/trust/index.ts';
import { NO_EARNINGS } from '../../../../src/operator/chain/earnings.ts';
import { depositEvents } from '../../../../src/operator/chain/events.ts';
import type { Followed } from '../../../../src/operator/chain/follower.ts';
import { ChainSecrets } from '../../../../src/operator/chain/secrets.ts';
import { stakeOnChain } from '../../../../src/operator/chain/stake-status.ts';
import { chainFindings } from '../../../../src/operator/chain/status.ts';
import { aDeployment, aKey, anAddress, aView, TOKEN } from '../../market/chain/views.ts';
import { a, aNode, aSpec, charterOf, useOf } from './worlds.ts';

const view = aView({ keys: [aKey(a.key)] });
const known: Followed = { deployment: aDeployment, view, pending: 0, earnings: NO_EARNINGS };
const network = { metadata: { name: 'flock' }, spec: aSpec() } as never;

function findings(seen: ChainView, change: Partial<Followed> = {}, lateSeconds = 0, more = {}) {
  const followed = { ...known, gas: { address: anAddress(7), balance: TOKEN }, ...change };
  const now = (seen.block.time + lateSeconds) * 1000;
  const awaited = { trainingSince: [0], certified: [], ...more };
  return chainFindings({
    network,
    awaited,
    use: useOf(seen),
    followed,
    ours: new Set([a.key]),
    jobs: [],
    now,
  } as never);
}
const unmet = (...given: Parameters<typeof findings>) =>
  findings(...given).conditions.flatMap(({ status, reason }) => (status === 'True' ? [] : [reason]));

describe('the status of a Network', () => {
  it('shows whole tokens, and no control characters of the token', () => {
    const { status } = findings({ ...view, token: { ...view.token, symbol: 'A\u001b[2J' } });
    expect(status).toMatchObject({ deposited: '100', earned: '0', gasAccount: { balance: '1' } });
    expect(status?.token.symbol).not.toContain('\u001b');
  });

  it('says what is wrong', () => {
    expect(unmet(view)).toEqual([]);
    expect(unmet(view, {}, 121)).toEqual(['ChainBehind']);
    expect(unmet(view, { gas: { address: anAddress(7), balance: 1n } })).toEqual(['GasLow']);
    expect(unmet(aView({ openedAt: 0 }))).toEqual(['WaitingForDeposits']);
    expect(unmet(aView({ period: 7, nextPeriod: 5 }))).toEqual([]);
    expect(unmet(aView({ period: 8, nextPeriod: 5 }))).toEqual(['StatementsOverdue']);
  });

  it('misses no statement while the network is idle', () => {
    const idle = aView({ period: 50, nextPeriod: 5 });
    const withAwaited = (more: object) => unmet(idle, {}, 0, { trainingSince: [], ...more });
    expect(withAwaited({ certified: [4, 48] })).toEqual([]);
    expect(withAwaited({ trainingSince: [(idle.block.time - 40) * 1000] })).toEqual([]);
    expect(withAwaited({ certified: [47] })).toEqual(['StatementsOverdue']);
  });

  it('is what the doctor reports', () => {
    const examined = (change: Partial<Followed>) => {
      const value = [{ metadata: { name: 'flock' }, spec: aSpec(), status: findings(view, change) }];
      return JSON.stringify(checkChains({ networks: { value }, where: '-n birds' } as never));
    };
    expect(examined({})).toContain('Network flock follows its chain.');
    expect(examined({ problem: { reason: 'ChainUnreachable', message: 'No answer.' } })).toContain('rpcPorts');
  });
});

describe('the status of a validator', async () => {
  const { peerId } = await generateIdentity();
  const owner = anAddress(0xa1);
  const charter = charterOf(view, [aNode(a.stakeKey)], { spec: aSpec({ withdrawalAddress: owner }) });
  const signature = new StakeKey(a.secret).sign(
    depositDigest({ ...charter, identity: depositIdentity(peerId), owner }),
  );
  const world = {
    chain: { charter, followed: known },
    publicKey: a.stakeKey,
    peerId,
    before: undefined,
    consent: undefined,
  };
  const shown = stakeOnChain({ ...world, consent: { owner, signature } });
  const before = { ...shown, publicKey: a.stakeKey, reserved: true };

  it('has consent and deposit, also while reports, chain or charter are not known', () => {
    expect(shown).toMatchObject({
      address: a.key,
      consent: { owner, signature: toHex(signature) },
      deposit: { amount: '100' },
    });
    expect(stakeOnChain({ ...world, before, chain: { charter, followed: undefined } })).toEqual(shown);
    expect(stakeOnChain({ ...world, before, chain: undefined })).toEqual(shown);
    expect(stakeOnChain({ ...world, before, chain: { charter: undefined, followed: known } })).toEqual({});
  });

  it('drops consent to another withdrawal address', () => {
    const chain = { charter: { ...charter, withdrawal: anAddress(5) }, followed: known };
    expect(stakeOnChain({ ...world, before, chain, consent: { owner, signature } }).consent).toBeUndefined();
  });

  it('gives events for penalties and pay', () => {
    const reasons = (change: object) =>
      depositEvents({ stake: before }, { stake: { ...before, deposit: { ...shown.deposit!, ...change } } }).map(
        ({ reason }) => reason,
      );
    expect([{}, { amount: '99', earned: '2' }, { amount: '99', state: 'Slashed' }].map(reasons)).toEqual([
      [],
      ['Penalized', 'Earned'],
      ['Slashed'],
    ]);
  });
});

it('reads the gas account as hex or from a keystore, and never quotes a Secret', async () => {
  const read = (texts: Record<string, string>) => {
    const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
    return new ChainSecrets({ find: async () => ({ metadata: { name: 'gas' }, data }) } as never, 'birds');
  };
  const { chain } = aSpec();
  const keystore = await encryptKeystore(a.secret, 'open', { key: 'account', cost: 2 });
  for (const texts of [{ 'account.key': `${toHex(a.secret)}\n` }, { 'account.key': keystore, password: 'open\n' }])
    expect(toHex(await read(texts).account(chain!))).toBe(toHex(a.secret));
  await expect(read({ 'account.key': keystore }).account(chain!)).rejects.toThrow('the password is wrong');
  await expect(read({ 'account.key': 'hush' }).account(chain!)).rejects.toThrow(/^(?!.*hush).*64 hex digits/);
  await expect(read({ url: 'ftp://hush' }).rpc(chain!)).rejects.toThrow(/^(?!.*hush).*http or https/);
});
