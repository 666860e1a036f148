import { expect, it } from 'vitest';
import { chooseProxy } from '../../../../src/client/cluster/choose-proxy.ts';

const proxyFor = (host: string, env: Record<string, string>): string | undefined =>
  chooseProxy(new URL(`https://${host}`), { origin: 'cluster', fields: {} }, { HTTPS_PROXY: 'proxy.test:3128', ...env })
    ?.host;

it.each([
  ['api.corp.test', 'corp.test', true],
  ['corp.test', 'CORP.test', true],
  ['api.corp.test', '.corp.test', true],
  ['api.corp.test', '*.corp.test', true],
  ['corp.test', '.corp.test', false],
  ['notcorp.test', 'corp.test', false],
  ['corp.test', 'corp.test:443', true],
  ['corp.test:6443', 'corp.test:443', false],
  ['corp.test', 'other.test, *', true],
  ['corp.test', ',,.', false],
  ['192.0.2.7', '192.0.2.0/24', true],
  ['192.0.2.7', '192.0.2.0/30,192.0.2.0/99,2.7', false],
  ['[2001:db8::1]', '2001:db8::/32', true],
  ['[2001:db8::1]', '2001:db8:0::1', true],
  ['[2001:db8::1]:6443', '[2001:db8::1]:6443', true],
  ['localhost', '', true],
  ['127.8.0.1', '', true],
  ['[::1]', '', true],
])('%s with NO_PROXY=%s is reached directly: %s', (host, NO_PROXY, direct) => {
  expect(proxyFor(host, { NO_PROXY })).toBe(direct ? undefined : 'proxy.test:3128');
});

it.each([
  ['192.0.2.1', true],
  ['kubernetes.default.svc', true],
  ['kubernetes.default.svc.cluster.local', true],
  ['kubernetes.corp.test', false],
])('from a pod, %s is reached directly: %s', (host, direct) => {
  expect(proxyFor(host, { KUBERNETES_SERVICE_HOST: '192.0.2.1' })).toBe(direct ? undefined : 'proxy.test:3128');
});

it('prefers the variable in capitals, unless it is empty', () => {
  expect(proxyFor('corp.test', { https_proxy: 'small.test' })).toBe('proxy.test:3128');
  expect(proxyFor('corp.test', { HTTPS_PROXY: '', https_proxy: 'small.test' })).toBe('small.test');
});

it('refuses a variable that is no proxy by its name, without its value', () => {
  expect(() => proxyFor('corp.test', { HTTPS_PROXY: 'ftp://me:secret@proxy.test' })).toThrow(
    /^HTTPS_PROXY cannot be used: it must be an http, https or socks5 URL, such as http:\/\/host:port\.$/,
  );
});
