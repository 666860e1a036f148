import { expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { UNENCODABLE } from '../../../../src/lib/codec/index.ts';
import { modelProblems } from '../../../../src/network/joint/index.ts';
import type { Model } from '../../../../src/operator/kinds.ts';
import { fittingModels } from '../../../../src/operator/model/charter-room.ts';
import { tooLarge } from '../../../../src/operator/model/plan.ts';
import { falseCondition, updateConditions } from '../../../../src/operator/reconcile/conditions.ts';

const specWith = (note: unknown) => ({
  architecture: { layers: [{ class_name: 'Dense', config: { note } }] },
  data: { source: { builtin: 'digits' } },
});
const model = (name: string, note: unknown = 1) =>
  ({ metadata: { name, uid: name }, spec: ModelSpec.parse(specWith(note)) }) as Model;
const LINK = { '/': 1, bytes: 1 };

it.each([
  ['cannot be encoded', LINK, 'cannot be sent'],
  ['cannot be decoded', { a: 1, '\ufeffa': 1 }, 'cannot be sent'],
  ['is too large only as CBOR', new Array(120_000).fill(0.1), 'Shorten'],
])('a Model that %s is left out of the charter, and says why', (_, note, words) => {
  const [bad, good] = [model('a', note), model('b')];
  expect(fittingModels([bad, good])).toEqual([good]);
  expect(tooLarge(bad, [bad, good])).toEqual([{ reason: 'SpecInvalid', message: expect.stringContaining(words) }]);
});

it('the 257th Model is left out, and says why', () => {
  const models = Array.from({ length: 257 }, (_, at) => model(`m${1000 + at}`));
  expect(tooLarge(models[255]!, models)).toEqual([]);
  expect(tooLarge(models[256]!, models)[0]?.message).toContain('can have 256 models');
});

it('an agreement cannot have a model that cannot be encoded', () => {
  expect(modelProblems(specWith(LINK))).toEqual([UNENCODABLE]);
});

it('a condition that quotes a spec cannot steer a terminal, and fits its schema', () => {
  const quoted = falseCondition('Ready', 'SpecInvalid', `\u001b[2J\u202e${'\u{1f600}'.repeat(3000)}`);
  expect(updateConditions([], [quoted], 1, 0)[0]?.message).toBe(` [2J ${'\u{1f600}'.repeat(2045)}\ufffd`);
});
