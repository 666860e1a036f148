import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { aborted } from '../../../../../src/lib/base/index.ts';
import type { StreamedHandler, StreamedOptions } from '../../../../../src/network/overlay/index.ts';
import { patient } from '../../../../time-limits.ts';
import { Fleet, type TestPeer } from '../fleet.ts';

const limits = { maxBytes: 2 ** 21, idleTimeoutMs: patient(60_000) };
const PART = Uint8Array.of(1);

let fleet: Fleet;
let asker: TestPeer;
let server: TestPeer;
let protocols = 0;
beforeAll(async () => {
  fleet = await Fleet.create();
  [asker, server] = (await fleet.flock(2)) as [TestPeer, TestPeer];
});
afterAll(() => fleet.stop());

function ask(
  handler: StreamedHandler | undefined,
  asking: Partial<StreamedOptions> & { signal?: AbortSignal } = {},
  serving: Partial<StreamedOptions> = {},
) {
  const protocol = `/murmuration/parts-${protocols++}/1.0.0`;
  if (handler) server.overlay.handleStreamed(protocol, { ...limits, ...serving }, handler);
  const options = { ...limits, signal: new AbortController().signal, ...asking };
  return asker.overlay.requestStreamed(server.key.peerId, protocol, PART, options);
}

/** Sends one part, then `more` once `go` is called, and works until it is cancelled. */
function endless(more: readonly Uint8Array[] = []) {
  const [cancelled, allowed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const handler: StreamedHandler = async function* (_request, _from, signal) {
    cancelled.resolve(aborted(signal));
    yield PART;
    await Promise.race([allowed.promise, cancelled.promise]);
    yield* more;
    await cancelled.promise;
  };
  return { handler, cancelled: cancelled.promise, go: allowed.resolve };
}

describe('a streamed reply', () => {
  it('delivers a part before the next one exists, and a large last one whole', async () => {
    const received = Promise.withResolvers<void>();
    const parts = ask(async function* (request) {
      yield request;
      await received.promise;
      yield new Uint8Array(2 ** 20);
    });
    expect((await parts.next()).value).toEqual(PART);
    received.resolve();
    expect(await Array.fromAsync(parts, (part) => part.length)).toEqual([2 ** 20]);
  });

  it('is cancelled on the other side by the signal', async () => {
    const { handler, cancelled } = endless();
    const left = new AbortController();
    const parts = ask(handler, { signal: left.signal });
    await parts.next();
    left.abort();
    await cancelled;
    await expect(parts.next()).rejects.toThrow('cancelled');
  });

  it('outlasts the idle timeout with heartbeats, and fails without them', async () => {
    const idleTimeoutMs = patient(250);
    const { handler, go } = endless([PART]);
    const beating = ask(handler, { idleTimeoutMs }, { idleTimeoutMs });
    await beating.next();
    await expect(Array.fromAsync(ask(endless().handler, { idleTimeoutMs }))).rejects.toThrow('nothing came');
    go();
    expect((await beating.next()).value).toEqual(PART);
  });

  it('is cancelled when too much of it is unread', async () => {
    const { handler, cancelled, go } = endless(Array(3).fill(new Uint8Array(400)));
    const parts = ask(handler, { maxBytes: 1000 });
    await parts.next();
    go();
    await cancelled;
    await expect(Array.fromAsync(parts)).rejects.toThrow('1000 bytes behind');
  });

  it('tells that a peer does not know the protocol', async () => {
    await expect(ask(undefined).next()).rejects.toMatchObject({ kind: 'refused', code: 'unsupported' });
  });
});
