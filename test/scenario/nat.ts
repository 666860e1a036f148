/** A home network behind a masquerading router, in network namespaces without a route to any other network. Needs root and iptables. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';
import { Links } from '../../bench/swarm/links.ts';

const [SERVER, HOME] = [0, 1];
/** Listens in the server's namespace, and leads out of it through a Unix socket. */
const FORWARDER = `
  const { connect, createServer } = require('node:net');
  createServer({ noDelay: true }, (socket) => {
    process.send(socket.remoteAddress);
    require('node:stream').pipeline(socket, connect(process.argv[1]), socket, () => {});
  }).listen(4004, '0.0.0.0', () => process.send('listening'));
  process.on('disconnect', () => process.exit());`;

export const canMakeNat = (): boolean => spawnSync('unshare', ['--net', 'iptables', '-t', 'nat', '-L']).status === 0;

export interface Nat {
  /** `host:port`, as the home network reaches the forwarded port. */
  readonly address: string;
  readonly router: string;
  /** The addresses from which connections have arrived. */
  readonly sources: ReadonlySet<unknown>;
  /** Runs the rest of its line in the home network. */
  readonly through: readonly string[];
  /** The listening TCP sockets there. */
  listening(): Promise<string>;
}

/** @param port on this machine's loopback */
export async function natBefore(port: number, folder: string): Promise<Nat> {
  const links = await Links.open([undefined, undefined]);
  onTestFinished(() => links.close());
  await links.putBehindNat(HOME);
  const path = join(folder, 'nat.sock');
  const exit = createServer((socket) => pipeline(socket, connect(port, '127.0.0.1').setNoDelay(), socket, () => {}));
  await once(exit.listen(path), 'listening');
  const forwarder = spawn(...links.command(SERVER, process.execPath, ['-e', FORWARDER, path]), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  onTestFinished(() => {
    forwarder.kill();
    exit.close();
  });
  await once(forwarder, 'message');
  const sources = new Set();
  forwarder.on('message', (source) => sources.add(source));
  return {
    address: `${links.addresses[SERVER]}:4004`,
    router: links.addresses[HOME]!,
    sources,
    through: links.command(HOME, 'env', []).flat(),
    listening: async () => (await promisify(execFile)(...links.command(HOME, 'ss', ['-Hltn']))).stdout,
  };
}
