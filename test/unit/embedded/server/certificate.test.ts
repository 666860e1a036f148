import { X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { administrator, anyOf, newCertificate, newToken } from '../../../../src/embedded/server/index.ts';

const now = Date.parse('2026-01-01T00:00:00Z');

test('the certificate is self-signed and valid for this machine for years', () => {
  const { certificate, key } = newCertificate(now);
  const read = new X509Certificate(certificate);
  expect(read.verify(read.publicKey)).toBe(true);
  for (const address of ['127.0.0.1', '::1']) expect(read.checkIP(address)).toBe(address);
  expect(read.checkIP('10.0.0.1')).toBeUndefined();
  expect(read.checkHost('localhost')).toBe('localhost');
  expect([read.validFromDate, read.validToDate].map((date) => date.getUTCFullYear())).toEqual([2025, 2035]);
  expect(read.ca).toBe(false);
  expect(key).toMatch(/^-----BEGIN PRIVATE KEY-----/);
  expect(new X509Certificate(newCertificate(now).certificate).serialNumber).not.toBe(read.serialNumber);
});

test('a token authenticates one user, and unknown tokens authenticate none', () => {
  const [one, two] = [newToken(), newToken()];
  const credentials = anyOf(administrator(one), (token) => (token === two ? { name: 'two', groups: [] } : undefined));
  expect([one, two, `${one}x`, ''].map((token) => credentials(token)?.name)).toEqual([
    'kubernetes-admin',
    'two',
    undefined,
    undefined,
  ]);
});
