import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestClient, http, parseEther } from 'viem';
import { describe, expect, test } from 'vitest';
import { enlistedName } from '../../src/api/index.ts';
import { ConfigMap, Pod } from '../../src/lib/kube/index.ts';
import { workerInvitationText } from '../../src/network/membership/index.ts';
import { keyOfWork } from '../../src/worker/index.ts';
import { eventually } from './cluster.ts';
import { hireStranger, lineWith, PERIOD } from './hiring.ts';

describe('an owner who hires strangers, and meets a forger and crashes', () => {
  const { home, chain, rpc, honestOutput, start, follow, enlist, morePay, fileOf, viewOf, depositOf, status, peerOf } =
    hireStranger();

  test('is told why a price of nothing is refused', async () => {
    await expect(follow(lineWith(' hire ').replace('0.1', '0'))).rejects.toThrow('--price pays nothing');
  });

  test('burns the deposit of a forger', async () => {
    await enlist('forger');
    await enlist('unwanted');
    await eventually('its admission', 60, async () => (await peerOf('forger'))?.state === 'away');
    const { place } = (await viewOf('forger')).offers[0]!;
    const invitation = {
      ...place!,
      name: 'forger',
      until: new Date('2100-01-01'),
      identity: fileOf('forger').identity,
    };
    writeFileSync(join(home().folder, 'lazy.json'), workerInvitationText(invitation));
    expect(await start('tools/workers/lazy.ts', ['lazy.json'])).toContain('dropped');
    await eventually('the verdict', 120, async () => (await peerOf('forger'))?.state === 'slashed');
    expect((await depositOf('forger')).state).toBe('Slashed');
  });

  test('gives notice to a worker that it revokes', async () => {
    const key = keyOfWork(fileOf('unwanted'));
    await follow(`murmur worker revoke digits ${enlistedName(key)}`);
    await eventually('the notice', 60, async () => !(await home().find(ConfigMap, `digits.worker.${key}`)));
    expect((await depositOf('unwanted')).state).toBe('Leaving');
  });

  test('goes on paying after the operator has crashed and the host is gone', async () => {
    const before = await status();
    process.kill((await home().processes()).find(({ words }) => words.includes(' operator '))!.pid, 'SIGKILL');
    await home().client.delete(Pod, { namespace: 'default', name: before.host! });
    await eventually('another host', 120, async () => (await status()).host !== before.host);
    await eventually('work there', 120, async () =>
      /"tasks":[1-9]/.test(JSON.stringify(await home().status((await status()).host!))),
    );
    await morePay();
  });

  test('has paid the accepted rows when the offer closes and the stranger withdraws', async () => {
    await follow('murmur worker hire digits --chain market.json --budget 0 --yes');
    expect(await honestOutput()).toContain('offer');
    await eventually('the last pay', 90, async () => {
      const [peer, deposit] = [await peerOf('work'), await depositOf('work')];
      if (peer?.state !== 'away' || deposit.paid !== parseEther(peer.deposit!.earned)) return false;
      // The host that was deleted may have cancelled a replay or two, of at most 1000 rows each.
      const unpaidRows = peer.rows - Number(deposit.paid / parseEther('0.0001'));
      return unpaidRows >= 0 && unpaidRows <= 2000;
    });
    await follow(lineWith(' leave '));
    await eventually('its notice', 60, async () => (await peerOf('work'))?.state === 'left');
    const anvil = createTestClient({ mode: 'anvil', transport: http(rpc()) });
    await anvil.increaseTime({ seconds: 14 * PERIOD });
    await anvil.mine({ blocks: 1 });
    await follow(lineWith(' leave '));
    // Of its three deposits, one is burnt and one not withdrawn.
    const wallet = parseEther('980') + (await depositOf('work')).paid + (await depositOf('forger')).paid;
    expect((await chain().balances(fileOf('work').owner)).token).toBe(wallet);
  });
});
