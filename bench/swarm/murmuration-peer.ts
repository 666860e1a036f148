/**
 * A peer with the code of `src/network/chunks` and `src/network/overlay`, set up as in src/validator/replicas/build-chunks.ts, but
 * without training and votes.
 */

import { createCipheriv } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CID } from 'multiformats/cid';
import { pino } from 'pino';
import { systemClock } from '../../src/lib/base/index.ts';
import {
  BLOCK_PROTOCOL,
  CHUNKS_PROTOCOL,
  ChunkFetcher,
  ChunkStore,
  cidOf,
  DAG_CBOR,
  decodeManifest,
  encodeManifest,
  FetchStalledError,
  Holdings,
  type Manifest,
  parseBlockCid,
  Swarm,
} from '../../src/network/chunks/index.ts';
import {
  decodeSignedCharter,
  encodeSignedCharter,
  generateIdentity,
  type Member,
  memoryCharterStore,
  signCharter,
} from '../../src/network/membership/index.ts';
import { createOverlay, encodeReport, type Report, serve, serveChannels } from '../../src/network/overlay/index.ts';
import { reportChunks } from '../../src/validator/replicas/report-chunks.ts';
import { Reporter } from '../../src/validator/report/reporter.ts';
import type { BlockStats, FileConfig, PeerConfig } from './messages.ts';

const NETWORK = 'bench/swarm';
const MODEL = 'bench-model';
/** Up to this number of members all are connected with each other, see src/network/overlay/peers/choose-neighbours.ts. */
const MAX_FULL_MESH_PEERS = 16;
const TARGET_NEIGHBOURS = 8;

/** Identity and charter of a peer. Bytes are in base64. */
export interface OursConfig {
  readonly identity: string;
  /** Peer id. */
  readonly authority: string;
  readonly charter: string;
}

/** A running peer. */
export interface Ours {
  /** Identifier of the file. Undefined for receivers. */
  readonly version: string | undefined;
  /** Connects to the other peers. */
  meet(): Promise<void>;
  /** Announces the file to the others. */
  publish(): void;
  /** Downloads the file. Resolves when it is verified and on disk. */
  fetch(version: string): Promise<void>;
  stats(): BlockStats;
}

/** Creates an identity for each address, and a signed charter with all of them. */
export async function prepareOurs(addresses: readonly string[], port: number): Promise<readonly OursConfig[]> {
  const authority = await generateIdentity();
  const identities = await Promise.all(addresses.map(() => generateIdentity()));
  const members = identities.map(
    ({ peerId }, index): Member => ({
      peerId,
      name: `peer-${index}`,
      stakeKey: '',
      weight: 0,
      role: 'validator',
      notAfter: 0,
      addresses: [`/ip4/${addresses[index]}/tcp/${port}`],
    }),
  );
  const signed = await signCharter(
    { network: NETWORK, seq: 1, issuedAt: Math.floor(Date.now() / 1000), members, models: [], placements: [] },
    authority.key,
  );
  const charter = Buffer.from(encodeSignedCharter(signed)).toString('base64');
  return identities.map(({ key }) => ({
    identity: Buffer.from(key).toString('base64'),
    authority: authority.peerId,
    charter,
  }));
}

export async function startOurs(config: PeerConfig): Promise<Ours> {
  const { identity, authority, charter } = config.engine as OursConfig;
  const log = pino({ level: process.env.LOG_LEVEL ?? 'silent' }, pino.destination(2));
  const store = await ChunkStore.open(join(config.folder, 'chunks'));
  const served = config.role === 'liar' ? lying(store) : store;
  const overlay = createOverlay({
    network: NETWORK,
    identity: Buffer.from(identity, 'base64'),
    authority,
    listen: [`/ip4/${config.addresses[config.index]}/tcp/${config.port}`],
    charters: memoryCharterStore(),
    log,
  });
  const holdings = new Holdings(store);
  overlay.subscribe('reports', () => undefined);
  const reporter = new Reporter({
    peers: () => overlay.peers().length,
    publish: async () => overlay.publish('reports', encodeReport(report())),
    sleep: (ms, signal) => sleep(ms, undefined, signal === undefined ? {} : { signal }),
    onError: (error) => log.warn({ err: error }, 'could not report'),
  });
  const report = (): Report => ({
    v: 1,
    node: `peer-${config.index}`,
    at: Date.now(),
    charterSeq: 1,
    peers: overlay.peers().length,
    backend: 'none',
    disk: { usedBytes: store.usedBytes, freeBytes: 0 },
    models: [],
    reputation: [],
    held: holdings.list().map(({ cid, manifest, map }) => ({
      model: manifest.model,
      cid: cid.toString(),
      chunks: map.length,
      bitmap: map.bits(),
    })),
    problems: [],
  });

  const swarm: Swarm = new Swarm({
    store: served,
    holdings,
    channels: (events) => serveChannels(overlay, CHUNKS_PROTOCOL, events),
    clock: systemClock,
    random: Math.random,
    stallMs: 10_000,
    onMisbehaviour: (peer, why, detail) => log.warn({ peer, why, detail }, 'a peer sent wrong bytes and is avoided'),
  });
  holdings.listen(reportChunks(swarm, () => reporter.reportNow()));
  serve(overlay, BLOCK_PROTOCOL, (cid) => served.get(cid));
  const fetcher = new ChunkFetcher({
    store,
    holdings,
    swarm,
    network: overlay,
    stallMs: 10_000,
    onFetched: () => reporter.reportNow(),
  });

  const own = config.role === 'receiver' ? undefined : await build(store, config.file);
  await overlay.start();
  void reporter.run(new AbortController().signal);

  return {
    version: own?.cid.toString(),
    async meet() {
      await overlay.adopt(decodeSignedCharter(Buffer.from(charter, 'base64')));
      const others = config.addresses.length - 1;
      const wanted = others <= MAX_FULL_MESH_PEERS ? others : TARGET_NEIGHBOURS;
      while (overlay.peers().length < wanted) await sleep(50);
    },
    publish() {
      if (own !== undefined) holdings.follow(own.cid, own.manifest);
    },
    async fetch(version) {
      const cid = parseBlockCid(version);
      if (cid === undefined) throw new Error(`${version} is not the name of a version`);
      const sources = () => overlay.peers();
      for (;;) {
        try {
          await fetcher.fetch(cid, { chunks: 'all', sources });
          return;
        } catch (error) {
          // Try again, as a validator does. Downloaded chunks are kept.
          if (!(error instanceof FetchStalledError)) throw error;
          log.warn({ err: error }, 'the fetch stalled, again');
        }
      }
    },
    stats: () => {
      const { receivedBytes, sentBytes, duplicateBytes, wrongBytes } = swarm.traffic;
      return { bytesIn: receivedBytes, bytesOut: sentBytes, wastedBytes: duplicateBytes + wrongBytes };
    },
  };
}

/** Stores a version with one large tensor of random bytes, chunk by chunk, so that the peer never has the file in memory. */
async function build(
  store: ChunkStore,
  { bytes, chunkBytes, seed }: FileConfig,
): Promise<{ readonly cid: CID; readonly manifest: Manifest }> {
  const random = createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16));
  const zeros = new Uint8Array(chunkBytes);
  const chunks: CID[] = [];
  for (let at = 0; at < bytes; at += chunkBytes) {
    const chunk = random.update(zeros.subarray(0, bytes - at));
    const cid = cidOf(chunk);
    await store.putVerified(cid, chunk, { durable: false, cache: false });
    // Garbage would count as idle memory, and hide what the transfer needs.
    if (chunk.buffer.byteLength === chunk.byteLength) chunk.buffer.transfer(0);
    chunks.push(cid);
  }
  await store.flush();
  const tensors = [{ name: 'weights', shape: [bytes / 4], dtype: 'float32', bytes } as const];
  const block = encodeManifest({ v: 1, model: MODEL, network: NETWORK, age: 1, tensors, chunkBytes, bytes, chunks });
  return { cid: await store.put(block, DAG_CBOR), manifest: decodeManifest(block) };
}

/** A store that returns damaged blocks, for malicious peers. */
function lying(store: ChunkStore): ChunkStore {
  const get: ChunkStore['get'] = async (cid) => {
    const bytes = (await store.get(cid))?.map((byte) => byte);
    if (bytes !== undefined) bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
    return bytes;
  };
  return new Proxy(store, {
    get(target, name) {
      if (name === 'get' || name === 'getInto') return get;
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
