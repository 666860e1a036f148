/**
 * Keeps the other users of a machine from a port on loopback, as the mode of a file would.
 *
 * Linux lists each socket with its user. Other systems have no such list, and there everybody is admitted.
 */
import { readFile } from 'node:fs/promises';
import type { Server, Socket } from 'node:net';

/** The kernel can skip a line while other sockets come and go. */
const READINGS = 3;
const IPV4_IN_IPV6 = '0000000000000000FFFF0000';

/** Closes connections of other users than ours and root, before the server hears of them. For servers on 127.0.0.0/8. */
export function admitOwnUserOnly(server: Server): void {
  if (process.platform !== 'linux') return;
  const emit = server.emit.bind(server) as (...event: unknown[]) => boolean;
  async function admit(socket: Socket): Promise<void> {
    const ignore = (): void => undefined;
    socket.on('error', ignore);
    const user = await userAtOtherEnd(socket).catch(ignore);
    if (socket.destroyed || !server.listening || (user !== 0 && user !== process.geteuid?.())) socket.destroy();
    else emit('connection', socket.off('error', ignore));
  }
  function emitIfAdmitted(...event: unknown[]): boolean {
    if (event[0] !== 'connection') return emit(...event);
    void admit(event[1] as Socket);
    return true;
  }
  Object.assign(server, { emit: emitIfAdmitted });
}

async function userAtOtherEnd({
  remoteAddress,
  remotePort,
  localAddress,
  localPort,
}: Socket): Promise<number | undefined> {
  const [from, to] = [endpoint(remoteAddress, remotePort), endpoint(localAddress, localPort)];
  for (let reading = 0; reading < READINGS; reading += 1) {
    const user = userIn(await readIpv4(), from, to) ?? userIn(await readIpv6(), IPV4_IN_IPV6 + from, IPV4_IN_IPV6 + to);
    if (user !== undefined) return user;
  }
  return undefined;
}

/** As in /proc/net/tcp of a little-endian machine: 127.0.0.1:80 is `0100007F:0050`. */
function endpoint(address = '', port = 0): string {
  const bytes = Buffer.from(address.split('.').map(Number)).reverse();
  return `${bytes.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
}

/** Undefined also for a socket that its program has closed, which is listed as root's, but without an inode. */
export function userIn(table: string, from: string, to: string): number | undefined {
  const at = table.indexOf(` ${from} ${to} `);
  if (at < 0) return undefined;
  const [, , , , , , user, , inode] = table.slice(at + 1, table.indexOf('\n', at)).split(/ +/);
  return Number(inode) > 0 ? Number(user) : undefined;
}

/** A reading takes milliseconds, so callers share one. It begins after their call, since an earlier one may show an earlier socket. */
function sharedReading(file: string): () => Promise<string> {
  let last: Promise<unknown> | undefined;
  let next: Promise<string> | undefined;
  return () => {
    next ??= Promise.allSettled([last]).then(() => {
      next = undefined;
      // A kernel without IPv6 has no table for it.
      const reading = readFile(file, 'latin1').catch(() => '');
      last = reading;
      return reading;
    });
    return next;
  };
}

const readIpv4 = sharedReading('/proc/net/tcp');
const readIpv6 = sharedReading('/proc/net/tcp6');
