import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ChannelOptions, Channels, Interaction } from '../../../../../src/network/overlay/index.ts';
import { eventually, Fleet, type TestPeer } from '../fleet.ts';

const protocol = '/murmuration/echo/1.0.0';
const kib = 1024;
const options: ChannelOptions = {
  maxFrameBytes: 256 * kib,
  frameTimeoutMs: 1_000,
  maxFramesPerSecond: 10_000,
  maxBufferedBytes: 512 * kib,
};

interface End extends TestPeer {
  readonly channels: Channels;
  readonly received: (readonly [string, Uint8Array])[];
  readonly closed: string[];
  drained: number;
}

let fleet: Fleet;
beforeEach(async () => {
  fleet = await Fleet.create();
});
afterEach(async () => {
  await fleet.stop();
});

async function ends(size: number, more: Partial<ChannelOptions> = {}): Promise<readonly End[]> {
  const made: { channels: Channels; received: [string, Uint8Array][]; closed: string[]; drained: number }[] = [];
  const peers = await fleet.flock(size, (overlay, index) => {
    const end = { received: [] as [string, Uint8Array][], closed: [] as string[], drained: 0 };
    const channels = overlay.channels(
      protocol,
      { ...options, ...more },
      {
        onFrame: (peer, frame) => {
          if (frame[0] === 0xff) throw new Error('nonsense');
          end.received.push([peer, frame]);
        },
        onDrain: () => {
          made[index]!.drained += 1;
        },
        onClosed: (peer) => end.closed.push(peer),
      },
    );
    made[index] = Object.assign(end, { channels });
  });
  return peers.map((peer, index) => Object.assign(made[index]!, peer));
}

const bytes = (length: number, value = 1) => new Uint8Array(length).fill(value);

it('a request that is cancellable stops its handler, although its protocol has a direct channel', async () => {
  const giveUp = new AbortController();
  let handling: AbortSignal | undefined;
  const [a, b] = await fleet.flock(2, (overlay) =>
    overlay.handle(
      protocol,
      { maxRequestBytes: 1, timeoutMs: 600_000, isFrequent: true },
      async (body, _from, signal) => {
        if (body.length === 0) return body;
        handling = signal;
        giveUp.abort();
        return new Promise(() => undefined);
      },
    ),
  );
  const ask = (length: number, more = {}) =>
    a!.overlay.request(b!.key.peerId, protocol, bytes(length), { timeoutMs: 600_000, maxReplyBytes: 1, ...more });
  // The first one opens the channel.
  for (let i = 0; i < 10; i++) await ask(0);
  await expect(ask(1, { signal: giveUp.signal, isCancellable: true })).rejects.toThrow();
  await eventually('the handler was told to stop', 2000, () => handling?.aborted === true);
});

describe('a channel', () => {
  it('carries frames of all sizes in order, in both directions over one socket', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    const sizes = [0, 1, 127, 128, 16 * kib, 65_535, 65_536, 128 * kib + 9, 256 * kib];
    for (const [i, size] of sizes.entries())
      a.channels.send(b.key.peerId, [bytes(size >> 1, i), bytes(size - (size >> 1), i)]);
    await eventually('b.received.length === sizes.length', 15_000, () => b.received.length === sizes.length);
    for (const [i, [from, frame]] of b.received.entries()) {
      expect(from).toBe(a.key.peerId);
      expect(Buffer.compare(frame, bytes(sizes[i]!, i))).toBe(0);
    }
    b.channels.send(a.key.peerId, [bytes(3)]);
    await eventually('a.received.length === 1', 15_000, () => a.received.length === 1);
    expect([a.closed, b.closed]).toEqual([[], []]);
  });

  it('connects to a member first if needed', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    await a.overlay.stop();
    await a.overlay.start();
    a.channels.send(b.key.peerId, [bytes(3)]);
    expect(a.overlay.peers()).toEqual([]);
    await eventually('b.received.length === 1', 5_000, () => b.received.length === 1);
  });

  it('reports when it is full, and when it has drained', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    let sent = 0;
    while (a.channels.send(b.key.peerId, [bytes(64 * kib)]) && sent < 1_000) sent += 1;
    expect(sent).toBeLessThan(100);
    await eventually('a.drained > 0', 15_000, () => a.drained > 0);
    await eventually('b.received.length === sent + 1', 15_000, () => b.received.length === sent + 1);
  });

  it('does not report that it is full while the socket buffers everything', async () => {
    const [a, b] = (await ends(2, { maxBufferedBytes: 100 })) as [End, End];
    a.channels.send(b.key.peerId, [bytes(80)]);
    await eventually('there is a direct channel', 15_000, () => a.channels.isOpen(b.key.peerId));
    const rooms = Array.from({ length: 50 }, () => a.channels.send(b.key.peerId, [bytes(80)]));
    expect(rooms).not.toContain(false);
    await eventually('all are heard', 15_000, () => b.received.length === 51);
  });

  it('is closed when the peer sends malformed or too large frames, which is reported; the next frame opens a new one', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    const seen: Interaction[] = [];
    b.overlay.onInteraction((_peer, event) => seen.push(event));
    a.channels.send(b.key.peerId, [bytes(3, 0xff)]);
    await eventually(
      'a.closed.length === 1 && b.closed.length === 1',
      15_000,
      () => a.closed.length === 1 && b.closed.length === 1,
    );
    expect(seen).toContain('malformed');
    a.channels.send(b.key.peerId, [bytes(300 * kib)]);
    await eventually(
      'a.closed.length === 2 && b.closed.length === 2',
      15_000,
      () => a.closed.length === 2 && b.closed.length === 2,
    );
    expect(seen).toContain('oversize');
    a.channels.send(b.key.peerId, [bytes(3)]);
    await eventually('b.received.length === 1', 15_000, () => b.received.length === 1);
  });

  it('is closed when the peer is no longer a member, and not opened again', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    a.channels.send(b.key.peerId, [bytes(3)]);
    await eventually('b.received.length === 1', 15_000, () => b.received.length === 1);
    const signed = await fleet.charter([a.member]);
    await a.overlay.adopt(signed);
    await eventually(
      'a.closed.length === 1 && b.closed.length === 1',
      15_000,
      () => a.closed.length === 1 && b.closed.length === 1,
    );
    a.channels.send(b.key.peerId, [bytes(3)]);
    await eventually('a.closed.length === 2', 15_000, () => a.closed.length === 2);
    expect(b.received).toHaveLength(1);
  });

  it('limits the number of frames in a second', async () => {
    const [a, b] = (await ends(2, { maxFramesPerSecond: 50 })) as [End, End];
    for (let i = 0; i < 120; i++) a.channels.send(b.key.peerId, [bytes(2_000)]);
    const begun = performance.now();
    await eventually('b.received.length === 120', 15_000, () => b.received.length === 120);
    expect(performance.now() - begun).toBeGreaterThan(900);
  });

  it('is closed when the peer does not read', async () => {
    const [a, b] = (await ends(2, { maxFramesPerSecond: 1 })) as [End, End];
    for (let i = 0; i < 200 && a.closed.length === 0; i++) {
      a.channels.send(b.key.peerId, [bytes(64 * kib)]);
      await new Promise(setImmediate);
    }
    expect(a.closed).toEqual([b.key.peerId]);
  });

  it('is replaced on both sides when one has lost it', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    a.channels.send(b.key.peerId, [bytes(3)]);
    b.channels.send(a.key.peerId, [bytes(3)]);
    await eventually('both heard', 15_000, () => a.received.length === 1 && b.received.length === 1);
    a.channels.close(b.key.peerId, new Error('lost'));
    a.channels.send(b.key.peerId, [bytes(4)]);
    await eventually('the next frame', 15_000, () => b.received.length === 2);
    expect([a.closed.length, b.closed.length]).toEqual([1, 1]);
    b.channels.send(a.key.peerId, [bytes(4)]);
    await eventually('and back', 15_000, () => a.received.length === 2);
  });

  it('is closed when the overlay stops', async () => {
    const [a, b] = (await ends(2)) as [End, End];
    a.channels.send(b.key.peerId, [bytes(3)]);
    await eventually('b.received.length === 1', 15_000, () => b.received.length === 1);
    await a.overlay.stop();
    await eventually('b.closed.length === 1', 15_000, () => b.closed.length === 1);
    expect(a.closed).toHaveLength(1);
  });
});
