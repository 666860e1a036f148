import { expect, it } from 'vitest';
import { knownTensorsOf, type TensorSources } from '../../../../src/validator/code/known-tensors.ts';

const named = (name: string, age = 0) => ({ age, tensors: [{ name }] });
const trained = [named('earlier', 5), undefined, named('later', 7)];
const known = (sources: Partial<TensorSources>) =>
  knownTensorsOf({ agreed: undefined, restored: undefined, trained: [], ...sources });

it('a Model has the tensors of its latest weights, and may get more', () => {
  expect(known({})).toEqual({ names: [], fixed: false });
  expect(known({ trained })).toEqual({ names: ['later'], fixed: false });
});

it('an agreement and a restored version fix the tensors', () => {
  const restored = named('restored');
  expect(known({ trained, restored })).toEqual({ names: ['restored'], fixed: true });
  expect(known({ trained, restored, agreed: { shapes: { agreed: [1] } } })).toEqual({ names: ['agreed'], fixed: true });
});
