import { expect, it, onTestFinished, vi } from 'vitest';
import type { Overlay } from '../../../../../src/network/overlay/index.ts';
import { MAX_REQUESTS_PER_SECOND } from '../../../../../src/network/overlay/joint/stream-messaging.ts';
import { patient } from '../../../../time-limits.ts';
import { connected, Owners } from './owners.ts';

it.each(['streams', 'a channel'])(
  'refuses the requests of another owner over %s above their rate, until the next second',
  async (over) => {
    const protocol = '/murmuration/echo/1.0.0';
    const timeoutMs = patient(10_000);
    await using owners = new Owners();
    const echo = (isFrequent: boolean) => (overlay: Overlay) =>
      overlay.handle(protocol, { maxRequestBytes: 1024, timeoutMs, isJoint: true, isFrequent }, async (bytes) => bytes);
    // Without a channel, the hub is like a seat of release 0.3.0.
    const hub = await owners.peer('a', 'exposed', echo(over === 'a channel'));
    const other = await owners.peer('b', 'dials', echo(true));
    await owners.join([hub, other]);
    await connected(hub, other);
    const ask = () => other.overlay.request(hub.id, protocol, new Uint8Array(), { timeoutMs, maxReplyBytes: 0 });

    const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    onTestFinished(() => now.mockRestore());
    for (let i = 0; i < MAX_REQUESTS_PER_SECOND; i += 1) await ask();
    await expect(ask()).rejects.toMatchObject({ code: 'busy' });
    now.mockReturnValue(performance.now() + 1000);
    await ask();
  },
);
