/** A load generator that costs little, since it shares the cores with the server: it repeats the same bytes on bare sockets. */
import { connect } from 'node:net';

const SILENCE_MS = 60_000;
const LAST_CHUNK = '\r\n0\r\n\r\n';

export interface Target {
  /** On loopback. */
  readonly host: string;
  readonly port: number;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface Load {
  readonly perSecond: number;
  /** Of each request, in milliseconds. */
  readonly latencies: readonly number[];
  /** The last response of each client, with its head, up to the last byte of its body. */
  readonly responses: readonly Buffer[];
}

/** Each client asks again as soon as it has its answer, and at least once. The time ends with the last answer. Rejects if one fails. */
export async function sendLoad(target: Target, clients: number, seconds: number): Promise<Load> {
  const { host, port, path, headers, body } = target;
  const fields = Object.entries({ ...headers, host, 'content-length': body.length });
  const head = [`POST ${path} HTTP/1.1`, ...fields.map(([name, value]) => `${name}: ${value}`), '', ''].join('\r\n');
  const request = Buffer.concat([Buffer.from(head), body]);
  const latencies: number[] = [];
  const start = performance.now();

  const client = (): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      let received: Buffer | undefined;
      let sent = performance.now();
      const socket = connect({ host, port, noDelay: true, timeout: SILENCE_MS });
      socket.on('error', reject).on('close', () => reject(new Error('The server has closed a connection.')));
      socket.on('timeout', () => socket.destroy(new Error('The server does not answer.')));
      socket.on('data', (chunk: Buffer) => {
        received = received === undefined ? chunk : Buffer.concat([received, chunk]);
        if (!isComplete(received)) return;
        if (received.toString('latin1', 9, 12) !== '200')
          return void socket.destroy(new Error(`A request has failed: ${received.toString('utf8', 0, 1000)}`));
        const now = performance.now();
        latencies.push(now - sent);
        if (now - start >= seconds * 1000) {
          resolve(endsInChunk(received) ? received.subarray(0, -LAST_CHUNK.length) : received);
          return void socket.destroy();
        }
        [sent, received] = [now, undefined];
        socket.write(request);
      });
      socket.write(request);
    });

  const responses = await Promise.all(Array.from({ length: clients }, client));
  return { perSecond: (1000 * latencies.length) / (performance.now() - start), latencies, responses };
}

function isComplete(response: Buffer): boolean {
  const end = response.indexOf('\r\n\r\n');
  const length = /\r\ncontent-length: *(\d+)/i.exec(response.toString('latin1', 0, end))?.[1];
  return length === undefined ? endsInChunk(response) : response.length >= end + 4 + Number(length);
}

const endsInChunk = (response: Buffer): boolean =>
  response.toString('latin1', response.length - LAST_CHUNK.length) === LAST_CHUNK;
