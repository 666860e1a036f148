import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Disk, realDisk } from '../../../../src/lib/disk/index.ts';
import type { Requester } from '../../../../src/network/protocol/index.ts';
import { type Frame, RoundFiles, takeFrame } from '../../../../src/validator/learn/rounds/round-files.ts';
import { RoundMail } from '../../../../src/validator/learn/rounds/round-mail.ts';
import { RoundArrivals, sendRound } from '../../../../src/validator/learn/rounds/round-transfer.ts';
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
  const send = async (frame: Frame, lostAt?: number): Promise<number[]> => {
    const offsets: number[] = [];
    const network: Requester = {
      async request(_peer, _protocol, bytes) {
        const part = ROUND_PROTOCOL.request.decode(bytes);
        if (part.offset === lostAt) throw new Error('the connection was closed');
        offsets.push(part.offset);
        return ROUND_PROTOCOL.reply.encode({ next: await arrivals.receivePart('peer', part) });
      },
    };
    await sendRound(network, 'receiver', { ...HEAD, frame }, signal);
    return offsets;
  };
  const receive = (fields: Partial<RoundPart>) =>
    arrivals.receivePart('peer', {
      ...HEAD,
      id: 'a',
      bytes: BYTES.length,
      offset: 0,
      part: BYTES.subarray(0, PART),
      ...fields,
    });
  const expectFiles = (count: number) => expect.poll(() => readdir(folder), { interval: 2 }).toHaveLength(count);
  const keep = () => files.keep(BYTES, () => undefined);
  return { arrivals, frames, send, receive, expectFiles, keep };
}

describe('the weights of a round', () => {
  it('go from a file to a file, which is deleted once it is read', async () => {
    const { frames, send, expectFiles, keep } = await setUp();
    expect(await send(await keep())).toEqual([0, PART, 2 * PART]);
    await expectFiles(2);
    expect(BYTES.equals(await takeFrame(frames[0]!))).toBe(true);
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
    expect(BYTES.equals(await takeFrame(frames[0]!))).toBe(true);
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
    await expect(sendRound(network, 'peer', { ...HEAD, frame: BYTES }, signal)).rejects.toThrow(
      'has not taken the part',
    );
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
      send: async () => undefined,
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
    one.post({ age: 2, bytes: await keep() }, []);
    await expectFiles(2);
    other.post(undefined, []);
    await expectFiles(1);
  });
});
