import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SpdyError } from '../../../../src/embedded/server/spdy/error.ts';
import { dataHeader, type Frame, readFrames } from '../../../../src/embedded/server/spdy/frames.ts';
import { HeaderReader, HeaderWriter } from '../../../../src/embedded/server/spdy/headers.ts';
import { serveSpdy } from '../../../../src/embedded/server/spdy/session.ts';
import { Compressor, control, data, number, open } from './spdy-client.ts';

describe('headers', () => {
  test('are decompressed block by block with a shared state', async () => {
    const compressor = new Compressor();
    const reader = new HeaderReader();
    for (let at = 0; at < 3000; at += 1) {
      const headers = { streamtype: at % 2 === 0 ? 'error' : 'data', port: '8080', requestid: String(at) };
      expect(Object.fromEntries(reader.read(await compressor.write(headers)))).toEqual(headers);
    }
  });

  test('that are larger than a port-forward needs are refused', async () => {
    const block = await new Compressor().write({ port: '8'.repeat(1e6) });
    expect(() => new HeaderReader().read(block)).toThrow(SpdyError);
  });

  test('of replies are empty, in a form that every zlib reads', () => {
    const writer = new HeaderWriter();
    const reader = new HeaderReader();
    // Our header blocks name no dictionary, so they are four bytes shorter than those of clients.
    const first = writer.none();
    expect(reader.read(Buffer.concat([first.subarray(0, 2), Buffer.alloc(4), first.subarray(2)])).size).toBe(0);
    expect(reader.read(writer.none()).size).toBe(0);
  });
});

describe('frames', () => {
  const whole = Buffer.concat([data(1, 'abc'), control(6, number(7)), data(3, '', true), control(4, Buffer.alloc(4))]);
  const read = async (chunks: readonly Buffer[]): Promise<readonly Frame[]> => {
    const frames: Frame[] = [];
    const source = (async function* () {
      yield* chunks;
    })();
    for await (const frame of readFrames(source)) frames.push(frame);
    return frames;
  };

  test('are the same however the bytes are split', async () => {
    const expected = [
      { type: 'data', stream: 1, last: false, bytes: Buffer.from('abc') },
      { type: 'ping', id: 7 },
      { type: 'data', stream: 3, last: true, bytes: Buffer.alloc(0) },
      { type: 'other' },
    ];
    await fc.assert(
      fc.asyncProperty(fc.array(fc.nat(whole.length)), async (cuts) => {
        const at = [0, ...cuts.sort((a, b) => a - b), whole.length];
        expect(await read(at.slice(1).map((end, index) => whole.subarray(at[index], end)))).toEqual(expected);
      }),
    );
  });

  test('that are invalid or too long close the connection', async () => {
    await expect(read([Buffer.from('GET / HTTP/1.1\r\n\r\n')])).rejects.toThrow(SpdyError);
    await expect(read([dataHeader(1, 2 ** 24 - 1, false)])).rejects.toThrow(/too long/);
    await expect(read([control(1, Buffer.alloc(3))])).rejects.toThrow(/ends too early/);
  });
});

describe('a connection', () => {
  test('carries the bytes of each stream in both directions until both sides have closed it', async () => {
    const [client, server] = duplexPair();
    const received: string[] = [];
    const served = serveSpdy(server, (stream) => {
      void text(stream).then((payload) => {
        received.push(`${stream.headers.get('streamtype')}: ${payload}`);
        stream.end(`heard ${payload}`);
      });
    });
    const compressor = new Compressor();
    client.write(open(1, await compressor.write({ streamtype: 'one' })));
    client.write(open(3, await compressor.write({ streamtype: 'two' })));
    client.write(Buffer.concat([data(3, 'b'), data(1, 'a'), data(1, 'a', true), data(3, 'b', true)]));
    const answers = new Map<number, string>();
    const ends = new Set<number>();
    for await (const frame of readFrames(client)) {
      if (frame.type !== 'data') continue;
      answers.set(frame.stream, (answers.get(frame.stream) ?? '') + frame.bytes.toString());
      if (frame.last) ends.add(frame.stream);
      if (ends.size === 2) break;
    }
    expect(received.sort()).toEqual(['one: aa', 'two: bb']);
    expect(Object.fromEntries(answers)).toEqual({ 1: 'heard aa', 3: 'heard bb' });
    await served.catch(() => undefined);
  });
});
