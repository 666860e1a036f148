import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../../../../src/lib/codec/index.ts';
import { cidOf } from '../../../../../../src/network/chunks/index.ts';
import type { EmbeddingPeers } from '../../../../../../src/validator/learn/data/embeddings/embedding-peers.ts';
import { PATIENCE_MS, PartExchange } from '../../../../../../src/validator/learn/data/embeddings/part-exchange.ts';

const PARTS = Array.from({ length: 6 }, (_, index) => ({ key: String(index), bytes: 4 }));
const BLOCKS = PARTS.map((_, index) => new Uint8Array(4).fill(index));

interface Given {
  /** Whether a peer has a part at a time. By default, each has those that are assigned to it. */
  readonly has?: (peer: string, index: number, now: number) => boolean;
  readonly peers?: Partial<EmbeddingPeers>;
  readonly isWrong?: (index: number) => boolean;
  readonly kept?: readonly number[];
  readonly mayWait?: boolean;
}

/** What validator a of a, b and c does to get all parts. */
async function gathered(given: Given = {}) {
  const { has = (peer, index) => 'abc'[index % 3] === peer, isWrong, mayWait = true } = given;
  const kept = new Set(given.kept?.map(String));
  const [computed, blamed]: [number[], string[]] = [[], []];
  let now = 0;
  const exchange = new PartExchange(PARTS, {
    self: 'a',
    validators: () => ['a', 'b', 'c'],
    peers: {
      providers: async () => [],
      offer: async (peer) => BLOCKS.map((block, index) => (has(peer, index, now) ? cidOf(block) : null)),
      block: async (_peer, cid) => BLOCKS.find((block) => cidOf(block).equals(cid)),
      ...given.peers,
    },
    has: async (key) => kept.has(key),
    onWrong: (peer) => blamed.push(peer),
    monotonic: () => now,
    sleep: async (milliseconds) => {
      now += milliseconds;
    },
    signal: new AbortController().signal,
  });
  for (let work = await exchange.next(mayWait); work !== undefined; work = await exchange.next(mayWait)) {
    const isRefused = work.received !== undefined && isWrong?.(work.index) === true;
    if (isRefused) exchange.refuse();
    if (isRefused || work.received === undefined) computed.push(work.index);
    else expect(work.received).toEqual(BLOCKS[work.index]);
    kept.add(String(work.index));
  }
  return { computed, blamed, kept: kept.size, waited: now };
}

describe('a validator that needs the embeddings of shared data', () => {
  it('computes its share and fetches the rest', async () => {
    expect(await gathered()).toEqual({ computed: [0, 3], blamed: [], kept: 6, waited: 0 });
  });

  it('resumes with the parts that it has kept', async () => {
    expect(await gathered({ kept: [0, 1] })).toMatchObject({ computed: [3], kept: 6 });
  });

  it('computes nothing if a provider in the DHT has everything', async () => {
    const given = { has: (peer: string) => peer === 'd', peers: { providers: async () => ['d'] } };
    expect(await gathered(given)).toMatchObject({ computed: [], kept: 6, waited: 0 });
  });

  it('waits for validators as long as they advance', async () => {
    const has: Given['has'] = (peer, index, now) =>
      'abc'[index % 3] === peer && now >= (index < 3 ? 0.75 : 1.5) * PATIENCE_MS;
    expect(await gathered({ has })).toMatchObject({ computed: [0, 3], kept: 6, waited: 1.5 * PATIENCE_MS });
    expect(await gathered({ has, mayWait: false })).toMatchObject({ kept: 2, waited: 0 });
  });

  it('computes the parts that do not come', async () => {
    const { waited, ...rest } = await gathered({ has: (peer, index) => peer === 'b' && index % 3 === 1 });
    expect(rest).toEqual({ computed: [0, 3, 2, 5], blamed: [], kept: 6 });
    expect(waited).toBeCloseTo(PATIENCE_MS, -4);
  });

  it('blames the sender of wrong embeddings, and takes no more from it', async () => {
    const outcome = await gathered({ isWrong: (index) => index === 1 });
    expect(outcome).toEqual({ computed: [0, 3, 1, 4], blamed: ['b'], kept: 6, waited: 0 });
  });

  it.each<[string, EmbeddingPeers['block'], string[]]>([
    ['too few bytes', async () => new Uint8Array(3), ['b', 'c']],
    ['a malformed reply', () => Promise.reject(new MalformedError('a block', 'it is none')), ['b', 'c']],
    ['nothing', async () => undefined, []],
  ])('computes the parts of peers that send %s', async (_what, block, blamed) => {
    expect(await gathered({ peers: { block } })).toEqual({ computed: [0, 3, 1, 2, 4, 5], blamed, kept: 6, waited: 0 });
  });
});
