import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import type { Log } from '../dependencies.ts';

/**
 * Locks a folder for this process, since two processes would corrupt its files. The lock is a Unix socket: the system
 * closes it when the process ends, even if that is killed.
 * @returns a function that releases the lock
 * @throws Error if another process has the lock
 */
export async function lockFolder(folder: string, log: Log): Promise<() => Promise<void>> {
  const path = join(folder, 'in-use');
  const server = createServer((socket) => socket.destroy());
  try {
    await listen(server, path);
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code !== 'EADDRINUSE') {
      // Sockets are not possible on some file systems and with long paths. Continue without a lock.
      log.warn({ err, folder }, 'the folder cannot be locked, so a second process could open this cluster');
      return async () => {};
    }
    if (await isListening(path)) {
      throw new Error(
        `the cluster in ${folder} is in use by another process. Stop that process, or choose another folder`,
      );
    }
    await rm(path, { force: true });
    await listen(server, path);
  }
  server.unref();
  return () => new Promise((resolve) => server.close(() => resolve()));
}

async function listen(server: Server, path: string): Promise<void> {
  server.listen(path);
  await once(server, 'listening');
}

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
