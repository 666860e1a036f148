import { expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { pretrainedWarnings, publishedSpec } from '../../../../src/cli/chain/job-offer.ts';
import { encodeJobSpec } from '../../../../src/network/joint/index.ts';

const specWith = (more: object) => ({
  architecture: { pretrained: { hub: 'a/b', revision: 'c'.repeat(40), ...more } },
  data: { source: { url: 'https://data.example/a.csv' }, sha256: 'd'.repeat(64), text: ['text'], label: 'label' },
});

it('a job that pays by gain is published with audits, and nothing else changes', () => {
  const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
  const bytes = encodeJobSpec(specWith({}), 'name');
  expect(text(publishedSpec(bytes, 'gain'))).toBe(text(bytes).replace('"learning":{', '"learning":{"audit":{},'));
  expect(publishedSpec(bytes, 'audits')).toBe(bytes);
});

it('a job that cannot be audited is published as it is', () => {
  const bytes = encodeJobSpec(specWith({ quantize: 'int8' }));
  expect(publishedSpec(bytes, 'gain')).toBe(bytes);
});

it('the buyer of an adapter is warned of the default work, unless it has chosen work or price', () => {
  const spec = ModelSpec.parse(specWith({ lora: { rank: 8 } }));
  const isWarned = (flags: object) =>
    pretrainedWarnings(spec, { pay: 'audits', ...flags })
      .join()
      .includes('--work');
  expect([{}, { work: 500 }, { price: '1' }].map(isWarned)).toEqual([true, false, false]);
});
