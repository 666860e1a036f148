import { describe, expect, it } from 'vitest';
import { isOnHosts } from '../../../../src/lib/base/index.ts';
import { encodeJobSpec, vetJobSpec } from '../../../../src/network/joint/index.ts';

const POLICY = { maxWeights: 10_000, hosts: ['data.test'] };
const DIGITS = { data: { source: { builtin: 'digits' } } };
const sha256 = 'a'.repeat(64);
const revision = 'a'.repeat(40);
const text = (content: string) => new TextEncoder().encode(content);
const raw = (spec: object) => text(JSON.stringify({ v: 1, spec: { ...DIGITS, ...spec } }));
const at = (url: string) => ({ data: { source: { url }, sha256 } });
const onBase = (more: object) => ({
  architecture: { pretrained: { hub: 'some/model', revision, ...more } },
  data: { ...at('https://data.test/a.csv').data, text: ['note'] },
});
const problemsOf = (...given: Parameters<typeof vetJobSpec>): string => {
  const vetted = vetJobSpec(...given);
  return 'problems' in vetted ? vetted.problems.join('\n') : '';
};

describe('the spec of a job', () => {
  it('loses its local fields, and is audited if it pays by audits', () => {
    const bytes = encodeJobSpec({ ...at('https://data.test/a.csv'), network: 'mine', shards: { count: 9 } }, 'digits');
    const spec = { network: 'default', shards: { count: 2 }, learning: { audit: {} } };
    expect(vetJobSpec(bytes, POLICY, 'audits')).toMatchObject({ name: 'digits', spec });
    expect(vetJobSpec(bytes, POLICY, 'gain')).not.toHaveProperty('spec.learning.audit');
  });

  it.each([
    ['data.source.upload', { data: { source: { upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'ours.csv' } } } }],
    ['data.source.configMap', { data: { source: { configMap: { name: 'ours' } } } }],
    ['data.source.claim', { data: { source: { claim: { claimName: 'ours', path: 'a.csv' } } } }],
    ['data.users', { data: { ...DIGITS.data, users: {} } }],
    ['pipeline cannot be used in a job', { ...onBase({ lora: { rank: 4 } }), task: 'generation', pipeline: {} }],
    ['data.partition: own', { data: { ...DIGITS.data, partition: 'own' } }],
    ['serving is not part of a job', { serving: { apiKeySecretRef: { name: 'ours' } } }],
    ['is on other.test', at('https://other.test/a.csv')],
    ['is on data.test:6443', at('https://data.test:6443/a.csv')],
    ['user name or password', at('https://data.test@other.test/a.csv')],
    ['architecture.from.url is on', { architecture: { from: { url: 'http://other.test/model.json', sha256 } } }],
    ['architecture.pretrained.hub is on', onBase({})],
    ['architecture.pretrained.endpoint', onBase({ endpoint: 'https://data.test' })],
    ['architecture.pretrained.tokenSecretRef', onBase({ tokenSecretRef: { name: 'ours' } })],
    ['quantize cannot be audited', onBase({ quantize: 'int8' })],
    ['accepts at most 10000', { architecture: { preset: 'text', vocabulary: 1000 } }],
    ['learning.batchSize is 4096', { learning: { batchSize: 4096 } }],
    ['learning.checkpointSeconds is 1', { learning: { checkpointSeconds: 1 } }],
    ['raise it to 50', { versions: { everyAge: 49 } }],
    ['is unknown', { learning: { 'new\u001b': 1 } }],
  ])('is refused with "%s"', (words, spec) => {
    expect(problemsOf(raw(spec), POLICY, 'audits')).toContain(words);
  });

  it('must limit the rows of a test file', () => {
    const withSplit = (split: object) =>
      problemsOf(encodeJobSpec({ data: { ...at('https://data.test/a.zip').data, split } }, 'sets'), POLICY, 'gain');
    expect(withSplit({ given: true })).toContain('set data.split.testRows');
    expect(withSplit({ given: true, testRows: 2000 })).toBe('');
  });

  it.each([
    ['no JSON', Uint8Array.of(0xff, 0)],
    ['a later format', text('{"v":2,"spec":{}}')],
    ['a prototype', text('{"v":1,"spec":{"__proto__":{}}}')],
    ['deep', text(`{"v":1,"spec":{"a":${'['.repeat(9000)}${']'.repeat(9000)}}}`)],
    ['too long', new Uint8Array(40_000)],
  ])('is refused if it is %s', (_, bytes) => {
    expect(problemsOf(bytes)).toMatch(/^The spec/);
  });
});

it.each([
  ['https://data.test/a', true],
  ['http://DATA.test:80/a', true],
  ['https://cdn.files.test/a', true],
  ['http://mirror.test:8080/a', true],
  ['https://files.test/a', false],
  ['https://myfiles.test/a', false],
  ['https://data.test.other.test/a', false],
  ['https://mirror.test/a', false],
  ['ftp://data.test/a', false],
])('%s is on the allowed hosts: %s', (address, isAllowed) => {
  expect(isOnHosts(address, ['data.test', '*.files.test', 'mirror.test:8080'])).toBe(isAllowed);
});
