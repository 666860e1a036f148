import { describe, expect, it } from 'vitest';
import { pathsOf } from '../../../../src/embedded/kubelet/pod/container-paths.ts';

const { inText } = pathsOf(['/keys/stake', '/run/murmuration/', '/data/claim/rows', '/tmp']);

describe('the paths of a container', () => {
  it.each([
    ['/keys/stake/stake.key', 'keys/stake/stake.key'],
    ['--socket=/run/murmuration/signer.sock', '--socket=run/murmuration/signer.sock'],
    ['/run/murmuration', 'run/murmuration'],
    ['/data', 'data'],
    ['/data/claim/', 'data/claim'],
    ['/tmp/a:/tmp/b', 'tmp/a:tmp/b'],
    ['cat /tmp/a /data/claim/rows/x.csv', 'cat tmp/a data/claim/rows/x.csv'],
  ])('make %s relative where it is mounted or above a mount', (text, expected) => {
    expect(inText(text)).toBe(expected);
  });

  it.each([
    '/ip4/0.0.0.0/tcp/4001',
    '/keys/stakes',
    '/data/other',
    '/datum',
    '/etc/hosts',
    '/',
    'default/default',
    'x/tmp/a',
    'https://example.com/tmp/a',
    '0.0.0.0:8080',
  ])('leave %s unchanged', (text) => {
    expect(inText(text)).toBe(text);
  });

  it('are absolute for a container with another working directory', () => {
    expect(pathsOf(['/keys'], '/pod/code').inText('--key=/keys/a')).toBe('--key=/pod/code/keys/a');
  });

  it('leave everything unchanged if nothing is mounted', () => {
    expect(pathsOf([]).inText('/tmp /data')).toBe('/tmp /data');
  });
});
