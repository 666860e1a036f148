import { createServer } from 'node:net';

/** Below the node ports, and below the ports that the system gives to clients, which could take one before its server listens. */
const [FIRST, COUNT] = [20_000, 10_000];
/** A peer listens on five ports in a row: its internal node, direct channels, its joint node, that for workers, and training pods. */
const IN_A_ROW = 5;

/** Test processes begin far apart. */
let next = ((process.pid * 97) % (COUNT / IN_A_ROW)) * IN_A_ROW;

/** A port of 127.0.0.1 that nothing listens on, like the four after it. This process does not get them again. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < COUNT / IN_A_ROW; tries += 1) {
    const port = FIRST + next;
    next = (next + IN_A_ROW) % COUNT;
    const free = await Promise.all(Array.from({ length: IN_A_ROW }, (_, nth) => isFree(port + nth)));
    if (free.every(Boolean)) return port;
  }
  throw new Error(`no ports from ${FIRST} on are free`);
}

export async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const listens = await new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true));
  });
  if (listens) await new Promise((resolve) => server.close(resolve));
  return listens;
}
