import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Channels, encodeReport, type Overlay } from '../../../../../src/network/overlay/index.ts';
import { patient } from '../../../../time-limits.ts';
import { eventually, report } from '../fleet.ts';
import { connected, type OwnedPeer, Owners, viewOf } from './owners.ts';

const [JOINT, INTERNAL, BULK] = ['joint', 'internal', 'bulk'].map((name) => `/murmuration/${name}/1.0.0`) as [
  string,
  string,
  string,
];
/** More than the window of a stream. */
const LARGE_BYTES = 3_000_000;
const FRAME_BYTES = 300_000;

interface Seen {
  readonly channels: Channels;
  readonly frames: Uint8Array[];
  readonly votes: string[];
  readonly reports: string[];
  onDrain: () => void;
}
const seen = new Map<string, Seen>();
const at = ({ id }: OwnedPeer): Seen => seen.get(id)!;

function setUp(overlay: Overlay): void {
  const limits = { maxRequestBytes: LARGE_BYTES, timeoutMs: patient(10_000) };
  overlay.handle(JOINT, { ...limits, isJoint: true, isFrequent: true }, async (_, from) => Buffer.from(from));
  overlay.handle(INTERNAL, limits, async () => Buffer.from('secret'));
  const channels = overlay.channels(
    BULK,
    {
      maxFrameBytes: FRAME_BYTES,
      frameTimeoutMs: 60_000,
      maxFramesPerSecond: 8,
      maxBufferedBytes: 2 ** 19,
      isJoint: true,
    },
    { onFrame: (_, frame) => own.frames.push(frame.slice()), onDrain: () => own.onDrain(), onClosed: () => undefined },
  );
  const own: Seen = { channels, frames: [], votes: [], reports: [], onDrain: () => undefined };
  seen.set(overlay.peerId, own);
  overlay.subscribe('votes', (_, from) => own.votes.push(from));
  overlay.subscribe('reports', ({ node }) => own.reports.push(node));
}

const ask = async (from: OwnedPeer, to: OwnedPeer, protocol: string, bytes = 1): Promise<string> => {
  const options = { timeoutMs: patient(10_000), maxReplyBytes: 64 };
  return Buffer.from(await from.overlay.request(to.id, protocol, new Uint8Array(bytes), options)).toString();
};

/** Repeats a message until it has arrived, since a gossip mesh takes a moment to form. */
async function repeat(publish: () => Promise<void>, hasArrived: () => boolean): Promise<void> {
  const timer = setInterval(() => void publish(), 300);
  await eventually('the message has arrived', 20_000, hasArrived).finally(() => clearInterval(timer));
}

describe('three owners, of which one exposes one seat', () => {
  const owners = new Owners();
  let hub: OwnedPeer, sibling: OwnedPeer, plain: OwnedPeer, b: OwnedPeer, c: OwnedPeer;

  beforeAll(async () => {
    hub = await owners.peer('a', 'exposed', setUp);
    sibling = await owners.peer('a', 'dials', setUp);
    plain = await owners.peer('a', 'validator', setUp);
    b = await owners.peer('b', 'dials', setUp);
    c = await owners.peer('c', 'dials', setUp);
    await owners.join([hub, sibling, plain, b, c]);
    await Promise.all([sibling, plain, b, c].map((peer) => connected(hub, peer)));
  });
  afterAll(() => owners[Symbol.asyncDispose]());

  it('answers requests in both directions over the connection of a seat that only dials', async () => {
    expect([await ask(hub, b, JOINT, LARGE_BYTES), await ask(b, hub, JOINT)]).toEqual([hub.id, b.id]);
  });

  it('offers other owners only the protocols that are meant for them', async () => {
    expect(await ask(sibling, hub, INTERNAL)).toBe('secret');
    for (const protocol of [INTERNAL, ...['charter', 'kad', 'line'].map((name) => `/murmuration/${name}/1.0.0`)])
      await expect(ask(b, hub, protocol)).rejects.toThrow(/could not negotiate/);
  });

  it('keeps other owners away from validators that are no seats', async () => {
    await expect(ask(plain, b, JOINT)).rejects.toThrow('not a member');
    await expect(plain.overlay.dial(b.overlay.addresses[0]!)).rejects.toThrow();
    expect(plain.overlay.foreignSeats()).toEqual([]);
  });

  it('sends frames in order to a seat that only dials, and waits while it reads slowly', async () => {
    const frames = Array.from({ length: 14 }, () => randomBytes(FRAME_BYTES));
    let waits = 0;
    for (const frame of frames) {
      if (at(hub).channels.send(b.id, [frame])) continue;
      waits += 1;
      await new Promise<void>((resolve) => (at(hub).onDrain = resolve));
    }
    await eventually('all frames have arrived', 20_000, () => at(b).frames.length === frames.length);
    expect(Buffer.concat(at(b).frames).equals(Buffer.concat(frames))).toBe(true);
    expect(waits).toBeGreaterThan(0);
    at(b).channels.send(hub.id, [Uint8Array.of(7)]);
    await eventually('the answer has arrived', 10_000, () => at(hub).frames[0]?.[0] === 7);
  });

  it('passes votes on between seats that only dial, also those of the owner in the middle', async () => {
    const vote = (from: OwnedPeer, to: readonly OwnedPeer[]) =>
      repeat(
        () => from.overlay.publish('votes', Uint8Array.of(1)),
        () => to.every((peer) => at(peer).votes.includes(from.id)),
      );
    await Promise.all([vote(b, [hub, sibling, c]), vote(sibling, [hub, plain, b, c])]);
    expect(at(plain).votes).not.toContain(b.id);
    expect(viewOf(c, b.id)).toMatchObject({
      owner: 'b',
      isConnected: false,
      lastContact: expect.any(Number),
      problem: expect.stringContaining('both sides only dial'),
    });
  });

  it('sends other owners joint reports only, and its own validators the others only', async () => {
    await repeat(
      async () => {
        await sibling.overlay.publish('reports', encodeReport(report('internal')));
        await sibling.overlay.publishJointReport(encodeReport(report('joint')));
      },
      () => [hub, c].every((peer) => at(peer).reports.length > 0),
    );
    expect([new Set(at(hub).reports), new Set(at(c).reports)]).toEqual([new Set(['internal']), new Set(['joint'])]);
  });

  it('disconnects a blocked owner at once, and admits it again later', async () => {
    await owners.charter([hub, sibling, plain], [b.abroad, c.abroad], { blocked: ['b'] });
    expect(viewOf(hub, b.id)).toMatchObject({ isConnected: false, problem: expect.stringContaining('blocked here') });
    await eventually('b knows why', 20_000, () => /blocked by them/.test(viewOf(b, hub.id)?.problem ?? ''));
    expect(hub.overlay.peers()).toContain(c.id);
    await owners.charter([hub, sibling, plain], [b.abroad, c.abroad]);
    await connected(hub, b);
    expect(viewOf(b, hub.id)?.problem).toBeUndefined();
  });

  it('closes the joint port of a validator that is no longer a seat', async () => {
    const { owner: _, ...member } = hub.member;
    await owners.charter([{ ...hub, member }, sibling, plain], [b.abroad, c.abroad]);
    await eventually('c knows why', 20_000, () => /refuses the connection/.test(viewOf(c, hub.id)?.problem ?? ''));
    expect(hub.overlay.peers().toSorted()).toEqual([sibling.id, plain.id].toSorted());
  });
});
