import { expect, it, onTestFinished, vi } from 'vitest';
import { MAX_REQUESTS_PER_SECOND } from '../../../../src/overlay/joint/stream-messaging.ts';
import { patient } from '../../../time-limits.ts';
import { connected, Owners } from './owners.ts';

it('refuses the requests of another owner above their rate, until the next second', async () => {
  const protocol = '/murmuration/echo/1.0.0';
  const timeoutMs = patient(10_000);
  await using owners = new Owners();
  const hub = await owners.peer('a', 'exposed');
  const other = await owners.peer('b', 'dials');
  hub.overlay.handle(protocol, { maxRequestBytes: 0, timeoutMs, isJoint: true }, async (bytes) => bytes);
  await owners.join([hub, other]);
  await connected(hub, other);
  const ask = () => other.overlay.request(hub.id, protocol, new Uint8Array(), { timeoutMs, maxReplyBytes: 0 });

  const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => now.mockRestore());
  for (let i = 0; i < MAX_REQUESTS_PER_SECOND; i += 1) await ask();
  await expect(ask()).rejects.toMatchObject({ code: 'busy' });
  now.mockReturnValue(performance.now() + 1000);
  await ask();
});
