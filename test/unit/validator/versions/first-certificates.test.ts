import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { cidOf } from '../../../../src/network/membership/index.ts';
import type { Certificate } from '../../../../src/network/trust/index.ts';
import { CertificateWaits, fetchFirstCertificates } from '../../../../src/validator/versions/first-certificates.ts';

test('the wait for the certificate of each version ends after a minute', () => {
  let now = 5000;
  const waits = new CertificateWaits(() => now);
  expect(waits.isWaiting('a')).toBe(true);
  now += 60_000;
  expect([waits.isWaiting('a'), waits.isWaiting('b')]).toEqual([false, true]);
});

test('passes over a certificate whose version nobody sends, and goes on with the next model', async () => {
  const version = String(await cidOf(new Uint8Array()));
  const ask = async (model: string) => ({ model, version }) as Certificate;
  const stored = { manifest: vi.fn().mockRejectedValueOnce(new Error('stalled')) };
  const accept = vi.fn();
  await fetchFirstCertificates(
    ['gone', 'held'],
    { ask, stored, accept, log: pino({ level: 'silent' }) },
    new AbortController().signal,
  );
  expect(accept.mock.calls).toEqual([[{ model: 'held', version }]]);
});
