import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { BufferMap } from '../../../../src/network/chunks/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { assignedChunks, lastCopies } from '../../../../src/validator/replicas/placement.ts';

const PEERS = ['a', 'b', 'c', 'd'];
const version = { model: 'uid', cid: 'base', chunks: 12, isCertified: true };
/** Who has downloaded each chunk. */
const downloads = fc.array(fc.subarray(PEERS, { minLength: 1, maxLength: 2 }), { minLength: 12, maxLength: 12 });

it.each([1, 2])(
  'full volumes with one spare chunk exchange their shares for %i replicas, and lose no chunk',
  (replicas) => {
    const placements = PEERS.map((_, index) => ({
      model: 'uid',
      index,
      of: 4,
      holders: [...PEERS, ...PEERS].slice(index, index + replicas),
    }));
    const charter = { placements } as unknown as Charter;
    fc.assert(
      fc.property(downloads, (owners) => {
        const volumes = PEERS.map((peer) => ({
          peer,
          needed: assignedChunks(charter, version, peer),
          held: new Set(owners.flatMap((peers, chunk) => (peers.includes(peer) ? chunk : []))),
        }));
        for (let round = 0; round < version.chunks * replicas; round++) {
          // All decide at once, from the same reports.
          const reports = volumes.map(({ peer, held }) => [peer, new Set(held) as unknown as BufferMap] as const);
          for (const { peer, needed, held } of volumes) {
            const kept = lastCopies(charter, version, peer, new Map(reports.filter(([other]) => other !== peer)));
            for (const chunk of held) if (!needed.has(chunk) && !kept.has(chunk)) held.delete(chunk);
          }
          for (const { needed, held } of volumes)
            for (const chunk of needed)
              if (held.size <= needed.size && volumes.some((one) => one.held.has(chunk))) held.add(chunk);
        }
        expect(volumes.flatMap(({ needed, held }) => [...needed].filter((chunk) => !held.has(chunk)))).toEqual([]);
      }),
      { seed: 1 },
    );
  },
);
