import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Disk, realDisk } from '../../../../src/lib/disk/index.ts';
import type { Requester } from '../../../../src/network/protocol/index.ts';
import { differenceOf, restoreFrame } from '../../../../src/validator/learn/loops/code-rounds/round-difference.ts';
import { type Message, RoundMail } from '../../../../src/validator/learn/loops/code-rounds/round-mail.ts';
import { RoundArrivals, sendRound } from '../../../../src/validator/learn/loops/code-rounds/round-transfer.ts';
import { discardFrame, type Frame, RoundFiles, readFrame } from '../../../../src/validator/learn/loops/round-files.ts';
import {
  ROUND_PART_BYTES as PART,
  ROUND_PROTOCOL,
  type RoundPart,
} from '../../../../src/validator/member-protocols.ts';

const HEAD = { model: '00000000-0000-4000-8000-000000000000', round: 1 };
/** Three parts, which differ. */
const BYTES = Buffer.alloc(2 * PART + 5, 'seven b');
const { signal } = new AbortController();
const FULL: Disk = { ...realDisk, open: () => Promise.reject(Object.assign(new Error('full'), { code: 'ENOSPC' })) };

async function setUp({ disk = realDisk, keeps = true } = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'rounds-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const files = new RoundFiles(folder, disk);
  const frames: Frame[] = [];
  const arrivals = new RoundArrivals(files, BYTES.length, (_, frame) => frames.push(frame) > 0 && keeps);
  onTestFinished(() => arrivals.close());
  /** Sends a frame, and returns the offsets of its requests. @param lostAt the request with this offset fails */
  const send = async (frame: Frame, lostAt?: number, more?: Partial<Message>): Promise<number[]> => {
    const offsets: number[] = [];
    const network: Requester = {
      async request(_peer, _protocol, bytes) {
        const part = ROUND_PROTOCOL.request.decode(bytes);
        if (part.offset === lostAt) throw new Error('the connection was closed');
        offsets.push(part.offset);
        return ROUND_PROTOCOL.reply.encode(await arrivals.receivePart('peer', part));
      },
    };
    await sendRound(network, 'receiver', { ...HEAD, message: { age: 1, bytes: frame, ...more } }, signal);
    return offsets;
  };
  const receive = async (fields: Partial<RoundPart>) => {
    const { next } = await arrivals.receivePart('peer', {
      ...HEAD,
      id: 'a',
      bytes: BYTES.length,
      offset: 0,
      part: BYTES.subarray(0, PART),
      ...fields,
    });
    return next;
  };
  const expectFiles = (count: number) => expect.poll(() => readdir(folder), { interval: 2 }).toHaveLength(count);
  const keep = () => files.keep(BYTES, () => undefined);
  return { arrivals, files, frames, send, receive, expectFiles, keep };
}

describe('the weights of a round', () => {
  it('go from a file to a file, which is deleted once it is discarded', async () => {
    const { frames, send, expectFiles, keep } = await setUp();
    expect(await send(await keep())).toEqual([0, PART, 2 * PART]);
    await expectFiles(2);
    expect(BYTES.equals(await readFrame(frames[0]!))).toBe(true);
    discardFrame(frames[0]);
    await expectFiles(1);
  });

  it('need no file if they fit into one part', async () => {
    const { frames, send } = await setUp({ disk: FULL });
    await send(Uint8Array.of(1, 2));
    expect(frames).toEqual([Uint8Array.of(1, 2)]);
  });

  it('go on where a transfer has broken off', async () => {
    const { frames, send } = await setUp();
    await expect(send(BYTES, 2 * PART)).rejects.toThrow('closed');
    expect(await send(BYTES)).toEqual([0, 2 * PART]);
    expect(BYTES.equals(await readFrame(frames[0]!))).toBe(true);
  });

  it('are deleted if the loop does not keep them', async () => {
    const { send, expectFiles } = await setUp({ keeps: false });
    await send(BYTES);
    await expectFiles(0);
  });

  it('wait in memory if the own volume is full, and are refused if that of the receiver is', async () => {
    const { send, keep } = await setUp({ disk: FULL });
    expect((await keep()) === BYTES).toBe(true);
    await expect(send(BYTES)).rejects.toThrow('cannot take the weights (ENOSPC)');
  });

  it('are not sent for ever to a peer that asks for the same part', async () => {
    const network = { request: async () => ROUND_PROTOCOL.reply.encode({ next: PART }) };
    await expect(sendRound(network, 'peer', { ...HEAD, message: { age: 1, bytes: BYTES } }, signal)).rejects.toThrow(
      'has not taken the part',
    );
  });
});

describe('the difference to an earlier frame', () => {
  /** It has a trailer of one byte. */
  const frameOf = (numbers: Float32Array): Uint8Array =>
    new Uint8Array(Buffer.concat([new Uint8Array(numbers.buffer), Uint8Array.of(7, 1, 0, 0, 0)]));
  const numbersOf = (frame: Uint8Array): Float32Array => new Float32Array(frame.buffer, 0, (frame.length - 5) / 4);
  const waves = (length: number, shift: number): Float32Array =>
    new Float32Array(length).map((_, at) => Math.sin(at) + shift * Math.sin(7 * at));

  /** Sends a base, and then another frame with its difference. */
  async function sendTwo(length: number, isBase: boolean) {
    const setup = await setUp();
    const [base, bytes] = [frameOf(waves(length, 0)), frameOf(waves(length, 0.001))];
    await setup.send(base, undefined, { isBase });
    const difference = { bytes: await differenceOf(bytes, base, setup.files, 1), base };
    const requests = await setup.send(bytes, undefined, { difference });
    return { ...setup, requests, bytes, difference, received: await readFrame(setup.frames[1]!) };
  }

  it('has a quarter of the bytes, and gives the receiver exactly what the sender has rounded', async () => {
    const { requests, bytes, difference, received, frames, expectFiles } = await sendTwo(530_001, true);
    expect([requests, Buffer.compare(received, bytes)]).toEqual([[0], 0]);
    expect(difference.bytes.byteLength / bytes.length).toBeCloseTo(0.263, 3);
    const exact = waves(530_001, 0.001);
    expect(numbersOf(received).every((number, at) => Math.abs(number - exact[at]!) < 0.001 / 120)).toBe(true);
    for (const frame of frames) discardFrame(frame);
    await expectFiles(0);
  });

  it('is followed by the whole frame if the receiver lacks the base', async () => {
    const { requests, bytes, received } = await sendTwo(300, false);
    expect([requests, Buffer.compare(received, bytes)]).toEqual([[0, 0], 0]);
  });

  it('keeps the mean of rounded changes', async () => {
    const { files } = await setUp();
    const blocks = (block: readonly number[]) =>
      Float32Array.from({ length: 256_000 }, (_, at) => block[at % 128] ?? 0);
    const frame = frameOf(blocks([127, 20.1]));
    await differenceOf(frame, frameOf(blocks([])), files, 1);
    const rounded = numbersOf(frame).filter((_, index) => index % 128 === 1);
    expect(new Set(rounded)).toEqual(new Set([20, 21]));
    expect(rounded.reduce((sum, number) => sum + number) / 2000).toBeCloseTo(20.1, 1);
  });

  it.each([
    ['a weight beside a variance of 5e9', [4e9, 0.1], [5e9, 0.11]],
    ['a change of less than a step', [0, 1000], [127, 1000.1]],
    ['a variance that falls almost to 0', [0, 10.5], [127, 0.001]],
  ])('does not round %s', async (_, before, after) => {
    const { files } = await setUp();
    const base = frameOf(Float32Array.from(before));
    const difference = await differenceOf(frameOf(Float32Array.from(after)), base, files, 1);
    const restored = await readFrame(await restoreFrame(difference, base, files, base.length));
    expect(numbersOf(restored)[1]).toBe(Math.fround(after[1]!));
  });

  it('is not sent if it is longer than the frame', async () => {
    const { send, frames } = await setUp();
    const base = frameOf(waves(10, 0));
    await send(base, undefined, { isBase: true });
    expect(await send(base.slice(), undefined, { difference: { bytes: BYTES, base } })).toEqual([0]);
    expect(frames).toEqual([base, base]);
  });

  it.each([
    ['more numbers than it has bytes', Uint8Array.of(2, 0, 0, 0, 1)],
    ['more numbers than its base', Uint8Array.of(100, ...new Uint8Array(120))],
    ['a mark without its number', Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0, 128, 0)],
    ['no count', Uint8Array.of(0)],
  ])('is refused with %s', async (_, part) => {
    const { receive, frames } = await setUp();
    await receive({ isBase: true, bytes: 8, part: new Uint8Array(8) });
    await expect(receive({ id: 'b', base: 'a', bytes: part.length, part })).rejects.toMatchObject({
      code: 'malformed',
    });
    expect(frames).toHaveLength(1);
  });
});

describe('a hostile sender', () => {
  it.each<[string, Partial<RoundPart>]>([
    ['more than the tensors can have', { bytes: BYTES.length + 1 }],
    ['a short part', { part: new Uint8Array(1) }],
    ['a part beyond the end', { offset: 2 * PART }],
    ['an empty frame', { bytes: 0, part: new Uint8Array() }],
  ])('is refused for %s', async (_, fields) => {
    const { receive, expectFiles } = await setUp();
    await expect(receive(fields)).rejects.toMatchObject({ code: 'malformed' });
    await expectFiles(0);
  });

  it('can neither skip a part, nor repeat one, nor send two at once', async () => {
    const { receive, frames } = await setUp();
    expect(await receive({ offset: PART })).toBe(0);
    const first = receive({});
    await expect(receive({})).rejects.toMatchObject({ code: 'busy' });
    expect(await first).toBe(PART);
    expect(await receive({})).toBe(PART);
    expect(await receive({ offset: 2 * PART, part: new Uint8Array(5) })).toBe(PART);
    expect(frames).toEqual([]);
  });

  it('has one unfinished frame, which ends with the learner', async () => {
    const { arrivals, receive, expectFiles } = await setUp();
    for (const id of 'abc') await receive({ id });
    await expectFiles(1);
    await arrivals.close();
    await expect(receive({})).rejects.toMatchObject({ code: 'not-here' });
    await expectFiles(0);
  });
});

describe('the mail of rounds', () => {
  const mail = () =>
    new RoundMail({
      send: async () => 0,
      sleep: async () => undefined,
      reportOf: () => undefined,
      on: { sent: () => undefined, merged: () => undefined, updated: () => undefined },
    });

  it('deletes the files that it drops', async () => {
    const [{ keep, expectFiles }, inbox] = [await setUp(), mail()];
    for (const age of [1, 2, 3]) inbox.receive('peer', { age, bytes: await keep() }, 1);
    await expectFiles(2);
    inbox.take(3, () => true);
    await expectFiles(1);
  });

  it('keeps an own file until no circle offers it', async () => {
    const [{ keep, expectFiles }, one, other] = [await setUp(), mail(), mail()];
    const message = { age: 1, bytes: await keep() };
    for (const circle of [one, other]) circle.post(message, []);
    discardFrame(message.bytes);
    one.post({ age: 2, bytes: await keep() }, []);
    await expectFiles(2);
    other.post(undefined, []);
    await expectFiles(1);
  });
});
