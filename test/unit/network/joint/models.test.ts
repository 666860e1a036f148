import { describe, expect, it } from 'vitest';
import { completeSpec, WrittenSpec, withValue } from '../../../../src/api/index.ts';
import { MAX_WEIGHTS } from '../../../../src/ml/learning/model/layer-sizes.ts';
import { agreedSpecOf, modelProblems, signedModelOf } from '../../../../src/network/joint/index.ts';
import { MAX_AGREED_WEIGHTS } from '../../../../src/network/joint/model-size.ts';
import { MODEL, SPEC } from './owners.ts';
import { withLocalFields } from './signed-spec.ts';

const withData = (data: object) => ({ data: { ...SPEC.data, ...data } });
const dense = (units: number) => ({ class_name: 'Dense', config: { units } });
const onBase = (pretrained: object) => ({
  architecture: { pretrained },
  data: { partition: 'own', text: ['note'], schema: { classes: ['no', 'yes'] } },
});
const revision = 'a'.repeat(40);

it('reads a stored agreement that has a removed field', () => {
  const { spec } = agreedSpecOf(SPEC);
  const stored = withValue(spec, 'learning.inRounds', false);
  expect([modelProblems(stored), signedModelOf({ spec: stored })]).toEqual([[], signedModelOf({ spec })]);
});

describe('a model of an agreement', () => {
  it.each([[MODEL.spec], [agreedSpecOf(onBase({ hub: 'some/model', revision })).spec]])('is accepted', (spec) => {
    expect(modelProblems(spec)).toEqual([]);
  });

  it.each([
    ['data.source.upload', withData({ source: { upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'ours.csv' } } })],
    ['data.source.configMap', withData({ source: { configMap: { name: 'ours' } } })],
    ['data.source.claim', withData({ source: { claim: { claimName: 'ours', path: 'a.csv' } } })],
    ['data.users', withData({ source: { builtin: 'digits' }, users: {} })],
    ['data is required', { task: 'embedding', architecture: { pretrained: { hub: 'some/model', revision } } }],
    ['learning.strategy', { ...SPEC, learning: { strategy: 'federated' } }],
    ['serving', { ...SPEC, serving: { apiKeySecretRef: { name: 'ours' } } }],
    ['versions.quorum', { ...SPEC, versions: { quorum: '2/3' } }],
    [
      'architecture.from.claim',
      { ...SPEC, architecture: { from: { claim: { claimName: 'ours', path: 'm' }, sha256: 'a'.repeat(64) } } },
    ],
    ['architecture.pretrained.claim', onBase({ claim: { claimName: 'ours' } })],
    [
      'architecture.pretrained.tokenSecretRef',
      onBase({ hub: 'some/model', revision, tokenSecretRef: { name: 'ours' } }),
    ],
    ['architecture.pretrained.revision', onBase({ hub: 'some/model', revision: 'main' })],
    ['architecture has at least', { ...SPEC, architecture: { layers: [dense(10_000), dense(10_000), dense(2)] } }],
    ['learning.new\\u{1b} is unknown', { ...SPEC, learning: { 'new\u001b': 1 } }],
  ])('is refused for %s', (words, spec) => {
    expect(modelProblems(spec).map((problem) => problem.slice(0, words.length))).toEqual([words]);
  });

  it('can have shared data, of which every owner then holds out the same rows', () => {
    const { spec } = agreedSpecOf({
      data: { source: { builtin: 'digits' } },
      learning: { earlyStopping: { enabled: false } },
    });
    expect(modelProblems(spec)).toEqual([]);
    const serving = { version: 'latest', apiKeySecretRef: { name: 'ours', key: 'key' } };
    expect(withLocalFields(spec, { serving }).serving).toEqual({ ...serving, version: 'best', gate: {} });
  });

  it('has the limit of weights that validators have', () => {
    expect(MAX_AGREED_WEIGHTS).toBe(MAX_WEIGHTS);
  });

  it("takes the local fields from the owner's Model, and no others", () => {
    const own = { network: 'ward', serving: { version: 'latest' }, shards: { replicas: 1 }, versions: { keep: 9 } };
    const local = WrittenSpec.parse({ ...SPEC, ...own, learning: { baseline: true, batchSize: 1 } });
    expect(withLocalFields(MODEL.spec, local)).toEqual(
      completeSpec(WrittenSpec.parse({ ...SPEC, ...own, learning: { strategy: 'gossip', baseline: true } })),
    );
  });
});
