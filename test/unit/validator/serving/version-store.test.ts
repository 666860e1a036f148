import { describe, expect, it } from 'vitest';
import type { Report } from '../../../../src/network/overlay/index.ts';
import { versionStoreOf } from '../../../../src/validator/serving/version-store.ts';
import { digits } from '../flock.ts';

const model = digits();

/** A validator with an empty volume, whose charter names no version. */
function setUp() {
  const state = { now: 0, age: 200, served: 'old', reports: new Map<string, object>() };
  const store = versionStoreOf({
    stored: { hasHadVersion: () => false, served: () => ({ cid: state.served }) } as never,
    retired: () => [],
    certifiedAge: () => state.age,
    otherTrainers: () => ['one', 'two'],
    neighbours: { report: (peer) => state.reports.get(peer) as Report | undefined },
    clock: { monotonic: () => state.now },
  });
  const hear = (peer: string, fields: object = {}) =>
    state.reports.set(peer, { models: [{ uid: model.uid, ...fields }] });
  return { store, state, hear, hasHadVersion: () => store.hasHadVersion(model) };
}

describe('whether a model has had a version', () => {
  it('is not known until all other trainers are heard', () => {
    const { hear, hasHadVersion } = setUp();
    hear('one');
    expect(hasHadVersion()).toBeUndefined();
    hear('two');
    expect(hasHadVersion()).toBe(false);
  });

  it('is known as soon as one reports a version', () => {
    const { hear, hasHadVersion } = setUp();
    hear('one', { certified: { age: 200 } });
    expect(hasHadVersion()).toBe(true);
  });

  it('is decided without those that stay silent', () => {
    const { state, hasHadVersion } = setUp();
    state.now = 10_000;
    expect(hasHadVersion()).toBe(false);
  });
});

describe.each([
  ['with a gate', { approved: { version: 'new', age: 400 }, earlier: [] }],
  ['without a gate', { earlier: [{ version: 'old', age: 200 }] }],
])('a version that was replaced %s', (_what, history) => {
  const later = { ...model, certified: { version: 'new', age: 400 }, history };
  const old = { cid: 'old', age: 200 };

  it('is outdated on a validator that was away, until that has caught up', () => {
    const { store, state } = setUp();
    expect(store.isOutdated?.(model, old)).toBe(false);
    state.age = 400;
    expect([old, { cid: 'new', age: 400 }].map((one) => store.isOutdated?.(later, one))).toEqual([true, false]);
    state.now = 3_600_000;
    expect(store.isOutdated?.(later, old)).toBe(true);
    expect(store.isOutdated?.({ ...later, isLost: true }, old)).toBe(false);
    state.served = 'new';
    expect(store.isOutdated?.(later, old)).toBe(false);
  });

  it('goes on answering on a running one until the next is loaded', () => {
    const { store, state } = setUp();
    store.isOutdated?.(model, old);
    state.now = 60_000;
    expect(store.isOutdated?.(later, old)).toBe(false);
  });

  it('can return at once on one that has missed nothing', () => {
    const { store, state } = setUp();
    state.age = 400;
    expect(store.isOutdated?.(later, old)).toBe(false);
  });
});
