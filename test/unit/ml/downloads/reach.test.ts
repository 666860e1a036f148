import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ALLOWED_ADDRESSES, AllowedAddresses } from '../../../../src/ml/downloads/allowed-addresses.ts';
import { type Dialer, type Environment, type Reach, systemDialer } from '../../../../src/ml/downloads/dispatcher.ts';
import { fileFetcher } from '../../../../src/ml/downloads/file-fetcher.ts';
import { hubFetcher } from '../../../../src/ml/downloads/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { jobLimitsOf } from '../../../../src/validator/jobs/job-limits.ts';
import { reachOf } from '../../../../src/validator/model-limits.ts';

const PUBLIC = '203.0.114.1';
const PRIVATE = '10.2.0.1';
const REFUSED = `is neither public nor in ${ALLOWED_ADDRESSES}`;
const { signal } = new AbortController();

let asked: string[];
let dialed: string[];
beforeEach(() => {
  [asked, dialed] = [[], []];
});

/** Plays every host and the proxy, and passes nothing on. `?to=` redirects. */
const server = createServer(({ url = '', headers }, response) => {
  asked.push(String(headers.host));
  const [, location] = url.split('?to=');
  if (location === undefined) response.end('rows');
  else response.writeHead(302, { location, connection: 'close' }).end();
}).on('connect', ({ url }, socket) => {
  asked.push(`CONNECT ${url}`);
  socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
});
await once(server.listen(0, '127.0.0.1'), 'listening');
afterAll(() => server.close().closeAllConnections());
const { port } = server.address() as AddressInfo;

/** Whatever the address, the socket goes to the server above. */
const dialer: Dialer = {
  async resolve(name) {
    const addresses = {
      'public.test': [PUBLIC],
      'private.test': [PRIVATE],
      'both.test': [PUBLIC, 'fd00::1'],
      'changing.test': [dialed.length === 0 ? PUBLIC : PRIVATE],
    }[name];
    return addresses ?? Promise.reject(new Error('ENOTFOUND'));
  },
  connector: (addresses) => (_options, done) => {
    dialed.push(...addresses);
    const socket = connect(port, '127.0.0.1', () => done(null, socket));
  },
};

async function file(url: string, reach: Reach, env: Environment = {}, through = dialer): Promise<string> {
  const fetcher = fileFetcher(env, reach, through);
  onTestFinished(() => fetcher.close());
  return text((await fetcher.fetch(url, { signal })).body!);
}

async function hub(url: string, reach: Reach, env: Environment = {}): Promise<string> {
  await using fetcher = hubFetcher(env, dialer);
  return await text((await fetcher.fetch(new URL(url), { headers: {}, signal }, reach)).body);
}

describe.each([
  ['a file', file],
  ['a hub', hub],
])('a download from %s', (_, download) => {
  const loopback = ['127.0.0.1', '2130706433', '0x7f.1', '[::ffff:127.0.0.1]'];
  it.each(['private.test', 'both.test', ...loopback])('for another owner does not reach %s', async (host) => {
    const url = `http://${host}:${port}/`;
    await expect(download(url, 'public')).rejects.toThrow(REFUSED);
    await expect(download(`http://public.test/?to=${url}`, 'public')).rejects.toThrow(REFUSED);
    expect(dialed).toEqual([PUBLIC]);
  });

  it('checks a name again for each connection', async () => {
    await expect(download('http://changing.test/?to=/again', 'public')).rejects.toThrow(REFUSED);
    expect(dialed).toEqual([PUBLIC]);
  });

  it('fails at a redirect to another protocol', async () => {
    await expect(download('http://public.test/?to=data:,rows', 'public')).rejects.toThrow(/URL/);
  });

  it('for a buyer does not reach a private address under an accepted name', async () => {
    await expect(download('http://private.test/', ['*.test'])).rejects.toThrow(REFUSED);
    expect(await download('http://public.test/', ['*.test'])).toBe('rows');
  });

  it('for an own Model reaches a private address', async () => {
    expect(await download('http://private.test/', 'anywhere')).toBe('rows');
  });

  it.each(['fd01::/64, 10.2.0.0/16', PRIVATE, 'private.test'])(
    'reaches what %s allows, and no more',
    async (setting) => {
      const env = { [ALLOWED_ADDRESSES]: setting };
      expect(await download('http://private.test/', 'public', env)).toBe('rows');
      await expect(download('http://private.test/?to=http://both.test/', 'public', env)).rejects.toThrow(REFUSED);
    },
  );

  it.each(['10.0.0.0/33', '10.0.0.0/', '10.2', 'http://a.test'])('names the wrong setting %s', async (entry) => {
    const env = { [ALLOWED_ADDRESSES]: `a.test,${entry}` };
    await expect(download('http://public.test/', 'public', env)).rejects.toThrow(`entry 2 of ${ALLOWED_ADDRESSES}`);
  });

  const proxy = { HTTP_PROXY: `127.0.0.1:${port}` };
  it.each([
    ['https://private.test/', REFUSED],
    [`http://127.0.0.1:${port}/`, REFUSED],
    ['https://unknown.test/', 'DNS does not find'],
    ['http://changing.test/', 'needs https'],
  ])('does not ask a proxy for %s', async (url, why) => {
    const env = { ...proxy, [ALLOWED_ADDRESSES]: 'listed.test' };
    await expect(download(`http://listed.test/?to=${url}`, 'public', env)).rejects.toThrow(why);
    expect(asked).toEqual(['listed.test']);
  });

  it('asks a proxy with a private address for a public host', async () => {
    await expect(download('https://public.test/', 'public', proxy)).rejects.toThrow('502');
    expect(asked).toEqual(['CONNECT public.test:443']);
  });
});

it('does not lend the connection of an own Model to another spec', async () => {
  await using fetcher = hubFetcher({}, dialer);
  const get = (reach: Reach) => fetcher.fetch(new URL('http://private.test/'), { headers: {}, signal }, reach);
  await text((await get('anywhere')).body);
  await expect(get('public')).rejects.toThrow(REFUSED);
});

it('opens a real socket to the address that was checked', async () => {
  const real = { ...systemDialer, resolve: async () => ['127.0.0.1'] };
  expect(await file(`http://pinned.localhost:${port}/`, 'public', { [ALLOWED_ADDRESSES]: '127.0.0.1' }, real)).toBe(
    'rows',
  );
});

it('tells public addresses from others, in all their forms', () => {
  const open = [PUBLIC, '172.32.0.1', '2a00::1', `::ffff:${PUBLIC}`, `64:ff9b::${PUBLIC}`];
  const closed = [
    ...['0.0.0.0', '127.9.9.9', '169.254.1.1', '172.31.0.1', '192.168.0.1', '100.64.0.1', '255.255.255.255'],
    ...['::', '::1', 'fe80::1%eth0', 'fec0::1', 'fd00::1', 'ff02::1', '::10.0.0.1', '0:0:0:0:0:FFFF:a00:1'],
    ...[
      '64:ff9b::a00:1',
      '64:ff9b::a00:0',
      '64:ff9b::1',
      '64:ff9b::',
      '64:ff9b:1::1',
      '2002:a00:1::',
      '2001::1',
      'name',
    ],
  ];
  expect([...open, ...closed].filter((address) => new AllowedAddresses('').has(address))).toEqual(open);
});

it.each([
  ['an own Model', {}, 'anywhere'],
  ['an own Model beside a job', { chain: { hosts: [], work: [{ model: 'other' }] } }, 'anywhere'],
  ['an agreed model', { joint: {} }, 'public'],
  ['a model that has just left the charter', { models: [] }, 'public'],
  ['a job', { chain: { hosts: ['a.test'], work: [{ model: 'm' }] } }, ['a.test']],
])('knows the reach of %s', (_what, charter, reach) => {
  const whole = { models: [{ uid: 'm' }], ...charter } as unknown as Charter;
  expect(reachOf(whole, 'm', jobLimitsOf(whole, 'm'))).toEqual(reach);
});
