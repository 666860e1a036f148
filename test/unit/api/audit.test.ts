import { describe, expect, it } from 'vitest';
import { ModelSpec, unauditedBySpec } from '../../../src/api/index.ts';
import { agreedSpecOf } from '../../../src/network/joint/index.ts';
import { encodedModels } from '../../../src/network/membership/charter-schemas.ts';

const data = { source: { builtin: 'digits' } };

describe('the fields of audits', () => {
  it('are hidden from releases that would ignore them', () => {
    const isWrapped = (more: object) => {
      const model = { uid: 'u', name: 'm', generation: 1, probeSeed: 1, spec: ModelSpec.parse({ data, ...more }) };
      return 'v2' in encodedModels([model])[0]!.spec;
    };
    expect([{ learning: { audit: {} } }, { serving: { receipts: 'always' } }].map(isWrapped)).toEqual([true, true]);
    expect([{}, { serving: { receipts: 'onRequest' } }].map(isWrapped)).toEqual([false, false]);
  });

  it('are agreed for training, and local for serving', () => {
    const { spec, removed } = agreedSpecOf({ data, learning: { audit: {} }, serving: { receipts: 'always' } });
    expect([spec.learning, removed]).toMatchObject([{ audit: {} }, ['serving']]);
  });

  it('need data', () => {
    const spec = { task: 'embedding', architecture: { pretrained: { hub: 'gpt2' } }, learning: { audit: {} } };
    expect(ModelSpec.safeParse(spec).error?.message).toContain('learning.audit needs data');
  });

  it('call private rows unaudited only if audits are asked for', () => {
    const reasonOf = (learning: object) =>
      unauditedBySpec(ModelSpec.parse({ data: { ...data, partition: 'own' }, learning }))?.reason;
    expect([reasonOf({ audit: {} }), reasonOf({})]).toEqual(['PrivateRows', undefined]);
  });
});
