import { describe, expect, test } from 'vitest';
import {
  hasAdaptivePace,
  ModelSpec,
  specWarnings,
  unauditedBySpec,
  WrittenSpec,
  withValue,
} from '../../../src/api/index.ts';
import { FEATURES, type FeatureName, PAIRS } from '../../../src/api/model/features.ts';
import { agreedSpecOf, encodeJobSpec, modelProblems, vetJobSpec } from '../../../src/network/joint/index.ts';

type Values = Readonly<Record<string, unknown>>;

const SHARED = { 'data.source.url': 'https://data.test/rows.csv', 'data.sha256': 'a'.repeat(64) };
const BASE = { 'architecture.pretrained.hub': 'birds/songs', 'architecture.pretrained.revision': 'a'.repeat(40) };
const LORA = { ...BASE, task: 'generation', 'architecture.pretrained.lora.rank': 4 };

/** Each feature with the fields that it needs. */
const USES: Readonly<Record<FeatureName, Values>> = {
  privacy: { 'learning.privacy.epsilon': '3', 'data.partition': 'own' },
  audits: { 'learning.audit': {} },
  lora: LORA,
  adapter: { ...LORA, 'architecture.pretrained.adapter.hub': 'birds/owls' },
  template: { ...LORA, 'architecture.pretrained.chatTemplate': '{{ messages[0].content }}' },
  restore: { 'architecture.from': { url: 'https://models.test/manifest.cbor', sha256: 'a'.repeat(64) } },
  pipeline: { ...LORA, pipeline: {} },
  quantization: { ...BASE, 'architecture.pretrained.quantize': 'int8' },
  compression: { 'learning.compression.bits': 32 },
  receipts: { 'serving.receipts': 'always' },
  pace: { 'learning.pace': 'adaptive' },
  commonRounds: { 'learning.commonRounds': {} },
  trainers: { 'learning.validatorSelector': { pool: 'gpu' } },
  workers: { 'learning.workers.admit': 'Invited' },
  resume: { 'learning.resumeFrom': '100' },
  code: { code: { runtime: 'torch', rounds: 5, tensors: { shapes: { w: [2] } } }, data: undefined },
  agreement: {},
  job: {},
};
const TOP_K = { 'learning.strategy': 'outer', 'learning.compression': { topK: '0.1' } };

const specOf = (features: readonly FeatureName[], more: Values = {}): Values =>
  [SHARED, ...features.map((name) => USES[name]), more]
    .flatMap((values) => Object.entries(values))
    .reduce<Values>((spec, [path, value]) => withValue(spec, path, value), {});

/** What the schema, an owner who is asked to sign, and a network that is offered the job say. */
function refusals(features: readonly FeatureName[], more: Values = {}, pay: 'gain' | 'audits' = 'gain'): string[] {
  const spec = specOf(features, more);
  const { error } = ModelSpec.safeParse(spec);
  if (error !== undefined) return error.issues.map(({ message }) => message);
  const job = features.includes('job') && vetJobSpec(encodeJobSpec(spec), undefined, pay);
  if (job && 'problems' in job) return job.problems;
  return features.includes('agreement') ? modelProblems(agreedSpecOf(spec).spec) : [];
}

const names = Object.keys(FEATURES) as FeatureName[];
const cells = names.flatMap((one, at) => names.slice(at + 1).map((other) => [one, other] as const));

describe('the matrix of features', () => {
  test.each(cells)('says whether %s and %s are accepted together', (...cell) => {
    const [pair, twice] = PAIRS.filter(({ of }) => cell.every((name) => of.includes(name)));
    expect(twice).toBeUndefined();
    if (pair?.is === 'refused') expect(refusals(cell)).toContain(pair.says);
    else expect(refusals(cell, String(cell) === 'privacy,code' ? USES.commonRounds : {})).toEqual([]);
  });

  test('refuses the pairs that release 0.3.0 refuses, except for LoRA with privacy', () => {
    const released = cells.filter(
      (cell) =>
        !cell.some((name) =>
          ['pace', 'commonRounds', 'trainers', 'adapter', 'template', 'workers', 'resume', 'code'].includes(name),
        ),
    );
    expect(released.filter((cell) => refusals(cell).length > 0).map(String)).toEqual([
      ...['privacy,pipeline', 'privacy,job', 'audits,pipeline'],
      ...['pipeline,receipts', 'pipeline,agreement', 'pipeline,job', 'quantization,receipts'],
    ]);
  });

  test('accepts a quantized base in training only with quantize, and without audits', () => {
    const quantized = { ...LORA, 'architecture.pretrained.lora.quantizedBase': true };
    expect(refusals(['quantization', 'job'], quantized)).toEqual([]);
    expect(refusals([], quantized).join()).toMatch(/quantizedBase needs .*quantize/);
    expect(refusals(['quantization', 'audits'], quantized).join()).toMatch(/audit cannot .*quantizedBase/);
    expect(refusals(['quantization', 'job'], quantized, 'audits').join()).toMatch(/quantizedBase cannot be audited/);
  });

  test('has an answer for each refused request for a receipt', () => {
    expect(PAIRS.filter(({ of, is, onRequest }) => is === 'refused' && of.includes('receipts') && !onRequest)).toEqual(
      [],
    );
  });
});

describe('a limited pair', () => {
  test.each(names.filter((name) => name !== 'compression'))(
    'of compression and %s is one that refuses topK',
    (name) => {
      const isLimited = PAIRS.some(({ of }) => of.includes(name) && of.includes('compression'));
      expect(refusals([name], TOP_K).length > 0).toBe(isLimited);
    },
  );

  test('of privacy and audits is not audited', () => {
    expect(unauditedBySpec(ModelSpec.parse(specOf(['privacy', 'audits'])))?.reason).toBe('PrivateRows');
  });

  test('of an adaptive pace and audits keeps the fixed pace, and says so', () => {
    const spec = ModelSpec.parse(specOf(['pace', 'audits']));
    expect(hasAdaptivePace(spec.learning)).toBe(false);
    expect(specWarnings(WrittenSpec.parse(specOf(['pace', 'audits'])), spec)).toEqual([
      'learning.pace has no effect with learning.audit: remove it.',
    ]);
  });

  test('of quantization and a job is paid by audits only with LoRA', () => {
    expect(refusals(['quantization', 'job'], {}, 'audits').join()).toContain('pay by gain');
    expect(refusals(['quantization', 'job', 'lora'], {}, 'audits')).toEqual([]);
  });

  test('of LoRA and a pipeline needs task: generation', () => {
    expect(refusals(['lora', 'pipeline'], { task: 'classification' }).join()).toContain('only task: generation');
  });

  test('of receipts and an agreement or a job leaves them to each owner', () => {
    expect(agreedSpecOf(specOf(['receipts'])).removed).toEqual(['serving']);
  });
});
