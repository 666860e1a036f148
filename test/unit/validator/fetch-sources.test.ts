import { describe, expect, it } from 'vitest';
import type { AdapterPin } from '../../../src/api/index.ts';
import { MalformedError } from '../../../src/lib/codec/index.ts';
import { BLOCK_PROTOCOL, cidOf, fetchFromPeer } from '../../../src/network/chunks/index.ts';
import { RequestError } from '../../../src/network/overlay/index.ts';
import { ADAPTERS_PROTOCOL, peerSource } from '../../../src/validator/adapters/adapter-peers.ts';
import { embeddingPeers } from '../../../src/validator/learn/data/embeddings/embedding-peers.ts';
import { BASE_CHUNK_PROTOCOL, basePeers } from '../../../src/validator/pretrained/base-peers.ts';

const { signal } = new AbortController();
const BLOCK = Uint8Array.of(1, 2, 3);
const cid = cidOf(BLOCK);

/** An overlay whose peer has only one protocol. */
function answering(id: string, answer: (request: Uint8Array) => Uint8Array) {
  return {
    findProviders: async () => [],
    async request(peer: string, protocol: string, request: Uint8Array): Promise<Uint8Array> {
      if (protocol === id) return answer(request);
      const cause = Object.assign(new Error('no such protocol'), { name: 'UnsupportedProtocolError' });
      throw new RequestError('unreachable', { peer, protocol }, cause.message, cause);
    },
  };
}
const withBlock = (bytes: Uint8Array | undefined) =>
  answering(BLOCK_PROTOCOL.id, () => BLOCK_PROTOCOL.reply.encode(bytes));

describe('a chunk of a base', () => {
  const outcome = async (overlay: ReturnType<typeof answering>): Promise<string> =>
    (await fetchFromPeer(basePeers(overlay).chunks, 'peer', { cid })).kind;

  it.each([
    ['verified', BLOCK],
    ['wrong-bytes', Uint8Array.of(9)],
    ['absent', new Uint8Array()],
  ])('can be %s', async (kind, reply) => {
    expect(await outcome(answering(BASE_CHUNK_PROTOCOL.id, () => reply))).toBe(kind);
  });

  it('is asked for as a block if the peer has an earlier release', async () => {
    expect(await outcome(withBlock(BLOCK))).toBe('verified');
  });
});

describe('a block of embeddings', () => {
  const block = (overlay: ReturnType<typeof answering>) =>
    embeddingPeers(overlay, () => true).block('peer', cid, signal);

  it('is returned if it matches its CID, and is an error of its sender otherwise', async () => {
    expect(await block(withBlock(BLOCK))).toEqual(BLOCK);
    await expect(block(withBlock(Uint8Array.of(9)))).rejects.toThrow(MalformedError);
  });

  it('is missing if the peer lacks it or does not answer', async () => {
    expect(await block(withBlock(undefined))).toBeUndefined();
    expect(await block(answering('another', () => BLOCK))).toBeUndefined();
  });
});

describe('a file of an adapter', () => {
  const MIB = 2 ** 20;
  const file = new Uint8Array(2 * MIB + 5);
  const pin = { files: [{ path: 'weights', digest: 'sha256:0', bytes: file.length }] } as AdapterPin;
  const lengths = async (start: number, partBytes: number): Promise<number[]> => {
    const overlay = answering(ADAPTERS_PROTOCOL.id, (request) => {
      const { from } = ADAPTERS_PROTOCOL.request.decode(request);
      return file.subarray(from, from + partBytes);
    });
    return Array.fromAsync(
      peerSource(overlay, 'peer', pin).read(pin, 'weights', start, signal),
      ({ length }) => length,
    );
  };

  it('comes in parts, from where an earlier download has ended', async () => {
    expect(await lengths(2, MIB)).toEqual([MIB, MIB, 3]);
  });

  it('ends at a part that is too short, which would shift all bytes after it', async () => {
    await expect(lengths(0, MIB - 1)).rejects.toThrow(MalformedError);
  });
});
