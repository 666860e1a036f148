import { describe, expect, it } from 'vitest';
import {
  answerChallenge,
  CHALLENGE_PROTOCOL,
  ChunkStore,
  challenge,
  challengeProof,
  cidOf,
} from '../../../../src/network/chunks/index.ts';
import { fastClock, folder, inProcessNetwork } from './fixtures.ts';

const bytes = new TextEncoder().encode('held by everybody');
const nonce = new Uint8Array(32).fill(5);
const cid = cidOf(bytes);

async function responder(self: string, holds: boolean): Promise<(request: Uint8Array) => Promise<Uint8Array>> {
  const store = await ChunkStore.open(await folder());
  if (holds) await store.put(bytes);
  const { request, reply } = CHALLENGE_PROTOCOL;
  return async (bytes) => reply.encode(await answerChallenge(store, self, request.decode(bytes)));
}

describe('a storage challenge', () => {
  it('is passed by a peer with the chunk and failed by one without; no answer counts as neither', async () => {
    const network = inProcessNetwork(
      { holder: await responder('holder', true), bare: await responder('bare', false) },
      fastClock(),
    );
    const ask = (peer: string) => challenge({ network, peer, cid, bytes, nonce, timeoutMs: 100 });
    expect(await ask('holder')).toBe('passed');
    expect(await ask('bare')).toBe('failed');
    expect(await ask('nobody')).toBe('no-answer');
  });

  it('cannot be passed with the answer of another holder', async () => {
    const network = inProcessNetwork({ cheat: await responder('holder', true) }, fastClock());
    expect(await challenge({ network, peer: 'cheat', cid, bytes, nonce })).toBe('failed');
  });

  it('cannot be passed with random bytes', async () => {
    const network = inProcessNetwork(
      { a: async () => new Uint8Array([0xff]), b: async () => challengeProof(nonce, 'b', bytes) },
      fastClock(),
    );
    expect(await challenge({ network, peer: 'a', cid, bytes, nonce })).toBe('failed');
    expect(await challenge({ network, peer: 'b', cid, bytes, nonce })).toBe('failed');
  });

  it('has a different answer for each nonce', () => {
    expect(challengeProof(nonce, 'a', bytes)).not.toEqual(challengeProof(new Uint8Array(32), 'a', bytes));
  });

  it('refuses a malformed request', async () => {
    await expect((await responder('a', true))(new Uint8Array(300))).rejects.toThrow(/at most 256/);
  });
});
