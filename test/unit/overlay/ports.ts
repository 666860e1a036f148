import { createServer } from 'node:net';

/** A peer listens on three ports in a row: its internal node, direct channels, and its joint node. */
const PORTS_PER_PEER = 3;
/** Below the ports that the system gives to clients. Test processes begin far apart. */
const [FIRST, COUNT] = [20_000, 12_000];

let next = ((process.pid * 97) % (COUNT / PORTS_PER_PEER)) * PORTS_PER_PEER;

/** The first of three ports in a row that nobody listens on. This process does not get them again. */
export async function freePorts(): Promise<number> {
  for (let tries = 0; tries < COUNT / PORTS_PER_PEER; tries += 1) {
    const port = FIRST + next;
    next = (next + PORTS_PER_PEER) % COUNT;
    if ((await isFree(port)) && (await isFree(port + 1)) && (await isFree(port + 2))) return port;
  }
  throw new Error(`no ports from ${FIRST} on are free`);
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const listens = await new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true));
  });
  if (listens) await new Promise((resolve) => server.close(resolve));
  return listens;
}
