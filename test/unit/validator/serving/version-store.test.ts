import { describe, expect, it } from 'vitest';
import type { Report } from '../../../../src/network/overlay/index.ts';
import { versionStoreOf } from '../../../../src/validator/serving/version-store.ts';
import { digits } from '../flock.ts';

const model = digits();

/** A validator with an empty volume, whose charter names no version. */
function setUp() {
  const state = { now: 0, reports: new Map<string, object>() };
  const store = versionStoreOf({
    stored: { hasHadVersion: () => false } as never,
    retired: () => [],
    otherTrainers: () => ['one', 'two'],
    neighbours: { report: (peer) => state.reports.get(peer) as Report | undefined },
    clock: { monotonic: () => state.now },
  });
  const hear = (peer: string, fields: object = {}) =>
    state.reports.set(peer, { models: [{ uid: model.uid, ...fields }] });
  return { state, hear, hasHadVersion: () => store.hasHadVersion(model) };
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
