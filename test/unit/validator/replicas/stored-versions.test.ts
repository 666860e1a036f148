import { describe, expect, it } from 'vitest';
import {
  type BuiltVersion,
  bestVersionOf,
  buildVersion,
  FetchStalledError,
  type Provenance,
} from '../../../../src/network/chunks/index.ts';
import { showsPlateau } from '../../../../src/validator/learn/stopping/early-stopping.ts';
import { StoredVersions } from '../../../../src/validator/replicas/stored-versions.ts';
import { EMPTY_HISTORY } from '../../../../src/validator/volume/history-store.ts';
import { LOAN_DATA } from '../../ml/data/own/loans.ts';
import { charterOf, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const digest = 'a'.repeat(64);
const run = { description: {}, sha256: { spec: digest, data: digest, validation: digest } };
const complete = (age: number, claims: Partial<Provenance>): BuiltVersion =>
  buildVersion({
    model: digits().uid,
    network: 'n',
    age,
    tensors: [],
    provenance: { ...run, updates: age, ...claims },
  });
const older = version(1, 50);
const best = complete(100, { validationLoss: 0.3, updates: 40 });
const newest = complete(900, { best: bestVersionOf(best.cid, best.manifest) });

/** A validator that has these certificates, newest first, and the manifests of all versions. No peer sends chunks. */
function validator(serving: string, certified: readonly BuiltVersion[], spec: object = {}, history = EMPTY_HISTORY) {
  const model = digits({ serving: { version: serving }, ...spec });
  const charter = { ...charterOf([]), models: [model] };
  const state = { charter, certified, manifests: [older, best, newest], isFleetComplete: true };
  const stalled = () => Promise.reject(new FetchStalledError('bafy', 1, 10_000, []));
  const stored = new StoredVersions({
    charter: () => state.charter,
    certificates: {
      list: () => state.certified.map(({ cid, manifest }) => ({ version: `${cid}`, age: manifest.age }) as never),
    },
    history: { of: () => history },
    store: { get: async () => undefined, has: () => true },
    holdings: { get: (cid) => state.manifests.find((built) => built.cid.equals(cid)) as never },
    fetcher: { manifest: stalled, fetch: stalled },
    peers: () => [],
    isFleetComplete: () => state.isFleetComplete,
  });
  return { stored, state, served: () => stored.served(model)?.age, kept: () => stored.kept().map(({ age }) => age) };
}

it('has not read all manifests while that of the best version is only on the volume', () => {
  const { stored, state } = validator('best', [newest]);
  expect(stored.hasReadManifests(digits().uid)).toBe(true);
  state.manifests = [newest];
  expect(stored.hasReadManifests(digits().uid)).toBe(false);
});

it('keeps the versions of a model that has left the charter only if the operator says so', () => {
  const history = { ...EMPTY_HISTORY, run: { digest, from: 0, best: { cid: `${older.cid}`, age: 50 } } };
  const { state, kept } = validator('best', [newest], {}, history);
  state.charter = { ...state.charter, models: [] };
  expect(kept()).toEqual([]);
  state.charter = { ...state.charter, members: [{ role: 'observer', keptModels: [digits().uid] } as never] };
  expect(kept()).toEqual([900, 100, 50]);
});

describe('the served version', () => {
  it('is the one that the newest names as the best, which is kept without its certificate', () => {
    const { served, kept } = validator('best', [newest]);
    expect([served(), kept()]).toEqual([100, [900, 100]]);
  });

  it('is the one that was chosen on own rows before a restart, also on a successor that never had its certificate', () => {
    const history = { ...EMPTY_HISTORY, run: { digest, from: 0, best: { cid: `${older.cid}`, age: 50 } } };
    expect(validator('best', [newest], { data: LOAN_DATA }, history).served()).toBe(50);
  });

  it('stays while the manifest of a newer version is on its way', () => {
    const { served, state } = validator('best', [best]);
    served();
    Object.assign(state, { certified: [newest], manifests: [best] });
    expect(served()).toBe(100);
  });

  it('is the newest one if that has format 1, and none before the first certificate or with latest', () => {
    const served = [validator('best', [older]), validator('best', []), validator('latest', [newest])];
    expect(served.map((one) => one.served())).toEqual([50, undefined, undefined]);
  });

  it('is the pinned one, which is kept too, and never another in its place', () => {
    const { served, kept } = validator(older.cid.toString(), [newest]);
    expect([served(), kept()]).toEqual([50, [900, 100, 50]]);
    expect(validator(version(1, 60).cid.toString(), [newest]).served()).toBeUndefined();
  });

  it('is the newest one if no validator has the best any more, but not because one is down', async () => {
    const { stored, state, served } = validator('best', [newest]);
    const read = () => expect(stored.read(best.cid, new AbortController().signal)).rejects.toThrow(FetchStalledError);
    state.isFleetComplete = false;
    await read();
    expect(served()).toBe(100);
    state.isFleetComplete = true;
    await read();
    expect(served()).toBe(900);
  });

  it('is the newest one if not even the manifest of the best can be fetched', async () => {
    const { stored, served } = validator('best', [newest]);
    await expect(stored.manifest(best.cid, new AbortController().signal)).rejects.toThrow(FetchStalledError);
    expect(served()).toBe(900);
  });
});

describe('early stopping', () => {
  const spec = (patience: number) => digits({ learning: { earlyStopping: { patience } } }).spec;

  it('counts the updates from the best weights to the newest version', () => {
    expect([860, 861].map((patience) => showsPlateau(spec(patience), run, newest.manifest))).toEqual([true, false]);
    expect([60, 61].map((patience) => showsPlateau(spec(patience), run, best.manifest))).toEqual([true, false]);
  });

  it('does not apply after a change of the data', () => {
    expect(showsPlateau(spec(1), { ...run, sha256: { ...run.sha256, data: 'b'.repeat(64) } }, newest.manifest)).toBe(
      false,
    );
  });
});
