import { describe, expect, it } from 'vitest';
import { codeMemoryBytes, MAX_CODE_WEIGHTS, TrainingSpec } from '../../../../src/api/index.ts';
import { parseQuantity } from '../../../../src/lib/base/index.ts';
import { MAX_CHUNK_BYTES } from '../../../../src/network/chunks/index.ts';
import { codeOverLink } from '../../../../src/validator/code/code-over-link.ts';
import { type CodeRoom, codeRooms, maxWeightsOf, refusalOfWeights } from '../../../../src/validator/code/code-room.ts';
import type { Link } from '../../../../src/validator/code/training-pod.ts';

const BERT = 109_483_778;
const spec = TrainingSpec.parse({ network: 'default', data: { partition: 'own' }, code: { runtime: 'local' } });
const DEFAULT: CodeRoom = { spec, validators: 2, others: [], memoryLimit: 512 * 2 ** 20, volumeSize: 2 ** 30 };
const LARGE: CodeRoom = { ...DEFAULT, memoryLimit: 1e12, volumeSize: Number.POSITIVE_INFINITY };
const withChunks = (chunkBytes: number) => ({ ...LARGE, spec: { ...spec, shards: { ...spec.shards, chunkBytes } } });

describe('the room for the weights of code', () => {
  it('is less than 1 GiB of memory for a billion', () => {
    expect(codeMemoryBytes(1e9)).toBeLessThan(2 ** 30);
  });

  it('is there once the advice is followed', () => {
    const advice = /limits\.memory .* at least (\w+) and storage\.size .* at least (\w+),/;
    const [, memory, volume] = advice.exec(refusalOfWeights(BERT, DEFAULT)!)!;
    const room = { ...DEFAULT, memoryLimit: parseQuantity(memory!), volumeSize: parseQuantity(volume!) };
    expect(refusalOfWeights(BERT, room)).toBeUndefined();
  });

  it('is limited by the chunks that a manifest can list', () => {
    expect(refusalOfWeights(BERT, withChunks(1024))).toContain('shards.chunkBytes to at least 6684');
    expect(refusalOfWeights(BERT, withChunks(6684))).toBeUndefined();
  });

  it('ends at the limit on any validator', () => {
    expect(maxWeightsOf(withChunks(MAX_CHUNK_BYTES))).toBe(MAX_CODE_WEIGHTS);
    expect(refusalOfWeights(MAX_CODE_WEIGHTS + 1, LARGE)).toContain('the limit is 17,179,869,184');
  });

  const roomsOf = (finished: readonly string[] = [], foreignSeats = 0) =>
    codeRooms({
      world: DEFAULT,
      volume: { size: Number.POSITIVE_INFINITY },
      modelOf: () => ({}),
      isFinished: (uid) => finished.includes(uid),
      foreignSeats: () => foreignSeats,
    });

  it('counts the seats of other owners as senders', () => {
    expect(roomsOf([], 6).of({ uid: 'first', spec }).now(2).validators).toBe(8);
  });

  it('is shared with other Models until they have finished', () => {
    const finished: string[] = [];
    const rooms = roomsOf(finished);
    const [first, second] = [rooms.of({ uid: 'first', spec }), rooms.of({ uid: 'second', spec })];
    first.take(1e7, 2);
    expect(refusalOfWeights(1e7, first.now(2))).toBeUndefined();
    expect(refusalOfWeights(1e7, second.now(2))).toContain('beside the other Models');
    finished.push('first');
    expect(refusalOfWeights(1e7, second.now(2))).toBeUndefined();
  });

  it.each<[string, Link['ask']]>([
    ['names their number', async () => ({ result: { weights: BERT } })],
    [
      'sends them all the same',
      async ({ place }) => Promise.resolve(place!.check([], BERT)).then(() => ({ result: {} })),
    ],
  ])('refuses too many weights of code that %s', async (_, ask) => {
    const link = { ask, broken: new AbortController().signal, close: () => undefined };
    const model = { uid: 'uid', name: 'bert', spec, probeSeed: 1 };
    const code = codeOverLink(link, model, spec.code!, { room: roomsOf().of(model), folder: '' });
    await expect(code.start({ index: 0, of: 2 })).rejects.toThrow('Set resources.limits.memory');
  });
});
