import { describe, expect, it, vi } from 'vitest';
import { BufferMap, buildVersion, type ChunkStore, type Holdings } from '../../../../../src/network/chunks/index.ts';
import { BufferPool } from '../../../../../src/network/chunks/swarm/buffer-pool.ts';
import {
  decodeFrame,
  encodeBlock,
  encodeMessages,
  type Message,
} from '../../../../../src/network/chunks/swarm/messages.ts';
import { Swarm, type SwarmEvents } from '../../../../../src/network/chunks/swarm/swarm.ts';
import { seeded } from '../fixtures.ts';
import { settled } from '../manual-clock.ts';
import { VirtualTime } from './simulation.ts';

const mib = 1024 * 1024;
const one = buildVersion({
  model: 'model-uid',
  network: 'testnet',
  age: 1,
  tensors: [{ name: 'weights', shape: [mib / 4], data: new Float32Array(mib / 4) }],
  chunkBytes: mib,
});

/** A swarm that follows a version of many MiB, and its only peer, which the test plays. The store is never asked to hash or keep a chunk. */
function facing(chunks: number, role: 'sender' | 'receiver', store: Partial<ChunkStore>) {
  const { cid } = one.chunks[0]!;
  const manifest = { ...one.manifest, bytes: chunks * mib, chunks: Array.from({ length: chunks }, () => cid) };
  const full = (length: number) => BufferMap.of(length, Array(length).keys());
  const [ours, theirs] = role === 'sender' ? [full, BufferMap.empty] : [BufferMap.empty, full];
  const holdings = { listen: () => () => undefined, list: () => [{ cid: one.cid, manifest, map: ours(chunks) }] };
  const link = { wanted: [] as number[], sent: [] as { index: number; onWritten: () => void }[], hasRoom: true };
  let events!: SwarmEvents;
  const swarm = new Swarm({
    store: store as ChunkStore,
    holdings: holdings as unknown as Holdings,
    clock: new VirtualTime(),
    random: seeded(1),
    channels: (given) => {
      events = given;
      return {
        send: (_peer, parts, onWritten) => {
          const frame = decodeFrame(parts[0]!);
          if ('block' in frame) link.sent.push({ index: frame.block.index, onWritten: onWritten! });
          else link.wanted.push(...frame.messages.flatMap((message) => (message.k === 'want' ? message.at : [])));
          return link.hasRoom;
        },
        close: () => expect.unreachable('the channel is closed'),
      };
    },
  });
  const say = async (message: Message) => {
    events.onFrame('peer', encodeMessages([message])[0]!);
    await settled();
  };
  const open = () => say({ k: 'open', n: 1, version: one.cid, length: chunks, bits: theirs(chunks).bits() });
  const units = manifest.chunks.map((_, index) => ({ cid, index, indexes: [index] }));
  return { swarm, events, link, say, open, units };
}

describe.each([128, 1024])('with a version of %i MiB', (chunks) => {
  it('a receiver holds at most 17 MiB while its disk stands still, even if the sender ignores acknowledgements', async () => {
    const writing: (() => void)[] = [];
    const putVerified = () => new Promise<void>((resolve) => writing.push(resolve));
    const { swarm, events, link, open, units } = facing(chunks, 'receiver', { putVerified });
    const downloading = swarm.download(one.cid, { units, sources: () => ['peer'] });
    await open();
    const frames: Uint8Array[] = [];
    let most = 0;
    while (frames.length < chunks) {
      expect(link.wanted.length).toBeGreaterThan(0);
      for (let index = link.wanted.shift(); index !== undefined; index = link.wanted.shift()) {
        const frame = events.allocate(mib + 9);
        frame.set(encodeBlock({ n: 1, index, bytes: frame })[0]!);
        frames.push(frame);
        events.onFrame('peer', frame);
        await Promise.resolve();
      }
      most = Math.max(most, writing.length);
      for (const finish of writing.splice(0)) finish();
      await settled();
    }
    await downloading;
    expect(most).toBeGreaterThan(8);
    expect(most).toBeLessThanOrEqual(17);
    expect(frames.filter(({ byteLength }) => byteLength > 0)).toHaveLength(0); // all were given back
  });

  it('a sender has at most 8 MiB in flight, and reads at most 2 MiB for a full channel', async () => {
    const getInto = vi.fn(async (_cid: unknown, memory: Uint8Array) => memory);
    const { events, link, say, open } = facing(chunks, 'sender', { getInto });
    await open();
    await say({ k: 'want', n: 1, at: Array.from({ length: 128 }, (_, index) => index) });
    const acknowledge = () => {
      const sent = link.sent.splice(0);
      for (const { onWritten } of sent) onWritten();
      return say({ k: 'got', n: 1, at: sent.map(({ index }) => index) });
    };
    const inFlight = [];
    for (let round = 0; round < 6; round++) {
      inFlight.push(link.sent.length);
      link.hasRoom = round < 5;
      await acknowledge();
    }
    expect(inFlight).toEqual([2, 2, 4, 8, 8, 8]);
    expect(link.sent).toHaveLength(2);
    await acknowledge();
    expect(link.sent).toHaveLength(0);
    expect(getInto.mock.calls.filter(([, memory]) => memory.byteLength > 0)).toHaveLength(0); // all were given back
    link.hasRoom = true;
    events.onDrain('peer');
    await settled();
    expect(link.sent).toHaveLength(8);
  });
});

describe('the pool of buffers', () => {
  it('uses memory again, and old views of it show nothing', () => {
    const pool = new BufferPool();
    const frame = pool.take(mib + 9).fill(7);
    const chunk = frame.subarray(9);
    pool.giveBack(chunk);
    pool.giveBack(frame);
    expect([frame.byteLength, chunk.byteLength]).toEqual([0, 0]);
    expect([pool.take(mib)[0], pool.take(mib)[0]]).toEqual([7, 0]);
  });

  it('keeps at most 16 MiB, and nothing after it is cleared', () => {
    const pool = new BufferPool();
    const take = () => Array.from({ length: 20 }, () => pool.take(mib));
    for (const bytes of take()) pool.giveBack(bytes.fill(1, 0, 1));
    const again = take();
    expect(again.filter(([first]) => first === 1)).toHaveLength(15);
    for (const bytes of again) pool.giveBack(bytes.fill(1, 0, 1));
    pool.clear();
    expect(pool.take(mib)[0]).toBe(0);
  });

  it('leaves other arrays alone', () => {
    const bytes = new Uint8Array(mib);
    new BufferPool().giveBack(bytes);
    expect(bytes.byteLength).toBe(mib);
  });
});
