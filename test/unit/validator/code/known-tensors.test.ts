import { expect, it } from 'vitest';
import { localSpecOf } from '../../../../src/cli/train/code/local-run.ts';
import { knownTensorsOf, type TensorSources } from '../../../../src/validator/code/known-tensors.ts';
import { startOnce } from '../../../../src/validator/code/start-once.ts';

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

it('code that a command checks against an agreement is told its tensors, as on a validator', async () => {
  const started = startOnce(localSpecOf({}, { shapes: { agreed: [1] } }), async ({ url, token }) => {
    throw await (await fetch(`${url}/v1/tensors`, { headers: { authorization: `Bearer ${token}` } })).json();
  });
  await expect(started).rejects.toEqual({ names: ['agreed'], fixed: true });
});
