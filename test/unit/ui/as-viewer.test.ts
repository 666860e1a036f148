import { KubeConfig } from '@kubernetes/client-node';
import { expect, it, onTestFinished } from 'vitest';
import { exchange } from '../../../src/client/pod/exchange.ts';
import { HttpTransport } from '../../../src/lib/kube/index.ts';
import { toValidators, withoutCredentials } from '../../../src/ui/as-viewer.ts';
import { WalledCluster } from '../client/pod/walled-cluster.ts';
import { StillClock } from '../lib/kube/clock.ts';

it("reaches a validator past a blocked pod proxy at once, with the viewer's token and not the operator's", async () => {
  await using walled = await WalledCluster.start();
  const config = new KubeConfig();
  config.loadFromString(walled.kubeconfig.replace('"user":{}', '"user":{"token":"operator"}'));
  const [cluster, clock, stop] = [withoutCredentials(config), new StillClock(), new AbortController()];
  const shared = new HttpTransport({ config: cluster, clock });
  onTestFinished(() => shared.close());
  const transport = toValidators({ cluster, transport: shared, clock }, 'viewer', 'test', stop.signal);
  const request = { path: '/status', accept: '*/*', maxBytes: 1000, signal: stop.signal };
  const { status } = await exchange({ transport, namespace: 'test', pod: 'a' }, request);
  stop.abort();
  expect([status, walled.forwardedAs, walled.asked.proxy]).toEqual([200, 'Bearer viewer', 0]);
});
