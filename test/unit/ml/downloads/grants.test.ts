import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { type Grant, type Pretrained, requiredAfter } from '../../../../src/api/index.ts';
import { covers, grantFor } from '../../../../src/ml/downloads/grants.ts';
import { grantsOf, hubFetcher, type Reach } from '../../../../src/ml/downloads/index.ts';
import { modelProblems } from '../../../../src/network/joint/models.ts';
import { sourceOf } from '../../../../src/validator/pretrained/sources.ts';
import { granted, load, secretRef, serve, signal } from './granted.ts';

it.each([
  ['s3://lake', 's3://lake/a/b.csv', true],
  ['s3://lake/a/', 's3://lake/a', true],
  ['s3://lake/a', 's3://lake/a/1..9.csv', true],
  ['https://Files.test:443/a', 'https://files.test/a/b%2Fc?raw', true],
  ['s3://lake', 's3://lake-private/a', false],
  ['s3://lake/a', 's3://lake/ab', false],
  ['s3://lake/a', 's3://lake/a/../b', false],
  ['hf://acme', 'hf://datasets/acme/a', false],
  ['https://files.test', 'http://files.test/a', false],
  ['https://files.test', 'https://files.test:8443/a', false],
  ['https://files.test', 'https://files.test.other.test/a', false],
  ['https://files.test', 'https://files.test@other.test/a', false],
  ['https://files.test/a', 'https://files.test/a/%2e%2e/b', false],
  ['https://files.test/a', 'https://files.test/a/..;/b', false],
  ['https://files.test/a', 'https://files.test/a/c%2F%252e.%2F%2e%2e%2Fb', false],
])('a grant for %s covers %s: %s', (url, wanted, expected) => {
  expect(covers({ url }, wanted)).toBe(expected);
});

it('uses the longest grant that allows the access', async () => {
  const list = [{ url: 's3://lake', write: true }, { url: 's3://lake/a' }, { url: 's3://pond' }];
  const grants = grantsOf(await granted(list));
  expect(grantFor(grants, 's3://lake/a/b')).toEqual(list[1]);
  expect(grantFor(grants, 's3://lake/a/b', 'write')).toEqual(list[0]);
  expect(grantFor(grants, 's3://pond/a', 'write')).toBeUndefined();
});

it.each(['s3://lake/a', 'hf://datasets/acme/a'])('agreements, jobs and release 0.3.0 refuse %s', (url) => {
  const spec = { data: { source: { url } } };
  for (const place of ['agreement', 'job'] as const)
    expect(modelProblems(spec, place)).toEqual([expect.stringContaining('data.source.url cannot be s3://')]);
  expect(requiredAfter('0.3.0', spec)).toEqual(['data.source.url']);
});

describe('the token of a web server', () => {
  const data = { sha256: createHash('sha256').update('rows').digest('hex') };
  /** `?to=` redirects. */
  const site = () =>
    serve(({ url = '' }, response) => {
      const location = /\?to=(.*)/.exec(url)?.[1];
      response.writeHead(location ? 302 : 200, location ? { location } : {}).end('rows');
    });

  it('goes only to those hops that the grant covers', async () => {
    const [ours, other] = [await site(), await site()];
    const options = await granted([{ url: `${ours.url}/a`, secretRef }], { token: 'word\n' });
    await load(`${ours.url}/a/1?to=/b/2?to=/a/3?to=${other.url}/a/4`, options, data);
    const sent = [...ours.requests, ...other.requests].map(({ headers }) => headers.authorization);
    expect(sent).toEqual(['Bearer word', undefined, 'Bearer word', undefined]);
  });

  it('is not used for agreements and jobs', async () => {
    const { url, requests } = await site();
    const options = await granted([{ url, secretRef }], { token: 'word' });
    options.env.MURMURATION_ALLOWED_ADDRESSES = '127.0.0.1';
    for (const reach of ['public', [new URL(url).host]] as const) await load(`${url}/a`, { ...options, reach }, data);
    expect(requests.map(({ headers }) => headers.authorization)).toEqual([undefined, undefined]);
  });

  it.each([
    [{}, 'The Secret granted is missing, or has no key token'],
    [{ token: 'Bearer word' }, 'Store only the value'],
    [{ token: 'wrong' }, 'give it a valid token'],
  ])('is reported if the Secret is %j', async (secret, words) => {
    const { url } = await serve((_, response) => response.writeHead(401).end());
    await expect(load(`${url}/a`, await granted([{ url, secretRef }], secret), data)).rejects.toThrow(words);
  });
});

describe('the granted token of a pretrained model', () => {
  const hub = () => serve((_, response) => response.writeHead(401).end());
  const tokenSecretRef = { ...secretRef, key: 'token' };
  async function pin(pretrained: Pretrained, endpoint: string, reach?: Reach): Promise<void> {
    const grant: Grant = { url: 'hf://acme', endpoint, secretRef };
    const options = await granted([grant], { token: 'word' });
    await using hubs = hubFetcher();
    const source = sourceOf(pretrained, options.mounts, hubs.fetch, grantsOf(options, reach));
    await source.pin({ signal });
  }

  it('goes to the endpoint of the grant, and not to that of the Model', async () => {
    const [ours, other] = [await hub(), await hub()];
    await expect(pin({ hub: 'acme/a', endpoint: `${ours.url}/` }, ours.url)).rejects.toThrow('grant for hf://acme');
    await expect(pin({ hub: 'acme/a', endpoint: other.url }, ours.url)).rejects.toThrow('is private');
    const sent = [...ours.requests, ...other.requests].map(({ headers }) => headers.authorization);
    expect(sent).toEqual(['Bearer word', undefined]);
  });

  it.each([
    ['another endpoint', 'acme/a', '/other', 'anywhere'],
    ['another repository', 'other/a', '', 'anywhere'],
    ['the spec of another owner', 'acme/a', '', 'public'],
  ] as const)('cannot be taken by tokenSecretRef for %s', async (_, name, path, reach) => {
    const { url, requests } = await hub();
    await expect(pin({ hub: name, endpoint: url + path, tokenSecretRef }, url, reach)).rejects.toThrow('but not for');
    expect(requests).toEqual([]);
  });
});
