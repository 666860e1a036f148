import { afterEach, beforeEach, expect, it } from 'vitest';
import { DirectRequests } from '../../../../../src/network/overlay/direct-channels/requests.ts';
import type { Channels, Interaction, RequestHandler } from '../../../../../src/network/overlay/index.ts';
import { Refusal } from '../../../../../src/network/overlay/index.ts';
import { Responder } from '../../../../../src/network/overlay/requests/answer.ts';
import { sendRequest } from '../../../../../src/network/overlay/requests/ask.ts';
import { eventually, Fleet, log, type TestPeer } from '../fleet.ts';

const protocol = '/murmuration/echo/1.0.0';
const kib = 1024;
const options = { maxRequestBytes: 256 * kib, timeoutMs: 5_000, maxConcurrentPerPeer: 32 };

interface End extends TestPeer {
  readonly questions: DirectRequests;
  readonly channels: Channels;
  readonly seen: Interaction[];
}

let fleet: Fleet;
let handler: RequestHandler;
let asker: End;
let server: End;
beforeEach(async () => {
  handler = async (bytes) => bytes;
  fleet = await Fleet.create();
  const made: Pick<End, 'questions' | 'channels' | 'seen'>[] = [];
  const peers = await fleet.flock(2, (overlay, index) => {
    const seen: Interaction[] = [];
    overlay.onInteraction((_, event) => seen.push(event));
    let channels: Channels | undefined;
    const questions = new DirectRequests({
      options,
      channels: (more, events) => (channels = overlay.channels(protocol, more, events)),
      answers: new Responder({ protocol, options, isMember: () => true, onInteraction: () => undefined, log }),
      handler: (...asked) => handler(...asked),
      now: () => performance.now(),
    });
    made[index] = { questions, channels: channels as unknown as Channels, seen };
  });
  [asker, server] = peers.map((peer, index) => Object.assign(made[index]!, peer)) as [End, End];
  expect(asker.questions.transport(server.key.peerId, new Uint8Array())).toBeUndefined();
  await eventually('there is a direct channel', 5_000, () => asker.channels.isOpen(server.key.peerId));
});
afterEach(async () => {
  await fleet.stop();
});

function question(bytes: Uint8Array, timeoutMs = 3_000): Promise<Uint8Array> {
  const peer = server.key.peerId;
  const way = asker.questions.transport(peer, bytes)!;
  const limits = { timeoutMs, maxReplyBytes: 256 * kib };
  return sendRequest({ peer, protocol, bytes, options: limits, transport: way, onInteraction: () => undefined });
}

it('sends requests and replies of all sizes, in parallel and out of order', async () => {
  handler = async (bytes) => {
    await new Promise((resolve) => setTimeout(resolve, 50 * Math.random()));
    return bytes;
  };
  const bodies = [0, 1, 5, 4 * kib, 256 * kib].flatMap((size) =>
    Array.from({ length: 6 }, (_, i) => new Uint8Array(size).fill(i)),
  );
  const replies = await Promise.all(bodies.map((body) => question(body)));
  for (const [i, reply] of replies.entries()) expect(Buffer.compare(reply, bodies[i]!)).toBe(0);
});

it('returns the reason of a refusal, but no details of an error', async () => {
  handler = async () => {
    throw new Refusal('not-here', 'it is at flock-2');
  };
  await expect(question(new Uint8Array(1))).rejects.toMatchObject({ kind: 'refused', code: 'not-here' });
  handler = async () => {
    throw new Error('secret');
  };
  await expect(question(new Uint8Array(1))).rejects.toThrow(/remote: the handler failed$/);
});

it('times out, and ignores the late reply', async () => {
  const late = Promise.withResolvers<Uint8Array>();
  handler = () => late.promise;
  await expect(question(Uint8Array.of(1), 200)).rejects.toMatchObject({ kind: 'timeout' });
  handler = async (bytes) => {
    late.resolve(Uint8Array.of(99));
    return bytes;
  };
  await expect(question(Uint8Array.of(2))).resolves.toEqual(Uint8Array.of(2));
});

it('fails on both sides when the direct channel is closed', async () => {
  const stopped = Promise.withResolvers<unknown>();
  const begun = Promise.withResolvers<void>();
  handler = (_bytes, _from, signal) => {
    signal.addEventListener('abort', () => stopped.resolve(signal.reason));
    begun.resolve();
    return new Promise(() => undefined);
  };
  const asked = question(new Uint8Array(1));
  await begun.promise;
  asker.channels.close(server.key.peerId, new Error('enough'));
  await expect(asked).rejects.toMatchObject({ kind: 'unreachable' });
  await expect(stopped.promise).resolves.toMatchObject({ message: 'the direct channel was closed' });
});

it('does not send requests that are too large; libp2p does, and returns the refusal', () => {
  expect(asker.questions.transport(server.key.peerId, new Uint8Array(256 * kib + 1))).toBeUndefined();
});

it('closes the direct channel when a frame is neither a request nor a reply', async () => {
  asker.channels.send(server.key.peerId, [Uint8Array.of(7, 0, 0, 0, 0)]);
  await eventually('it is cut off', 5_000, () => !asker.channels.isOpen(server.key.peerId));
  expect(server.seen).toContain('malformed');
});
