import { describe, expect, it } from 'vitest';
import { type BackendName, BackendUnavailableError } from '../../../../../src/ml/learning/index.ts';
import { createEngine } from '../../../../../src/ml/learning/thread/engine.ts';
import { prepare } from '../../../../../src/ml/learning/thread/prepare.ts';
import type { Prepared } from '../../../../../src/ml/learning/thread/prepared.ts';
import { joinStateBudget, stateBudget } from '../../../../../src/ml/learning/thread/state-budget.ts';
import { trainingBackend } from '../../../../../src/ml/learning/thread/training-backend.ts';
import { auditedSpec, type SpecChanges, tableOf } from '../../../../fault/audits/machine.ts';
import { wasm } from '../fleet.ts';

describe('the backend of an audited model', () => {
  it.each<[BackendName | undefined, BackendName | undefined, BackendName]>([
    [undefined, undefined, 'wasm'],
    [undefined, 'tensorflow', 'wasm'],
    [undefined, 'tensorflow-gpu', 'tensorflow-gpu'],
    ['tensorflow', 'tensorflow', 'tensorflow'],
  ])('is, if %s is wanted and TensorFlow gives %s, %s', async (wanted, native, expected) => {
    const load = async (name: BackendName | undefined) => {
      if (name === 'wasm') return { name };
      if (native === undefined) throw new BackendUnavailableError('not installed');
      return { name: native };
    };
    expect(await trainingBackend(auditedSpec(), wanted, load)).toEqual({ name: expected });
  });

  it.each<[string | undefined, SpecChanges, Partial<Prepared>]>([
    [undefined, { learning: { audit: undefined } }, {}],
    ['NativeRuntime', {}, { backend: 'tensorflow' }],
    ['InexactModel', {}, { inexact: 'It is quantized.' }],
    ['UserRows', { data: { users: {} } }, {}],
  ])('trains without claims, for the reason %s', async (reason, changes, differences) => {
    const given = {
      ...{ partition: { index: 0, of: 1 }, data: tableOf(1), audit: { validator: 'a', run: 1 } },
      model: { uid: 'uid', name: 'rows', spec: auditedSpec(changes), probeSeed: 1 },
    };
    const engine = await createEngine(wasm, given, async (...of) => ({ ...(await prepare(...of)), ...differences }));
    expect(engine.update().age).toBe(3);
    expect(engine.audit).toEqual(reason && { unaudited: { reason, message: expect.any(String) } });
    expect([engine.takeClaims(), engine.maxStateBytes]).toEqual([[], 0]);
  });
});

describe('the memory for start states', () => {
  it('is a sixth of the limit, shared between the audited models', () => {
    const MiB = 2 ** 20;
    const [first, second] = [new AbortController(), new AbortController()];
    const budget = stateBudget(joinStateBudget(first.signal), 768 * MiB);
    joinStateBudget(second.signal);
    expect(budget()).toBe(64 * MiB);
    second.abort();
    expect(budget()).toBe(128 * MiB);
    first.abort();
  });
});
