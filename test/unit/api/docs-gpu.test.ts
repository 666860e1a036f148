import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ValidatorFleet } from '../../../src/api/index.ts';

const page = readFileSync('docs/operations/gpu.md', 'utf8');
const documents = [...page.matchAll(/```yaml\n([\s\S]*?)```/g)].flatMap(([, text]) =>
  parseAllDocuments(text ?? '').map((document) => document.toJS()),
);
const fleets = documents.filter(({ kind }) => kind === 'ValidatorFleet').map((fleet) => [fleet.metadata.name, fleet]);

describe('docs/operations/gpu.md', () => {
  it.each(fleets)('has a valid fleet %s that gets GPUs', (_, fleet) => {
    const parsed = ValidatorFleet.parse(fleet);
    expect(parsed).toMatchObject(fleet);
    expect(parsed.spec.template.spec.resources.gpu).toBeDefined();
    expect(parsed.spec.template.spec.image).toMatch(/^murmuration-gpu:/);
  });

  it('has the claim templates that its fleets name', () => {
    const named = fleets.flatMap(([, { spec }]) =>
      (spec.template.spec.resources.gpu.resourceClaims ?? []).map(
        (claim: { resourceClaimTemplateName: string }) => claim.resourceClaimTemplateName,
      ),
    );
    const templates = documents.filter(({ kind }) => kind === 'ResourceClaimTemplate');
    expect(templates.map(({ metadata }) => metadata.name)).toEqual(named);
  });
});
