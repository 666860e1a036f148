/**
 * Adds latency between peers, for kernels without netem: accepts all connections between them and forwards the data with a delay.
 *
 *     node bench/swarm/relay.ts '{"addresses": [...], "doors": [...], "ports": [...], "delayMs": 50}'
 *
 * The relay has an address ("door") for each peer. A connection to the door of a peer is forwarded to that peer, and
 * appears to come from the door of the sender. The delay affects the application protocol, but not TCP windows. The
 * process ends when stdin closes.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface RelayConfig {
  /** Addresses of the peers. */
  readonly addresses: readonly string[];
  /** Addresses of the relay, one for each peer. */
  readonly doors: readonly string[];
  /** Ports on which peers listen. */
  readonly ports: readonly number[];
  /** One-way latency. ms */
  readonly delayMs: number;
}

/** Limit for buffered data per direction. bytes */
const MAX_BUFFERED_BYTES = 8 * 2 ** 20;

if (import.meta.main) {
  process.stdin.resume().once('close', () => process.exit(0));
  process.stdin.once('data', () => process.exit(0));
  const config = JSON.parse(process.argv[2] ?? '') as RelayConfig;
  const servers = config.doors.flatMap((door, to) =>
    config.ports.map((port) =>
      createServer({ allowHalfOpen: true, noDelay: true }, (from) => void relay(from, to, port, config)).listen({
        port,
        host: door,
        backlog: 1024,
      }),
    ),
  );
  await Promise.all(servers.map((server) => once(server, 'listening')));
  process.stdout.write('{"event": "up"}\n');
}

async function relay(from: Socket, to: number, port: number, config: RelayConfig): Promise<void> {
  const { addresses, doors, delayMs } = config;
  from.on('error', () => undefined).pause();
  const door = doors[addresses.indexOf(from.remoteAddress ?? '')];
  const host = addresses[to];
  if (door === undefined || host === undefined) return void from.destroy();
  await sleep(2 * delayMs); // SYN and SYN-ACK
  const there = connect({ port, host, localAddress: door, allowHalfOpen: true, noDelay: true });
  there.on('error', () => undefined);
  later(from, there, delayMs);
  later(there, from, delayMs);
}

/** Forwards data and the end of a connection with a delay. */
function later(from: Socket, to: Socket, delayMs: number): void {
  let underWay = 0;
  from.on('data', (bytes: Buffer) => {
    underWay += bytes.byteLength;
    if (underWay > MAX_BUFFERED_BYTES) from.pause();
    setTimeout(() => {
      to.write(bytes, () => {
        underWay -= bytes.byteLength;
        if (underWay <= MAX_BUFFERED_BYTES) from.resume();
      });
    }, delayMs);
  });
  from.resume();
  from.once('end', () => setTimeout(() => to.end(), delayMs));
  from.once('close', (failed) => setTimeout(() => (failed ? to.destroy() : to.end()), delayMs));
}
