// Node's HTTP/2 client can enter an endless loop that allocates memory, when requests are aborted. See ADR 0084.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { singleHopDispatcher } from '../../src/ml/downloads/dispatcher.ts';
import { files, read } from './imports.ts';

const TLS_HANDSHAKE = 22;

describe('HTTP/2', () => {
  it('is switched off wherever undici may use TLS', () => {
    const allowing = files
      .filter((file) => /^(src|test)\/.*\.ts$/.test(file))
      .filter((file) => {
        const code = read(file);
        const hasDispatcher = /^import \{[^}]*\b(\w*Agent|Pool|Client|buildConnector)\b[^}]*\} from 'undici'/m.test(
          code,
        );
        return hasDispatcher && !/allowH2: false|socketPath/.test(code);
      });
    expect(allowing).toEqual([]);
  });

  it.each(['none', 'http', 'https'])('is not offered by a download with the proxy %s', async (proxy) => {
    let hello = '';
    await using server = createServer((socket) =>
      socket.on('data', (bytes: Buffer) => {
        if (bytes[0] !== TLS_HANDSHAKE) return void socket.write('HTTP/1.1 200 OK\r\n\r\n');
        hello = bytes.toString('latin1');
        socket.destroy();
      }),
    ).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const host = `localhost:${(server.address() as AddressInfo).port}`;
    const dispatcher = singleHopDispatcher(proxy === 'none' ? {} : { HTTPS_PROXY: `${proxy}://${host}` }, 'anywhere');
    await expect(dispatcher.request({ origin: `https://${host}`, path: '/', method: 'GET' })).rejects.toThrow();
    await dispatcher.destroy();
    // The list of protocols has 9 bytes.
    expect(hello.includes('\x00\x09\x08http/1.1')).toBe(true);
  });
});
