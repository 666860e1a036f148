import { describe, expect, it } from 'vitest';
import { completeSpec, ModelSpec, TrainingSpec } from '../../../../../src/api/index.ts';
import { FIELDS } from '../../../../../src/api/model/fields.ts';
import { costOf } from '../../../../../src/cli/network/model-cost.ts';
import { agreedSpecOf, changeProblems, modelProblems } from '../../../../../src/network/joint/index.ts';
import { dataSha256Of, runOfLearner } from '../../../../../src/validator/learn/run/training-run.ts';
import { withLocalFields } from '../signed-spec.ts';
import { AGREED, CODE, LOCAL } from './agreed-code.ts';

function digestsOf(given: ModelSpec) {
  const spec = TrainingSpec.parse(completeSpec(given));
  const learner = { input: undefined, code: { rounds: 7, frozen: undefined, baselineLoss: 1 } };
  return runOfLearner(spec, learner, dataSha256Of(spec, { data: new Uint8Array() }))?.sha256;
}

describe('a Model with code in an agreement', () => {
  it('is accepted with rounds and tensors', () => {
    expect(modelProblems(AGREED)).toEqual([]);
  });

  it('shows its owners the download of its first weights before they sign', async () => {
    const from = { url: 'https://models.example/manifest.cbor', sha256: 'a'.repeat(64) };
    const { spec } = agreedSpecOf({ code: CODE, architecture: { from } });
    const cost = await costOf({ uid: 'uid', name: 'loans', spec }, async () => 'not asked');
    expect(cost).toMatchObject({ problems: [], downloads: [from.url] });
  });

  it('has no other agreed field than these and the digest of an image', () => {
    const fields = [...FIELDS.values()].filter(({ parent }) => parent === 'code');
    const names = (sharing: string) => fields.filter((one) => one.sharing === sharing).map(({ path }) => path.slice(5));
    expect(names('agreed')).toEqual(['best', 'rounds', 'tensors', 'imageDigest']);
    expect(names('local').toSorted()).toEqual(Object.keys(LOCAL).toSorted());
  });

  it.each(Object.entries(LOCAL))('is refused with code.%s, which would not reach a Model either', (name, value) => {
    const spec = { ...AGREED, code: { ...CODE, [name]: value } };
    expect(modelProblems(spec)).toEqual([`code.${name} is not part of an agreement: remove it.`]);
    expect(withLocalFields(spec, {}).code).toEqual(CODE);
    expect(withLocalFields({ ...spec, ofNewerRelease: true }, {}).code).toEqual(CODE);
  });

  it.each([
    ['code.tensors is required', { code: { rounds: 7 } }],
    ['code.rounds is required', { code: { tensors: CODE.tensors } }],
    ['has 1000000000000 weights', { code: { ...CODE, tensors: { shapes: { w: [1e6, 1e6] } } } }],
    ['learning.fanout cannot be used', agreedSpecOf({ code: CODE, learning: { fanout: 2 } }).spec],
    ['learning.merge cannot be used', agreedSpecOf({ code: CODE, learning: { merge: 'mean' } }).spec],
  ])('is refused with the words "%s"', (words, spec) => {
    expect(modelProblems(spec)).toEqual([expect.stringContaining(words)]);
  });

  it('is refused as a job', () => {
    expect(modelProblems(AGREED, 'job')).toEqual([expect.stringContaining('code cannot be used in a job')]);
  });

  it("takes an owner's code, which changes no digest", () => {
    const own = withLocalFields(AGREED, { code: { ...LOCAL, rounds: 99 } });
    expect(own.code).toEqual({ ...CODE, ...LOCAL });
    expect(digestsOf(own)).toEqual(digestsOf(withLocalFields(AGREED, {})));
  });

  it('is unlike the Model of one owner, in which other code begins another run', () => {
    const dataOf = (rate: string) => digestsOf(ModelSpec.parse({ code: { ...LOCAL, config: { rate } } }))?.data;
    expect(dataOf('0.1')).not.toBe(dataOf('0.2'));
  });

  it('goes on with more rounds, and starts again with other tensors', () => {
    const model = { uid: 'uid', name: 'app', spec: AGREED };
    const problems = (code: object) =>
      changeProblems(
        { ...model, spec: agreedSpecOf({ code: { ...CODE, ...code }, learning: { strategy: 'gossip' } }).spec },
        { v: 1, name: 'ward', number: 1, owners: [], models: [model] },
      );
    expect(problems({ rounds: 9 })).toEqual([]);
    expect(problems({ tensors: { shapes: { w: [1] } } })).toEqual([expect.stringContaining('code.tensors cannot be')]);
  });
});
