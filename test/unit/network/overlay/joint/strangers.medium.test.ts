import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { MultiaddrConnection } from '@libp2p/interface';
import { multiaddr } from '@multiformats/multiaddr';
import { pino } from 'pino';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  HANDSHAKES_PER_SECOND,
  HandshakeGate,
  MAX_HANDSHAKE_BYTES,
  MAX_PENDING_HANDSHAKES,
  MAX_PENDING_PER_SOURCE,
  sourceOf,
} from '../../../../../src/network/overlay/joint/handshake-gate.ts';
import { eventually } from '../fleet.ts';
import { connected, Owners } from './owners.ts';

it('keeps its seats and admits another one while hundreds of strangers connect from the same address', async () => {
  await using owners = new Owners();
  const [hub, old, late] = [
    await owners.peer('a', 'exposed'),
    await owners.peer('b', 'dials'),
    await owners.peer('c', 'dials'),
  ];
  await owners.charter([hub], [old.abroad, late.abroad]);
  await owners.charter([old], [hub.abroad]);
  await connected(hub, old);
  let wasDropped = false;
  hub.overlay.onPeers((peers) => (wasDropped ||= !peers.includes(old.id)));
  let received = 0;
  const stranger = (): Socket => {
    const socket = connect(hub.jointPort, '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    return socket.on('data', (data) => (received += data.length));
  };

  // A list of protocols without an end, which libp2p alone would answer for seconds.
  const talker = stranger();
  talker.write(`\x13/multistream/1.0.0\n${'\x03/x\n'.repeat(MAX_HANDSHAKE_BYTES)}`);
  await once(talker, 'close').catch(() => undefined);
  const idle = Array.from({ length: 200 }, stranger);
  const open = () => idle.filter(({ destroyed }) => !destroyed).length;
  await eventually('most strangers are closed', 5000, () => open() <= MAX_PENDING_PER_SOURCE);
  await owners.charter([late], [hub.abroad]);
  await connected(hub, late);
  expect({ wasDropped, received }).toEqual({ wasDropped: false, received: 0 });
});

describe('the gate', () => {
  function setUp() {
    const lines: string[] = [];
    const clock = { now: 0 };
    const log = pino({}, { write: (line) => void lines.push(line) });
    const gater = new HandshakeGate(log, () => clock.now).around({});
    const open = new Set<MultiaddrConnection>();
    const knock = (host: string): MultiaddrConnection => {
      const connection = Object.assign(new EventTarget(), {
        remoteAddr: multiaddr(`/ip4/${host}/tcp/1`),
        onData: () => undefined,
        abort: () => open.delete(connection),
      }) as unknown as MultiaddrConnection;
      open.add(connection);
      if (gater.denyInboundConnection?.(connection)) open.delete(connection);
      return connection;
    };
    const identify = (connection: MultiaddrConnection) =>
      gater.denyInboundEncryptedConnection?.(undefined as never, connection);
    return { lines, clock, open, knock, identify };
  }

  it('lets one source replace only its own pending connections', () => {
    const { clock, open, knock } = setUp();
    const seat = knock('192.0.2.1');
    for (; clock.now < 50_000; clock.now += 50) knock('192.0.2.2');
    expect([open.has(seat), open.size]).toEqual([true, 1 + MAX_PENDING_PER_SOURCE]);
  });

  it('bounds the connections of many sources, and logs them once a minute', () => {
    const { lines, clock, open, knock } = setUp();
    for (let i = 0; i < 500; i += 1, clock.now += 100) knock(`192.0.2.${i % 250}`);
    expect([open.size, lines.length]).toEqual([MAX_PENDING_HANDSHAKES, 1]);
  });

  it('admits the source of a seat while others use up the rate of handshakes', async () => {
    const { open, knock, identify } = setUp();
    await identify(knock('198.51.100.1'));
    for (let i = 0; i < 200; i += 1) knock(`192.0.2.${i}`);
    expect(open.size).toBe(HANDSHAKES_PER_SECOND.total);
    expect(open.has(knock('198.51.100.1'))).toBe(true);
  });

  it('counts an IPv6 network as one source', () => {
    expect(new Set(['2001:db8::1', '2001:db8:0:0:5::', '2001:db8::1:2:3:4'].map(sourceOf)).size).toBe(1);
    expect(sourceOf('2001:db8:0:1::1')).toBe('2001:db8:0:1::/64');
  });
});
