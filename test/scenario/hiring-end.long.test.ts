import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestClient, http, parseEther } from 'viem';
import { describe, expect, test } from 'vitest';
import { DEBTS_FINALIZER } from '../../src/api/index.ts';
import { workerInvitationText } from '../../src/network/membership/index.ts';
import { Model, Network } from '../../src/operator/kinds.ts';
import { condition, eventually } from './cluster.ts';
import { hireStranger } from './hiring.ts';

describe('an owner who hires strangers, and then deletes everything', () => {
  const { home, chain, rpc, start, enlist, morePay, fileOf, viewOf, depositOf, peerOf } = hireStranger();
  const walletOf = async (name: string) => (await chain().balances(fileOf(name).owner)).token;

  test('pays once although the chain drops the blocks with its payments', async () => {
    const anvil = createTestClient({ mode: 'anvil', transport: http(rpc()) });
    const mine = (isOn: boolean) => anvil.setIntervalMining({ interval: Number(isOn) });
    for (let nth = 0; nth < 3; nth++) {
      // Only the newest block is undone, which is not final.
      await mine(false);
      const before = await walletOf('work');
      await eventually('a payment to undo', 120, async () => {
        const id = await anvil.snapshot();
        await anvil.mine({ blocks: 1 });
        const isPaid = (await walletOf('work')) > before;
        if (isPaid) await anvil.revert({ id });
        return isPaid;
      });
      expect(await walletOf('work')).toBe(before);
      await anvil.setNextBlockTimestamp({ timestamp: BigInt(Math.ceil(Date.now() / 1000)) }).catch(() => undefined);
      await mine(true);
      await morePay();
    }
  });

  test('pardons no forger, and leaves no work unpaid', async () => {
    await enlist('forger');
    await eventually('its admission', 60, async () => (await peerOf('forger'))?.state === 'away');
    const { place } = (await viewOf('forger')).offers[0]!;
    const invitation = {
      ...place!,
      name: 'forger',
      until: new Date('2100-01-01'),
      identity: fileOf('forger').identity,
    };
    writeFileSync(join(home().folder, 'lazy.json'), workerInvitationText(invitation));
    expect((await home().find(Network, 'default'))?.metadata.finalizers).toEqual([DEBTS_FINALIZER]);
    expect(await start('tools/workers/lazy.ts', ['lazy.json'])).toContain('dropped');

    const earned = parseEther((await peerOf('work'))!.deposit!.earned);
    await home().client.delete(Model, { namespace: 'default', name: 'digits' });
    await home().client.delete(Network, { namespace: 'default', name: 'default' });
    await eventually(
      'the condition',
      30,
      async () => condition(await home().find(Network, 'default'), 'Ready').reason === 'DebtsUnpaid',
    );
    await eventually('the end of the Model', 120, async () => (await home().find(Model, 'digits')) === undefined);
    await eventually('the end of the Network', 120, async () => {
      const network = await home().find(Network, 'default');
      if (network !== undefined) throw new Error(condition(network, 'Ready').message);
      return true;
    });

    const [work, forger] = [await depositOf('work'), await depositOf('forger')];
    expect(forger.state).toBe('Slashed');
    expect(work.paid).toBeGreaterThanOrEqual(earned);
    expect(await walletOf('work')).toBe(parseEther('980') + work.paid + forger.paid);
  });
});
