import { once } from 'node:events';
import { connect } from 'node:net';
import { tcp } from '@libp2p/tcp';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { pino } from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import { aborted } from '../../../../../src/lib/base/index.ts';
import { generateIdentity, parseIdentity } from '../../../../../src/network/membership/index.ts';
import {
  connectToHost,
  type HostLinkOptions,
  listenForWorkers,
  verifyWork,
  workDigest,
} from '../../../../../src/network/overlay/index.ts';
import { MAX_PENDING_PER_SOURCE } from '../../../../../src/network/overlay/joint/handshake-gate.ts';
import { encryption } from '../../../../../src/network/overlay/peers/encryption.ts';
import { requesterOn, sendRequest, streamTransport } from '../../../../../src/network/overlay/requests/ask.ts';
import { readFrame, writeFrame } from '../../../../../src/network/overlay/requests/frame.ts';
import { encodeReply } from '../../../../../src/network/overlay/requests/reply.ts';
import { MAX_UNJOINED } from '../../../../../src/network/overlay/workers/connections.ts';
import {
  JOIN_TIMEOUT_MS,
  signWork,
  WORK_STREAM_PROTOCOL,
  WORKER_PROTOCOLS,
  WORKER_SILENCE_MS,
  workerMuxer,
} from '../../../../../src/network/overlay/workers/protocol.ts';
import { WorkStream } from '../../../../../src/network/overlay/workers/work-stream.ts';
import { ask } from '../../../../../src/network/protocol/index.ts';
import { eventually } from '../../../validator/flock.ts';
import { ManualClock } from '../../chunks/manual-clock.ts';

const MIB = 2 ** 20;
const SETUP = 'a'.repeat(64);

/** A listener whose tasks and results have this size. */
async function hosting(bytes = 100) {
  const [host, worker, clock] = [await generateIdentity(), await generateIdentity(), new ManualClock()];
  const start = new Uint8Array(bytes).fill(7, 0, bytes / 2);
  const task = { kind: 'task', id: 1, start, batches: Uint8Array.of(1), timeoutMs: 1 } as const;
  const inputs = { host: host.peerId, setup: SETUP, start: workDigest(task.start), batches: workDigest(task.batches) };
  const times: number[] = [];
  const left = Promise.withResolvers<void>();
  const listener = await listenForWorkers({
    identity: host.key,
    listen: '/ip4/127.0.0.1/tcp/0',
    isInvited: (peer) => peer === worker.peerId,
    clock,
    log: pino({ level: 'silent' }),
    join: (peer) => ({
      names: { host: 'host', model: 'model' },
      next: async () => task,
      maxResultBytes: () => bytes,
      async submit({ id, bytes, signature, computeMs }) {
        times.push(computeMs);
        return verifyWork({ ...inputs, id, result: workDigest(bytes) }, signature, peer) ? 'accepted' : 'late';
      },
      chunk: async () => new Uint8Array(),
      leave: left.resolve,
    }),
  });
  onTestFinished(async () => listener[Symbol.asyncDispose]());
  const address = listener.addresses[0]!.split('/p2p/')[0]!;
  const { signal } = new AbortController();
  const join = (changes: Partial<HostLinkOptions> = {}) =>
    connectToHost({
      identity: worker.key,
      address,
      hosts: [host.peerId],
      release: '1',
      session: 's',
      signal,
      ...changes,
    });
  return { address, clock, task, inputs, worker, times, join, listener, left: left.promise };
}

/** A peer that makes handshakes, and does not join. @param key default: a new one */
async function stranger(address: string, key?: Uint8Array) {
  const node = await createLibp2p({
    ...(key && { privateKey: parseIdentity(key).privateKey }),
    transports: [tcp()],
    connectionEncrypters: [encryption()],
    streamMuxers: [workerMuxer(0)],
    connectionMonitor: { enabled: false },
  });
  onTestFinished(async () => node.stop());
  return () => node.dial(multiaddr(address), { force: true });
}

it('moves tasks and signed results that are larger than all windows and allowances', async () => {
  const { join, task } = await hosting(9 * MIB);
  await using link = await join();
  for (const _ of [1, 2]) {
    const next = await link.next(SETUP, 10 * MIB);
    if (next.kind !== 'task') throw new Error('there is no task');
    // The signature covers the bytes that have arrived.
    expect(await link.submit(SETUP, next, task.start)).toBe('accepted');
  }
});

/** The connection of a worker that has joined, without a link around it. */
async function joined() {
  const host = await hosting();
  const connection = await (await stranger(host.address, host.worker.key))();
  const requester = requesterOn(connection, () => undefined);
  await ask(requester, '', WORKER_PROTOCOLS.join, { release: '1', session: 's' });
  return { ...host, connection, requester };
}

it('answers a worker that opens a stream for each request', async () => {
  const { requester, task, inputs, worker } = await joined();
  expect(await ask(requester, '', WORKER_PROTOCOLS.task, { setup: SETUP })).toEqual(task);
  const signature = signWork({ ...inputs, id: 1, result: workDigest(task.start) }, parseIdentity(worker.key));
  const result = { id: 1, bytes: task.start, computeMs: 1, signature };
  expect(await ask(requester, '', WORKER_PROTOCOLS.result, result)).toEqual({ outcome: 'accepted' });
});

it('sends all tasks of a worker over one stream', async () => {
  const { connection } = await joined();
  const [work, streams] = [new WorkStream(connection), new Set<string>()];
  for (const _ of [1, 2, 3]) {
    await ask(work.requester(), '', WORKER_PROTOCOLS.task, { setup: SETUP });
    for (const { id, protocol } of connection.streams) if (protocol === WORK_STREAM_PROTOCOL.id) streams.add(id);
  }
  expect(streams.size).toBe(1);
});

it('refuses other requests on that stream, and all of a peer that has not joined', async () => {
  const { connection, address } = await joined();
  const chunk = new WorkStream(connection).requester().request('', WORKER_PROTOCOLS.chunk.id, Uint8Array.of(1), {
    timeoutMs: 30_000,
    maxReplyBytes: 100,
  });
  await expect(chunk).rejects.toMatchObject({ code: 'malformed' });
  const unjoined = new WorkStream(await (await stranger(address))()).requester();
  await expect(ask(unjoined, '', WORKER_PROTOCOLS.task, {})).rejects.toMatchObject({ code: 'not-allowed' });
});

it('lets a worker ask a host that takes only a stream for each request', async () => {
  const host = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [encryption()],
    streamMuxers: [workerMuxer(16)],
  });
  onTestFinished(async () => host.stop());
  const wait = { kind: 'wait', reason: 'idle', retryMs: 0 } as const;
  const { signal } = new AbortController();
  await host.handle(WORKER_PROTOCOLS.task.id, async (stream) => {
    await readFrame(stream, 1024, signal);
    await writeFrame(stream, encodeReply({ kind: 'ok', bytes: WORKER_PROTOCOLS.task.reply.encode(wait) }), signal);
  });
  const work = new WorkStream(await (await stranger(String(host.getMultiaddrs()[0])))());
  for (const _ of [1, 2]) expect(await ask(work.requester(), '', WORKER_PROTOCOLS.task, {})).toEqual(wait);
});

it('says that the connection was closed when the host has stopped', async () => {
  const { join, listener } = await hosting();
  await using link = await join();
  await listener[Symbol.asyncDispose]();
  await aborted(link.closed);
  await expect(link.next(SETUP, MIB)).rejects.toMatchObject({ detail: 'the connection was closed' });
});

it('counts the rest after a result as time for computing', async () => {
  const { join, task, times, clock } = await hosting();
  await using link = await join({ clock });
  for (const _ of [1, 2]) {
    await clock.pass(300);
    await link.next(SETUP, MIB);
    await clock.pass(100);
    await link.submit(SETUP, task, task.start);
  }
  expect(times).toEqual([100, 400]);
});

it('refuses a huge result, and disconnects a worker that keeps sending them', async () => {
  const { join, task } = await hosting();
  await using link = await join();
  const send = () => link.submit(SETUP, task, new Uint8Array(20 * MIB));
  await expect(send()).rejects.toMatchObject({ kind: 'too-large' });
  for (const _ of [1, 2]) await expect(send()).rejects.toThrow();
  await aborted(link.closed);
});

it('lets a worker refuse an oversized task and an unknown host', async () => {
  const { join } = await hosting(MIB);
  await expect(join({ hosts: [] })).rejects.toMatchObject({ code: 'unknown-host' });
  await using link = await join();
  await expect(link.next(SETUP, 10_000)).rejects.toMatchObject({ kind: 'too-large' });
});

it('keeps and admits workers beside a thousand idle connections', async () => {
  const { join, address, clock } = await hosting();
  await using before = await join();
  let open = 0;
  for (let nth = 0; nth < 1000; nth++) {
    const socket = connect(Number(address.split('/').at(-1)), '127.0.0.1').resume();
    open++;
    socket.on('error', () => undefined).on('close', () => open--);
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect').catch(() => undefined);
  }
  await eventually('the host to close them', 5, async () => open <= MAX_PENDING_PER_SOURCE || undefined);
  await clock.pass(1000);
  await using after = await join();
  for (const link of [before, after]) expect((await link.next(SETUP, MIB)).kind).toBe('task');
});

it('keeps few strangers, and none for long', async () => {
  const { join, address, clock } = await hosting();
  await using link = await join();
  const dial = await stranger(address);
  const all = [await dial()];
  while (all.length < MAX_UNJOINED.strangers + 2) all.push(await clock.pass(100).then(dial));
  const untilOpen = (count: number) =>
    eventually(
      `${count} connections`,
      5,
      async () => all.filter(({ status }) => status === 'open').length === count || undefined,
    );
  await untilOpen(MAX_UNJOINED.strangers);
  await clock.pass(JOIN_TIMEOUT_MS);
  await untilOpen(0);
  expect(link.closed.aborted).toBe(false);
});

it('answers nothing before a valid join, and has no protocol of members', async () => {
  const connection = await (await stranger((await hosting()).address))();
  const ask = (protocol: string) =>
    sendRequest({
      peer: '',
      protocol,
      bytes: Uint8Array.of(255),
      options: { timeoutMs: 30_000, maxReplyBytes: 100 },
      transport: streamTransport(protocol, async () => connection),
      onInteraction: () => undefined,
    });
  const { join, ...others } = WORKER_PROTOCOLS;
  await expect(ask(join.id)).rejects.toMatchObject({ code: 'malformed' });
  for (const { id } of Object.values(others)) await expect(ask(id)).rejects.toMatchObject({ code: 'not-allowed' });
  for (const protocol of ['/ipfs/id/1.0.0', '/meshsub/1.1.0', '/murmuration/block/1.0.0'])
    await expect(ask(protocol)).rejects.toThrow('could not negotiate');
});

it.each(['host', 'worker'])('a %s ends a silent connection', async (side) => {
  const [{ join, clock, left }, own] = [await hosting(), new ManualClock()];
  await using link = await join({ clock: own });
  await (side === 'host' ? clock : own).pass(3 * WORKER_SILENCE_MS);
  await expect(Promise.all([left, aborted(link.closed)])).resolves.toBeDefined();
});
