import { expect, it } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import type { CharterPart } from '../../../src/operator/network/part.ts';
import { refusedTokensFeature } from '../../../src/operator/tokens/feature.ts';

const pretrained = { hub: 'birds/llama', endpoint: 'https://hub.example' };
const specWith = (more: object) =>
  ModelSpec.parse({ task: 'generation', architecture: { pretrained: { ...pretrained, ...more } } });
const [plain, sending] = [specWith({}), specWith({ tokenSecretRef: { name: 'database' } })];
const none = undefined as never;

it('tells validators of no Secret that a Model names, since their pods may still mount it', async () => {
  const [part] = (await refusedTokensFeature().charter!(none, none, none)) as CharterPart[];
  const { models } = part!.content!({ models: [{ spec: sending }] } as never, none);
  expect(models).toEqual([{ spec: plain }]);
});

it('refuses such a Model until the field is removed', () => {
  const parts = [sending, plain].map((spec) => refusedTokensFeature().model!.part(none, { spec } as never, none));
  expect(parts).toEqual([{ refusals: [{ reason: 'Forbidden', message: expect.stringContaining('grant') }] }, {}]);
});
