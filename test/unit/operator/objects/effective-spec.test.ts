import { describe, expect, it } from 'vitest';
import { type Model, ModelSpec, type ModelStatus } from '../../../../src/api/index.ts';
import { modelStatus } from '../../../../src/operator/model/status.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';

const PINNED = `bafy${'a'.repeat(55)}`;
const OF_0_2_0: ModelStatus = { observedGeneration: 1, ready: 'yes' };

const model = (status?: ModelStatus, version?: string): Model => ({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'Model',
  metadata: { name: 'digits' },
  spec: ModelSpec.parse({ data: { source: { builtin: 'digits' } }, ...(version && { serving: { version } }) }),
  ...(status === undefined ? {} : { status }),
});
const statusOf = (one: Model): ModelStatus =>
  modelStatus({ model: one, now: 0, learners: [], shards: [], version: undefined, listening: true, curve: [] });
const served = (one: Model): string => effectiveSpec(one).serving?.version ?? 'latest';

describe('a Model without serving.version', () => {
  it('serves the best version if it is new, before and after its first status', () => {
    expect(served(model())).toBe('best');
    expect(served(model(statusOf(model())))).toBe('best');
  });

  it('keeps its spec in the charter if an earlier release has reconciled it', () => {
    const old = model(OF_0_2_0);
    expect(effectiveSpec(old)).toEqual(old.spec);
    expect(effectiveSpec(model(statusOf(old)))).toEqual(old.spec);
  });

  it.each([
    ['best', undefined],
    ['latest', OF_0_2_0],
  ])('returns to %s after it was pinned', (expected, first) => {
    const pinned = model(first, PINNED);
    expect(served(pinned)).toBe(PINNED);
    expect(served(model(statusOf(pinned)))).toBe(expected);
  });
});
