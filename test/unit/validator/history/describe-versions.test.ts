import { CID } from 'multiformats/cid';
import { identity } from 'multiformats/hashes/identity';
import { expect, test } from 'vitest';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { listVersions, type VersionSources } from '../../../../src/validator/history/describe-versions.ts';

test('earlier versions have their metrics on the present rows where they can be measured, and the approved one those of its own', () => {
  const cids = [3, 2, 1].map((age) => CID.createV1(0x55, identity.digest(Uint8Array.of(age))));
  const ageOf = (cid: CID): number => cid.multihash.digest[0]!;
  const [approved, ...earlier] = cids.map((cid) => ({ cid: `${cid}`, age: ageOf(cid), metrics: { accuracy: 0.8 } }));
  const sources = {
    holdings: { get: (cid: CID) => ({ manifest: { v: 1, age: ageOf(cid) } }) },
    certificates: { list: () => [] },
    times: { of: () => 0 },
    stored: { list: () => cids.map((cid) => ({ cid })), selectedOf: () => cids, isWithdrawn: () => false },
    measured: {
      metricsOf: (cid: string) => (cid === `${cids[2]}` ? undefined : { accuracy: 0.2 }),
      scoreOf: () => undefined,
    },
    tasks: new Map(),
  } as unknown as VersionSources;
  const listed = listVersions({ uid: 'model' } as CharterModel, { v: 1, approved: approved!, earlier }, sources);
  expect(listed.map(({ metrics }) => metrics?.accuracy)).toEqual([0.8, 0.2, 0.8]);
});
