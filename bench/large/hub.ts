import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { type Content, lengthOf, type ModelContents } from './random-model.ts';

export interface Hub extends AsyncDisposable {
  readonly url: string;
  readonly fileBytes: number;
  sentBytes(): number;
}

/** Hashes a model, and serves it on loopback under any name, as the hub of Hugging Face does. It takes no disk. */
export async function startHub(contents: ModelContents): Promise<Hub> {
  const tree = [...contents].map(([path, content]) => {
    const oid = content.reduce((hash, part) => hash.update(part), createHash('sha256')).digest('hex');
    return { type: 'file', path, size: lengthOf(content), oid: '0'.repeat(40), lfs: { oid } };
  });
  let sent = 0;
  const answer = ({ url = '', headers }: IncomingMessage, response: ServerResponse): unknown => {
    if (url.startsWith('/api/'))
      return response.end(JSON.stringify(url.includes('/tree/') ? tree : { sha: 'a'.repeat(40) }));
    const content = contents.get(url.slice(url.lastIndexOf('/') + 1));
    if (content === undefined) return response.writeHead(404).end();
    const size = lengthOf(content);
    const [, first, last] = /^bytes=(\d+)-(\d+)?$/.exec(headers.range ?? '') ?? [];
    const [from, to] = [Number(first ?? 0), Math.min(size, Number(last ?? size) + 1)];
    if (first !== undefined) response.setHeader('content-range', `bytes ${from}-${to - 1}/${size}`);
    return Readable.from(rangeOf(content, from, to))
      .on('data', ({ length }: Uint8Array) => {
        sent += length;
      })
      .pipe(response.writeHead(first === undefined ? 200 : 206, { 'content-length': to - from }));
  };
  const server = createServer(answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    fileBytes: tree.reduce((sum, { size }) => sum + size, 0),
    sentBytes: () => sent,
    [Symbol.asyncDispose]() {
      server.closeAllConnections();
      return server[Symbol.asyncDispose]();
    },
  };
}

function* rangeOf(content: Content, from: number, to: number): Iterable<Uint8Array> {
  let at = 0;
  for (const part of content) {
    if (at < to && at + part.length > from) yield part.subarray(Math.max(0, from - at), to - at);
    at += part.length;
  }
}
