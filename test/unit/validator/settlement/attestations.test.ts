import { expect, it, vi } from 'vitest';
import { type Attestation, toHex } from '../../../../src/market/chain/index.ts';
import type { BuiltVersion } from '../../../../src/network/chunks/index.ts';
import { Attestations } from '../../../../src/validator/settlement/attestations.ts';
import { chainOf, jobOf, word } from '../../market/settlement/fixtures.ts';
import { charterOf, silent, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const { uid } = digits();
const [older, better] = [version(2, 100), version(3, 200)];
const digestOf = ({ cid }: BuiltVersion) => toHex(cid.multihash.digest);

/** A validator that has both versions of a job's model. The period ends at the time 1000. */
function voter(best: BuiltVersion, meddle = (chunk: Uint8Array) => chunk) {
  const all = [better, older];
  const chunks = new Map(all.flatMap(({ chunks }) => chunks.map(({ cid, bytes }) => [String(cid), bytes] as const)));
  const attestations = new Attestations({
    charter: () => ({ ...charterOf([]), chain: chainOf({ work: [jobOf({ model: uid })] }) }),
    stored: {
      best: () => ({ cid: best.cid, age: best.manifest.age, updates: 0 }),
      newest: () => better,
      certified: () => all.map(({ cid, manifest }) => ({ cid, model: uid, age: manifest.age })),
      isLost: () => false,
    },
    store: { get: async (cid) => meddle(chunks.get(String(cid))!) },
    fetcher: {
      manifest: async (cid) => all.find((one) => one.cid.equals(cid))!.manifest,
      fetch: async () => undefined as never,
    },
    peers: () => [],
    now: () => 1000,
    log: silent,
  });
  attestations.look({ at: 1000, skewMs: 10 }, []);
  return attestations;
}

async function offerOf(attestations: Attestations): Promise<readonly Attestation[]> {
  await vi.waitUntil(() => attestations.offer().isComplete, { interval: 1, timeout: 10_000 });
  return attestations.offer().versions;
}

it('the best version is offered as the result of its job, and its blocks stay', async () => {
  const attestations = voter(older);
  expect(await offerOf(attestations)).toMatchObject([{ job: 1, version: digestOf(older), height: 100, pieces: 2 }]);
  expect(attestations.inUse()).toEqual([older.cid, ...older.manifest.chunks].map(String));
});

it('a version whose bytes are wrong is not offered', async () => {
  expect(await offerOf(voter(older, (chunk) => chunk.toReversed()))).toEqual([]);
});

it('a voter accepts only the best version, with all fields as it finds them', async () => {
  const attestations = voter(better);
  const [[right], [outdated]] = await Promise.all([offerOf(voter(better)), offerOf(voter(older))]);
  for (const one of [right!, outdated!]) expect(attestations.isChecked(one)).toBe(false);
  await attestations.stop();
  expect(attestations.isChecked(right!)).toBe(true);
  const wrong = [{ job: 0 }, { pieceRoot: word(1) }, { spec: word(1) }, { height: 1 }, { version: word(1) }, outdated];
  for (const change of wrong) expect(attestations.isChecked({ ...right!, ...change })).toBe(false);
});
