import type { AddressInfo } from 'node:net';
import { createServer, type Socket } from 'node:net';
import { KubeConfig } from '@kubernetes/client-node';
import { expect, it } from 'vitest';
import { Client, ConfigMap, DeadlineExceeded } from '../../../../../src/lib/kube/index.ts';
import { patient } from '../../../../time-limits.ts';

it('aborts a call at its deadline even if no connection is established', async () => {
  const sockets: Socket[] = [];
  // Accepts connections and sends nothing, so the TLS handshake hangs.
  const server = createServer((socket) => sockets.push(socket));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const config = new KubeConfig();
  config.loadFromClusterAndUser(
    { name: 'test', server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, skipTLSVerify: true },
    { name: 'test', token: 'token' },
  );
  const client = Client.from(config);
  const began = performance.now();
  await expect(client.get(ConfigMap, { namespace: 'n', name: 'a' }, { deadlineMs: 200 })).rejects.toThrow(
    DeadlineExceeded,
  );
  expect(performance.now() - began).toBeLessThan(patient(3_000));
  await client.close();
  for (const socket of sockets) socket.destroy();
  await new Promise((resolve) => server.close(resolve));
});
