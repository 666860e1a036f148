/**
 * Sends the reports of all validators of a network from one process. A few libp2p peers listen on the addresses of the
 * simulated pods, and send a report for each validator in turn, signed with its key. So the operator receives the same
 * messages as from real pods. The peers are not connected with each other, since relaying all messages would take too
 * much CPU.
 *
 *     node bench/operator/send-reports.ts KUBECONFIG NAMESPACE NETWORK EVERY_MS
 *
 * It tells its parent process once a second how many reports were sent.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { KubeConfig } from '@kubernetes/client-node';
import { privateKeyFromProtobuf, publicKeyToProtobuf } from '@libp2p/crypto/keys';
import type { PrivateKey } from '@libp2p/interface';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';
import { pino } from 'pino';
import { CHARTER_FILE, KEY_FILE, LABELS } from '../../src/api/index.ts';
import { Client, ConfigMap, Pod, Secret } from '../../src/lib/kube/index.ts';
import { decodeSignedCharter, memoryCharterStore } from '../../src/network/membership/index.ts';
import { createOverlay, encodeReport, type Overlay, type Report } from '../../src/network/overlay/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { POD_IPS } from './kubelet.ts';

/** Message to the parent process. */
export interface SentReports {
  readonly reports: number;
  /** Number of connections of each peer. */
  readonly peers: readonly number[];
}

const PORT = 4001;
/** Number of neighbours in a report. */
const JUDGED = 8;

/** The private part of gossipsub that signs messages, which is changed to sign with different keys. */
interface Signing {
  publishConfig: { author: unknown; key: Uint8Array; privateKey: PrivateKey };
}

interface Identity {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly privateKey: PrivateKey;
  readonly peerId: string;
}

if (import.meta.main) await run(process.argv.slice(2));

async function run([
  kubeconfig = '',
  namespace = '',
  network = '',
  everyMs = '5000',
]: readonly string[]): Promise<void> {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const client = Client.from(config);
  const { items: secrets } = await client.list(Secret, { namespace });
  const identities = secrets.flatMap(({ metadata, data }): Identity[] => {
    const text = data?.[KEY_FILE.identity];
    const name = metadata.labels?.[LABELS.node];
    if (text === undefined || name === undefined || metadata.labels?.[LABELS.network] !== network) return [];
    const bytes = Buffer.from(text, 'base64');
    const privateKey = privateKeyFromProtobuf(bytes);
    return [{ name, bytes, privateKey, peerId: peerIdFromPrivateKey(privateKey).toString() }];
  });
  const { items: models } = await client.list(Model, { namespace });
  const record = await client.get(ConfigMap, { namespace, name: `${network}-charter` });
  const { items: pods } = await client.page(Pod, { namespace, limit: 1 });
  await client.close();
  const args = pods[0]?.spec?.containers[0]?.args ?? [];
  const authority = args[args.indexOf('--authority') + 1] ?? '';
  const signed = decodeSignedCharter(Buffer.from(record.binaryData?.[CHARTER_FILE] ?? '', 'base64'));

  const routers = await gossips();
  const overlays: Overlay[] = [];
  for (const [at, ip] of POD_IPS.entries()) {
    const voice = identities[at];
    if (voice === undefined) break;
    const overlay = createOverlay({
      network: `${namespace}/${network}`,
      identity: voice.bytes,
      authority,
      listen: [`/ip4/${ip}/tcp/${PORT}`],
      charters: memoryCharterStore(signed),
      log: pino({ level: 'silent' }),
    });
    await overlay.start();
    overlays.push(overlay);
  }
  const ended = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT', 'disconnect'] as const) process.once(signal, () => ended.abort());

  let reports = 0;
  const progress = setInterval(() => {
    process.send?.({ reports, peers: overlays.map((overlay) => overlay.peers().length) } satisfies SentReports);
  }, 1000);
  const started = performance.now();
  const uids = models.map(({ metadata }) => metadata.uid);
  for (let sentCount = 0; !ended.signal.aborted; ) {
    const due = Math.floor(((performance.now() - started) / Number(everyMs)) * identities.length);
    for (; sentCount < due; sentCount += 1) {
      const voice = identities[sentCount % identities.length] as Identity;
      const at = sentCount % overlays.length;
      const router = routers[at] as Signing;
      const key = publicKeyToProtobuf(voice.privateKey.publicKey);
      // Read synchronously during the call.
      router.publishConfig = {
        ...router.publishConfig,
        author: peerIdFromPrivateKey(voice.privateKey),
        key,
        privateKey: voice.privateKey,
      };
      overlays[at]?.publish('reports', reportOf(identities, sentCount, uids)).then(
        () => {
          reports += 1;
        },
        (error: unknown) => console.error('speaker:', String(error)),
      );
    }
    await sleep(10);
  }
  clearInterval(progress);
  await Promise.all(overlays.map((overlay) => overlay.stop()));
  process.disconnect?.();
}

/** The report of a training validator. */
function reportOf(identities: readonly Identity[], sentCount: number, models: readonly string[]): Uint8Array {
  const at = sentCount % identities.length;
  const turn = Math.floor(sentCount / identities.length);
  const neighbours = Array.from(
    { length: Math.min(JUDGED, identities.length - 1) },
    (_, n) => identities[(at + n + 1) % identities.length],
  );
  const report: Report = {
    v: 1,
    node: identities[at]?.name ?? '',
    at: Date.now(),
    charterSeq: 1,
    peers: JUDGED,
    backend: 'wasm',
    disk: { usedBytes: 40_000_000 + turn, freeBytes: 960_000_000 },
    models: models.map((uid) => ({
      uid,
      age: 100 + turn,
      loss: 1 / (turn + 1),
      accuracy: 1 - 1 / (turn + 2),
      divergence: 0.1 / (turn + 1),
    })),
    reputation: neighbours.flatMap((one) => {
      return one === undefined ? [] : [{ peerId: one.peerId, storage: 1, learning: 0.5, interactions: 0.9 }];
    }),
    held: [],
    problems: [],
  };
  return encodeReport(report);
}

/** Collects all gossipsub instances that are started later. */
async function gossips(): Promise<readonly unknown[]> {
  const module = new URL('./gossipsub.js', import.meta.resolve('@libp2p/gossipsub'));
  const { GossipSub } = (await import(module.href)) as { GossipSub: { prototype: { start(): unknown } } };
  const started: unknown[] = [];
  const { start } = GossipSub.prototype;
  GossipSub.prototype.start = function (this: unknown) {
    started.push(this);
    return start.call(this);
  };
  return started;
}
