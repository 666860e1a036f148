import { connect, type TLSSocket } from 'node:tls';
import { decode, encode } from '@ipld/dag-cbor';
import { multiaddr } from '@multiformats/multiaddr';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { DirectSockets, TICKET_PROTOCOL } from '../../../../../src/network/overlay/direct-channels/sockets.ts';
import { serve } from '../../../../../src/network/overlay/index.ts';
import { eventually, log } from '../fleet.ts';
import { handlers } from '../handlers.ts';

const PROTOCOL = '/murmuration/echo/1.0.0';
const signal = AbortSignal.timeout(60_000);

const opened: DirectSockets[] = [];
afterEach(() => {
  for (const sockets of opened.splice(0)) sockets.stop();
});

/** Two endpoints, of which b listens. `through` can change a's requests in transit. */
async function ends({ through = (bytes: Uint8Array) => bytes, now = (): number => 0 } = {}) {
  const arrived: { readonly peer: string; readonly socket: TLSSocket }[] = [];
  const init = { log, isServed: (protocol: string) => protocol === PROTOCOL, hostsOf: () => ['127.0.0.1'], now };
  const b = new DirectSockets({
    ...init,
    network: { request: () => Promise.reject(new Error('b asks nobody')) },
    onSocket: (_protocol, peer, socket) => arrived.push({ peer, socket: socket.on('error', () => undefined) }),
  });
  await b.listen(multiaddr('/ip4/127.0.0.1/tcp/0'));
  const ofB = handlers();
  serve(ofB, TICKET_PROTOCOL, ({ protocol }, peer) => b.issueTicket(protocol, peer));
  const a = new DirectSockets({
    ...init,
    network: { request: async (_peer, _protocol, bytes) => through(await ofB.call(TICKET_PROTOCOL, bytes, 'a')) },
    onSocket: () => undefined,
  });
  opened.push(a, b);
  return { a, b, arrived };
}

it('connect two peers that know each other, and carry bytes in both directions', async () => {
  const { a, arrived } = await ends();
  const socket = await a.open('b', PROTOCOL, signal);
  onTestFinished(() => void socket.destroy());
  expect(socket.getProtocol()).toBe('TLSv1.3');
  await eventually('it has arrived', 5_000, () => arrived.length === 1);
  expect(arrived[0]!.peer).toBe('a');
  const received: Buffer[] = [];
  socket.on('data', (bytes) => received.push(bytes));
  arrived[0]!.socket.write('good morning');
  await eventually('it is heard', 5_000, () => Buffer.concat(received).toString() === 'good morning');
});

it('cannot be opened with a wrong or used key', async () => {
  let seen: { port: number; id: string; key: Uint8Array } | undefined;
  const wrong = { now: false };
  const { a, arrived } = await ends({
    through: (bytes) => {
      seen = decode(bytes);
      return wrong.now ? encode({ ...seen, key: seen!.key.toReversed() }) : bytes;
    },
  });
  wrong.now = true;
  await expect(a.open('b', PROTOCOL, signal)).rejects.toThrow('could not open a direct channel to 127.0.0.1');
  wrong.now = false;
  const socket = await a.open('b', PROTOCOL, signal);
  onTestFinished(() => void socket.destroy());
  const { port, id, key } = seen!;
  const again = connect({
    host: '127.0.0.1',
    port,
    minVersion: 'TLSv1.3',
    ciphers: 'TLS_AES_128_GCM_SHA256',
    pskCallback: () => ({ psk: Buffer.from(key), identity: id }),
    checkServerIdentity: () => undefined,
  });
  await new Promise((resolve) => again.on('error', resolve).on('close', resolve));
  expect(again.authorized).toBe(false);
  expect(arrived).toHaveLength(1);
});

it('cannot be opened for an unknown protocol or with an expired key', async () => {
  const clock = { now: 0 };
  const { a, b } = await ends({
    now: () => clock.now,
    through: (bytes) => {
      clock.now += 10_001;
      return bytes;
    },
  });
  await expect(a.open('b', '/murmuration/other/1.0.0', signal)).rejects.toMatchObject({ code: 'not-here' });
  await expect(a.open('b', PROTOCOL, signal)).rejects.toThrow(
    'check that validators can reach each other on this port',
  );
  b.stop();
  await expect(a.open('b', PROTOCOL, signal)).rejects.toMatchObject({ code: 'not-here' });
});
