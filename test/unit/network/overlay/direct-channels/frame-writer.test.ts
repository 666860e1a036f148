import { Writable } from 'node:stream';
import { expect, it } from 'vitest';
import { FrameWriter } from '../../../../../src/network/overlay/direct-channels/frame-writer.ts';
import { FrameReader } from '../../../../../src/network/overlay/requests/frame-reader.ts';

const kib = 1024;

it('writes frames in order and in limited pieces, and says when their memory may be used again', async () => {
  const writes: Buffer[] = [];
  const socket = new Writable({
    // Reads the memory as late as a socket may.
    writev: (pieces, done) =>
      void setImmediate(() => {
        writes.push(Buffer.concat(pieces.map(({ chunk }) => chunk)));
        done();
      }),
  });
  const sizes = [0, 1024 * kib, 10, 240 * kib - 4, 240 * kib, 64 * kib, 1];
  const drained = Promise.withResolvers<void>();
  const writer = new FrameWriter(socket, () => writer.bufferedBytes === 0 && drained.resolve());
  const written: number[] = [];
  for (const [at, size] of sizes.entries()) {
    const bytes = Buffer.alloc(size, `frame ${at}`);
    const onWritten = () => {
      bytes.fill(0);
      written.push(at);
    };
    writer.write({ parts: [bytes.subarray(0, 9), bytes.subarray(9)], onWritten });
  }
  await drained.promise;
  expect(written).toEqual([...sizes.keys()]);
  expect(Math.max(...writes.map(({ length }) => length))).toBe(240 * kib);
  const reader = new FrameReader(1024 * kib);
  const frames = writes.flatMap((piece) => [...reader.read(piece)]);
  expect(frames.map((frame, at) => Buffer.alloc(sizes[at]!, `frame ${at}`).equals(frame))).toEqual(
    sizes.map(() => true),
  );
});
