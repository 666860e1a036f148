import { describe, expect, it } from 'vitest';
import { type InputClaim, inputOf, inputSchema } from '../../../../src/client/pull/agree-input.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { digits } from '../../validator/flock.ts';

describe('how the input is scaled', () => {
  const own: CharterModel = digits({ data: { source: { builtin: 'spambase' }, classes: 2 } });
  const honest: InputClaim = { columns: 2, scaling: { factor: [1, 2], offset: [3, 4] } };
  const lie: InputClaim = { columns: 2, scaling: { factor: [9, 9], offset: [3, 4] } };

  it('is what more than half of the validators say, and is said to be unsigned', () => {
    expect(inputOf([honest, lie, honest], own)).toEqual({ input: honest, from: 'validators', agreed: 2, asked: 3 });
  });

  it.each<[string, readonly InputClaim[], string]>([
    ['nobody has the model loaded', [], 'scaling of its input is unknown'],
    ['half of them say otherwise', [honest, lie], 'disagree'],
    ['the numbers are not as many as the columns', [{ ...honest, columns: 3 }], 'disagree'],
  ])('is not known where %s', (_what, claims, why) => {
    const outcome = inputOf(claims, own);
    expect('refusal' in outcome && outcome.refusal).toContain(why);
  });

  it('is what the charter says where the spec has a scale, whatever validators say', () => {
    const claim: InputClaim = { columns: 64, scaling: { factor: 7 } };
    expect(inputOf([claim], digits())).toEqual({
      input: { columns: 64, scaling: { factor: 0.0625 } },
      from: 'charter',
      agreed: 1,
      asked: 1,
    });
  });

  it('tells also how records are arranged, and the layers that the spec only points to', () => {
    const layers = [{ class_name: 'Dense' as const, config: { units: 10 } }];
    const claim: InputClaim = { columns: 64, shape: [8, 8, 1], layers, scaling: { factor: 7 } };
    expect(inputOf([claim], digits())).toMatchObject({
      input: { shape: [8, 8, 1], layers, scaling: { factor: 0.0625 } },
    });
    expect(inputOf([{ ...claim, shape: [8, 9] }], digits())).toHaveProperty('refusal');
  });
});

describe('what columns and classes mean', () => {
  const own: CharterModel = digits({ data: { source: { builtin: 'spambase' }, classes: 2 } });
  const input: InputClaim = { columns: 3, scaling: { factor: 1 } };
  const schema = {
    columns: [{ kind: 'number', name: 'weight' } as const, { kind: 'category', categories: ['a', 'b'] } as const],
    classes: ['cat', 'dog'],
  };

  it('is what more than half of the validators say', () => {
    const found = inputOf([{ ...input, schema }, input, { ...input, schema }], own);
    expect(found).toEqual({ input, schema, from: 'validators', agreed: 3, asked: 3 });
  });

  it.each<[string, readonly InputClaim[]]>([
    ['half of the validators do not say it', [{ ...input, schema }, input]],
    ['it does not fit the input', [{ ...input, schema: { columns: [{ kind: 'number' }] } }]],
  ])('is left out if %s', (_what, claims) => {
    expect(inputOf(claims, own)).toMatchObject({ input });
    expect(inputOf(claims, own)).not.toHaveProperty('schema');
  });

  it('is left out if a later release describes it in another way', () => {
    const later = { ...input, schema: { columns: [{ kind: 'place' }] } };
    expect(inputSchema.parse(later)).toEqual({ ...input, schema: undefined });
  });
});
