/**
 * The least that a message can cost in Node: processes that send the same bytes to each other over TLS, and get a short reply. They do
 * not look at the bytes, and do nothing else.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { IMAGE_ENV, IMAGE_FLAGS } from '../process.ts';

const SECURITY = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256', noDelay: true } as const;
const REPLY = new Uint8Array(16);
/** The mean time between two rounds. */
const WAIT_MS = 10;

export interface EchoOptions {
  readonly processes: number;
  readonly bytes: number;
  readonly rounds: number;
}

/** Milliseconds of CPU time for one message, of sender and receiver together. */
export async function measureEcho({ processes, bytes, rounds }: EchoOptions): Promise<number> {
  const env = { ...process.env, ...IMAGE_ENV, ECHO_KEY: randomBytes(32).toString('hex') };
  const peers = Array.from({ length: processes }, () =>
    fork(import.meta.filename, [`${bytes}`], { execArgv: [...IMAGE_FLAGS], env }),
  );
  const answerOf = async (peer: ChildProcess): Promise<number> => (await once(peer, 'message'))[0];
  const askAll = (request: object): Promise<number[]> => {
    for (const peer of peers) peer.send(request);
    return Promise.all(peers.map(answerOf));
  };
  try {
    const ports = await Promise.all(peers.map(answerOf));
    await askAll({ ports, rounds: Math.ceil(rounds / 3) });
    const before = await askAll({ rounds: 0 });
    await askAll({ rounds });
    const after = await askAll({ rounds: 0 });
    const milliseconds = after.reduce((sum, time, at) => sum + time - (before[at] ?? 0), 0);
    return milliseconds / (rounds * processes * (processes - 1));
  } finally {
    for (const peer of peers) peer.kill();
  }
}

/** One of the processes. It tells its port, and answers each request with its CPU time so far. */
async function runPeer(message: Uint8Array, psk: Buffer): Promise<void> {
  const server = createServer({ ...SECURITY, pskCallback: () => psk }, (socket) => {
    let received = 0;
    socket.on('error', () => process.exit(0));
    socket.on('data', ({ length }: Buffer) => {
      for (received += length; received >= message.length; received -= message.length) socket.write(REPLY);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const own = (server.address() as AddressInfo).port;
  const sockets: TLSSocket[] = [];
  process.once('disconnect', () => process.exit(0));
  process.on('message', async ({ ports = [], rounds }: { ports?: number[]; rounds: number }) => {
    for (const port of ports.filter((other) => other !== own)) {
      const keys = { pskCallback: () => ({ psk, identity: 'echo' }), checkServerIdentity: () => undefined };
      const socket = connect({ ...SECURITY, ...keys, host: '127.0.0.1', port });
      await once(socket, 'secureConnect');
      sockets.push(
        socket
          .setNoDelay(true)
          .on('error', () => process.exit(0))
          .resume(),
      );
    }
    for (let round = 0; round < rounds; round++) {
      await sleep(WAIT_MS * (0.5 + Math.random()));
      for (const socket of sockets) socket.write(message);
    }
    const { user, system } = process.cpuUsage();
    process.send?.((user + system) / 1000);
  });
  process.send?.(own);
}

if (import.meta.main)
  await runPeer(randomBytes(Number(process.argv[2])), Buffer.from(process.env.ECHO_KEY ?? '', 'hex'));
