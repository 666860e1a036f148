/** Requests of another user of this machine. Only root can make them. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

export const isRoot = process.platform === 'linux' && process.getuid?.() === 0;

/** What a server answers to a GET of the user nobody, with its headers. Empty if it closes the connection. */
export async function askAsNobody(host: string, port: number, path = '/'): Promise<string> {
  const script = `process.setuid(65534);
    const socket = require('node:net').connect(${port}, '${host}').on('error', () => undefined);
    socket.write('GET ${path} HTTP/1.0\\r\\n\\r\\n');
    socket.pipe(process.stdout);`;
  return (await promisify(execFile)(process.execPath, ['-e', script])).stdout;
}
