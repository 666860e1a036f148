import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, inject, test } from 'vitest';
import { Cluster, command, condition, eventually } from './cluster.ts';

export const trialChain = (): void => {
  describe('the trial chain', () => {
    const cluster = new Cluster(inject('kubeconfig'), 'trial');
    const chain = ['--name', process.env.MURMURATION_E2E_CLUSTER!];
    const murmur = (...words: readonly string[]) => command(process.execPath, ['dist/cli/main.js', ...words]);
    let folder = '';
    afterAll(async () => {
      await cluster.kubectl('delete', 'namespace', cluster.namespace, '--ignore-not-found');
      await murmur('chain', 'stop', ...chain);
      await rm(folder, { recursive: true, force: true });
    });

    test('runs as a pod, from which the operator reads a deposit', async () => {
      folder = await mkdtemp(join(tmpdir(), 'trial-chain-'));
      const [wallet = '', password = '', market = ''] = ['wallet', 'password', 'market'].map((name) =>
        join(folder, name),
      );
      await writeFile(password, 'for a test\n');
      await cluster.ensureNamespace();
      const node = {
        apiVersion: 'murmuration.dev/v1alpha1',
        kind: 'ValidatorNode',
        metadata: { name: 'solo' },
        spec: {},
      };
      await cluster.apply(JSON.stringify(node));

      const { rpc, operatorRpc, token } = JSON.parse(await murmur('chain', 'start', ...chain, '-o', 'json'));
      expect(await cluster.system.list('pods', 'murmuration.dev/trial-chain')).toHaveLength(1);
      const [owner = ''] =
        /0x[0-9a-f]{40}/i.exec(await murmur('chain', 'wallet', wallet, '--password-file', password)) ?? [];
      await murmur('chain', 'fund', wallet, ...chain);
      const stakeOf = async () => (await cluster.get('vn', 'solo'))?.status?.stake;
      await eventually('a stake key', 120, async () => (await stakeOf())?.publicKey !== undefined);

      const there = ['--rpc', rpc, '--kubeconfig', cluster.kubeconfig, '-n', cluster.namespace, '--yes'];
      const paying = [...there, '--wallet', wallet, '--password-file', password];
      await murmur('chain', 'deploy', '--token', token, '--period', '60s', '--out', market, ...paying);
      await murmur('chain', 'connect', market, '--operator-rpc', operatorRpc, '--withdrawal-address', owner, ...there);
      await eventually('the operator to read the chain', 120, async () => {
        const connected = condition(await cluster.get('net', 'default'), 'ChainConnected');
        if (connected.status !== 'True') throw new Error(connected.message);
        return true;
      });
      // The kubelet takes up to two minutes to bring the signer the new charter.
      await eventually('the consent of the key', 180, async () => (await stakeOf())?.consent !== undefined);
      await murmur('stake', 'deposit', '--amount', '100', ...paying);
      const deposit = await eventually('the deposit', 60, async () => (await stakeOf())?.deposit);
      expect(deposit).toMatchObject({ state: 'Active', amount: '100', weight: 100 });
    });
  });
};
