import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { TrafficKind } from '../../../../../src/api/index.ts';
import { generateIdentity, type Member } from '../../../../../src/network/membership/index.ts';
import { encodeReport, type Overlay, reportLimits } from '../../../../../src/network/overlay/index.ts';
import { WEBSOCKET_LIMITS } from '../../../../../src/network/overlay/joint/transport/link.ts';
import { freePort } from '../../../../free-port.ts';
import { privateCa } from '../../../../private-ca.ts';
import { patient } from '../../../../time-limits.ts';
import { eventually, memberOf, report } from '../fleet.ts';
import { connected, JOINT_ID, type OwnedPeer, Owners, viewOf } from './owners.ts';
import { forwardProxy, listening, resolveOnly, reverseProxy } from './proxies.ts';

const folder = mkdtempSync(join(tmpdir(), 'firewalls-'));
afterAll(() => rmSync(folder, { recursive: true }));
const { ca, ...keys } = privateCa(folder, ['*.sites.test']);
const LOGIN = 'clinic:p@ss wörd';
const IN_URL = 'clinic:p%40ss%20w%C3%B6rd';
const WEIGHTS = '/murmuration/round-weights/1.0.0';
const LARGE_BYTES = 3_000_000;

let secrets = 0;
function secret(files: Readonly<Record<string, string>>, at = join(folder, `secret-${secrets++}`)): string {
  mkdirSync(at, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(at, name), `${text}\n`);
  return at;
}

const echo = (overlay: Overlay): void =>
  overlay.handle(WEIGHTS, { maxRequestBytes: LARGE_BYTES, timeoutMs: patient(10_000), isJoint: true }, async (bytes) =>
    bytes.slice(0, LARGE_BYTES / 2),
  );

const at = (seat: Member, host: string, port = 443): Member => ({ ...seat, addresses: [`/dns/${host}/tcp/${port}`] });

function counted({ traffic }: OwnedPeer, owner: string, kind?: TrafficKind): { sent: number; received: number } {
  const entries = traffic.entries(JOINT_ID).filter((one) => one.owner === owner && one.kind === (kind ?? one.kind));
  return {
    sent: entries.reduce((sum, one) => sum + one.sentBytes, 0),
    received: entries.reduce((sum, one) => sum + one.receivedBytes, 0),
  };
}

async function expectProblem(us: OwnedPeer, { peerId }: Member, words: string): Promise<void> {
  await expect.poll(() => viewOf(us, peerId)?.problem, { timeout: patient(10_000), interval: 20 }).toContain(words);
  const { problem = '' } = viewOf(us, peerId)!;
  expect(problem).not.toMatch(/clinic|p%40ss|p@ss/);
  expect(problem.length).toBeLessThan(reportLimits.ownerProblem - 40);
}

describe('a seat behind a reverse proxy', () => {
  it.each(['http', 'https'])('is reached through an %s proxy, which counts the same bytes', async (scheme) => {
    resolveOnly('proxy.sites.test');
    await using owners = new Owners();
    const hub = await owners.peer('a', 'exposed', echo);
    const front = await reverseProxy({ 'a.sites.test': hub.jointPort }, keys);
    const proxy = await forwardProxy({ 'a.sites.test:443': front.port }, LOGIN, scheme === 'https' ? keys : undefined);
    const settings = secret({ HTTPS_PROXY: `${scheme}://${IN_URL}@proxy.sites.test:${proxy.port}`, 'ca.crt': ca });
    const guest = await owners.peer('b', 'dials', undefined, settings);
    await owners.charter([hub], [guest.abroad]);
    await owners.charter([guest], [at(hub.abroad, 'a.sites.test')]);
    await connected(hub, guest);

    for (const socket of proxy.sockets) socket.destroy();
    await eventually('the seat has dialed again', 5000, () => proxy.sockets.length > 1);
    await connected(hub, guest);
    const sent = randomBytes(LARGE_BYTES);
    const options = { timeoutMs: patient(10_000), maxReplyBytes: LARGE_BYTES };
    const reply = await guest.overlay.request(hub.id, WEIGHTS, sent, options);

    expect(sent.subarray(0, LARGE_BYTES / 2).equals(reply)).toBe(true);
    const weights = counted(guest, 'a', 'weights');
    expect([weights.sent / LARGE_BYTES, weights.received / LARGE_BYTES]).toEqual([
      expect.closeTo(1, 4),
      expect.closeTo(0.5, 4),
    ]);
    expect(counted(hub, 'b', 'weights')).toEqual({ sent: weights.received, received: weights.sent });
    const sum = (field: 'bytesRead' | 'bytesWritten') => proxy.sockets.reduce((all, one) => all + one[field], 0);
    // What was under way when the connection was cut has been counted on one side only.
    const atProxy = () => [
      counted(guest, 'a').sent - sum('bytesRead'),
      counted(guest, 'a').received - sum('bytesWritten'),
    ];
    await expect.poll(() => Math.max(...atProxy().map(Math.abs))).toBeLessThan(2000);
    expect(counted(hub, 'b').received).toBeGreaterThan(LARGE_BYTES);
  });

  it('is reached on another port than 443, with only a CA', async () => {
    resolveOnly('a.sites.test');
    await using owners = new Owners();
    const hub = await owners.peer('a', 'exposed');
    const front = await reverseProxy({ 'a.sites.test': hub.jointPort }, keys);
    const guest = await owners.peer('b', 'dials', undefined, secret({ 'ca.crt': ca }));
    await owners.charter([hub], [guest.abroad]);
    await owners.charter([guest], [at(hub.abroad, 'a.sites.test', front.port)]);
    await connected(hub, guest);
  });
});

it('reaches seats without TLS on port 443 and in NO_PROXY, but none that the proxy forbids', async () => {
  resolveOnly('b.sites.test', 'c.sites.test');
  await using owners = new Owners();
  const [a, b, c] = [
    await owners.peer('a', 'exposed'),
    await owners.peer('b', 'exposed'),
    await owners.peer('c', 'exposed'),
  ];
  const proxy = await forwardProxy({ 'a.sites.test:443': a.jointPort }, LOGIN);
  const settings = secret({ HTTPS_PROXY: `${IN_URL}@127.0.0.1:${proxy.port}`, NO_PROXY: 'c.sites.test' });
  const us = await owners.peer('d', 'dials', undefined, settings);
  for (const one of [a, b, c]) await owners.charter([one], [us.abroad]);
  await owners.charter(
    [us],
    [
      at(a.abroad, 'a.sites.test'),
      at(b.abroad, 'b.sites.test', b.jointPort),
      at(c.abroad, 'c.sites.test', c.jointPort),
    ],
  );
  await Promise.all([a, c].map((one) => connected(one, us)));
  await expectProblem(us, b.abroad, 'forbids b.sites.test');
  expect(b.overlay.peers()).toEqual([]);
});

it.each([
  ['cannot be reached', async () => `127.0.0.1:${await freePort()}`],
  ['is not the address of an HTTP proxy', async () => 'socks5://127.0.0.1:1'],
])('does not dial directly if the proxy %s', async (words, address) => {
  resolveOnly('a.sites.test');
  await using owners = new Owners();
  const them = await owners.peer('a', 'exposed');
  const us = await owners.peer('b', 'dials', undefined, secret({ HTTPS_PROXY: await address() }));
  await owners.charter([them], [us.abroad]);
  await owners.charter([us], [at(them.abroad, 'a.sites.test', them.jointPort)]);
  await expectProblem(us, them.abroad, words);
  expect(them.overlay.peers()).toEqual([]);
});

it('counts gossip by its topic, also what a seat passes on', async () => {
  await using owners = new Owners();
  const [hub, b, c] = [
    await owners.peer('a', 'exposed'),
    await owners.peer('b', 'dials'),
    await owners.peer('c', 'dials'),
  ];
  await owners.join([hub, b, c]);
  const timer = setInterval(() => void b.overlay.publishJointReport(encodeReport(report('b'))), 100);
  onTestFinished(() => clearInterval(timer));
  await eventually('c has a report', 20_000, () => counted(c, 'a', 'reports').received > 0);
  expect(counted(hub, 'c', 'reports').sent).toBeGreaterThan(0);
  await b.overlay.publish('votes', new Uint8Array(1234));
  await expect.poll(() => counted(hub, 'b', 'votes')).toEqual({ sent: 0, received: 1234 });
  expect(counted(b, 'a', 'votes')).toEqual({ sent: 1234, received: 0 });
});

describe('the problem of a seat', () => {
  const seat = async (owner: string, host: string): Promise<Member> =>
    at({ ...memberOf(`${owner}.0`, (await generateIdentity()).peerId, []), owner }, host);

  it('names the hop beyond the proxy', async () => {
    resolveOnly();
    await using owners = new Owners();
    const them = await owners.peer('a', 'exposed');
    const behind = { gone: 502, locked: 403, plain: 426, other: them.jointPort, a: them.jointPort };
    const front = await reverseProxy(
      Object.fromEntries(Object.entries(behind).map(([name, route]) => [`${name}.sites.test`, route])),
      keys,
    );
    const cutting = await listening(createServer((socket) => socket.destroy()));
    const cases = [
      ['forbidden.sites.test', 403, 'forbids forbidden.sites.test:443 (403)'],
      ['down.sites.test', 503, 'cannot reach down.sites.test:443 (503)'],
      ['cut.sites.test', cutting.port, 'no seat answers there, with or without TLS'],
      ['other.name.test', front.port, 'is for another name'],
      ['unknown.sites.test', front.port, 'but no seat behind it (404)'],
      ['gone.sites.test', front.port, 'but no seat behind it (502)'],
      ['locked.sites.test', front.port, 'but refuses us (403)'],
      ['plain.sites.test', front.port, 'but opens no WebSocket (426)'],
      ['other.sites.test', front.port, 'another peer answers at other.sites.test:443'],
    ] as const;
    const routes = Object.fromEntries(cases.map(([host, route]) => [`${host}:443`, route]));
    const proxy = await forwardProxy({ ...routes, 'a.sites.test:443': front.port }, LOGIN);
    const settings = secret({ HTTPS_PROXY: `http://${IN_URL}@127.0.0.1:${proxy.port}`, 'ca.crt': ca });
    const us = await owners.peer('us', 'dials', undefined, settings);
    const seats = await Promise.all(cases.map(([host], index) => seat(`o${index}`, host)));
    await owners.charter([them], []);
    await owners.charter(
      [{ ...us, member: { ...us.member, addresses: [] } }],
      [...seats, at(them.abroad, 'a.sites.test')],
    );

    for (const [index, [, , words]] of cases.entries()) await expectProblem(us, seats[index]!, words);
    await expectProblem(us, them.abroad, 'the seat at a.sites.test:443 does not admit this one');
  });

  it('names each fault of the Secret, and ends when its advice is followed, without a restart', async () => {
    resolveOnly();
    await using owners = new Owners();
    const them = await owners.peer('a', 'exposed');
    const front = await reverseProxy({ 'a.sites.test': them.jointPort }, keys);
    const { port } = await forwardProxy({ 'a.sites.test:443': front.port }, LOGIN);
    const secure = await forwardProxy({}, LOGIN, keys);
    const settings = secret({ https_proxy: 'misspelt' });
    const us = await owners.peer('b', 'dials', undefined, settings);
    await owners.charter([them], [us.abroad]);
    const steps: readonly [Record<string, string>, string?][] = [
      [{}, 'has neither HTTPS_PROXY nor ca.crt'],
      [{ HTTPS_PROXY: `socks5://${IN_URL}@127.0.0.1:${port}` }, 'is not the address of an HTTP proxy'],
      [{ HTTPS_PROXY: `http://${IN_URL}@proxy.sites.test` }, 'our proxy proxy.sites.test:80 does not resolve'],
      [{ HTTPS_PROXY: `http://${IN_URL}@127.0.0.1:${await freePort()}` }, 'cannot be reached'],
      [{ HTTPS_PROXY: `https://${IN_URL}@127.0.0.1:${secure.port}` }, 'the TLS certificate of our proxy'],
      [{ HTTPS_PROXY: `http://127.0.0.1:${port}` }, 'wants a password (407)'],
      [{ HTTPS_PROXY: `http://clinic:other@127.0.0.1:${port}` }, 'refuses the password (407)'],
      [{ HTTPS_PROXY: `http://${IN_URL}@127.0.0.1:${port}` }, 'certificate of a.sites.test:443 is not trusted'],
      [{ 'ca.crt': 'no certificate' }, 'ca.crt in the Secret of spec.proxy is not a certificate'],
      [{ 'ca.crt': ca }],
    ];
    for (const [index, [files, words]] of steps.entries()) {
      secret(files, settings);
      // A change of the seats ends the backoff. With an address of its own, a seat may wait for the other to dial.
      await owners.charter(
        [{ ...us, member: { ...us.member, addresses: [] } }],
        [{ ...at(them.abroad, 'a.sites.test'), name: `a.${index}` }],
      );
      if (words !== undefined) await expectProblem(us, them.abroad, words);
    }
    await connected(us, them);
  });
});

describe('the port of a seat', () => {
  async function withPort(use: (port: number) => Promise<void>): Promise<void> {
    await using owners = new Owners();
    const [hub, guest] = [await owners.peer('a', 'exposed'), await owners.peer('b', 'dials')];
    await owners.join([hub, guest]);
    await connected(hub, guest);
    await use(hub.jointPort);
    expect(hub.overlay.peers()).toEqual([guest.id]);
  }

  it('closes a WebSocket long before the deadline of a handshake, if it sends too much', () =>
    withPort(async (port) => {
      const tooMuch: readonly ((socket: WebSocket) => unknown)[] = [
        (socket) => socket.send(Buffer.alloc(WEBSOCKET_LIMITS.maxPayload + 1), { fin: false }),
        (socket) => socket.send(Buffer.alloc(20_000)),
        (socket) => Array.from({ length: 2000 }, () => socket.pong(Buffer.alloc(125))),
      ];
      for (const send of tooMuch) {
        const socket = new WebSocket(`ws://127.0.0.1:${port}`).on('error', () => undefined);
        await once(socket, 'open');
        send(socket);
        await expect.poll(() => socket.readyState, { timeout: 4000, interval: 20 }).toBe(WebSocket.CLOSED);
      }
    }));

  it('answers health checks, and no other plain request', () =>
    withPort(async (port) => {
      const statusOf = async (path: string, header = ''): Promise<string | undefined> => {
        const socket = connect(port, '127.0.0.1').on('error', () => undefined);
        socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\nX: ${header}\r\n\r\n`);
        const [answer] = await once(socket, 'data');
        socket.destroy();
        return String(answer).split(' ')[1];
      };
      const statuses = [await statusOf('/healthz'), await statusOf('/'), await statusOf('/', 'x'.repeat(9000))];
      expect(statuses).toEqual(['200', '426', '431']);
    }));
});
