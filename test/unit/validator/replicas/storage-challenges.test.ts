import { expect, it } from 'vitest';
import {
  answerChallenge,
  BufferMap,
  CHALLENGE_PROTOCOL,
  type ChunkStore,
  cidOf,
  DAG_CBOR,
  type Holdings,
} from '../../../../src/network/chunks/index.ts';
import { Neighbours } from '../../../../src/validator/neighbours.ts';
import { storageChallenges } from '../../../../src/validator/replicas/storage-challenges.ts';
import { NOW, receivedReport } from '../../operator/cluster.ts';

const bytes = Uint8Array.of(1, 2, 3);
const version = cidOf(Uint8Array.of(0), DAG_CBOR);
const holding = { cid: version, map: BufferMap.of(1, [0]), manifest: { chunks: [cidOf(bytes)] } };

/** What a peer reports before a challenge, if anything, and whether it has the chunk. */
type Step = readonly [report: 'claims' | 'gave up' | 'silent', hasChunk: boolean];

it.each<[string, readonly Step[], readonly string[]]>([
  ['has its chunk passes', [['claims', true]], ['passed']],
  [
    'has deleted a chunk between two reports loses nothing',
    [
      ['claims', false],
      ['silent', false],
      ['gave up', false],
    ],
    [],
  ],
  [
    'has fetched it again passes',
    [
      ['claims', false],
      ['claims', true],
    ],
    ['passed'],
  ],
  [
    'goes on claiming a chunk that it lacks fails',
    [
      ['claims', false],
      ['claims', false],
    ],
    ['failed'],
  ],
])('a peer that %s', async (_, steps, expected) => {
  const neighbours = new Neighbours(() => 0);
  const verdicts: string[] = [];
  let theirs: Uint8Array | undefined;
  const theirStore = { get: async () => theirs } as unknown as ChunkStore;
  const { request, reply } = CHALLENGE_PROTOCOL;
  const ask = storageChallenges({
    overlay: {
      request: async (peer, _protocol, sent) =>
        reply.encode(await answerChallenge(theirStore, peer, request.decode(sent))),
    },
    store: { get: async () => bytes },
    holdings: { list: () => [holding] } as unknown as Holdings,
    neighbours,
    peers: () => ['anna'],
    reputation: { challengePassed: () => verdicts.push('passed'), challengeFailed: () => verdicts.push('failed') },
    random: () => 0,
    nonce: (length) => new Uint8Array(length),
  });
  for (const [said, hasChunk] of steps) {
    const held =
      said === 'claims' ? [{ model: 'm', cid: version.toString(), chunks: 1, bitmap: holding.map.bits() }] : [];
    if (said !== 'silent') neighbours.onReport('anna', { ...receivedReport('anna', NOW).report, held });
    theirs = hasChunk ? bytes : undefined;
    await ask(new AbortController().signal);
  }
  expect(verdicts).toEqual(expected);
});
