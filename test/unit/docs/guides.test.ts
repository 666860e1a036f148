import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { KINDS, LAYERS, PRESETS } from '../../../src/api/index.ts';
import { DATA_FORMATS } from '../../../src/api/model/data.ts';
import { examples } from './examples.ts';

it.each(examples)('has no unknown or invalid field in %s', (_, example) => {
  expect(KINDS[example.kind].schema.parse(example)).toMatchObject(example);
});

it('describes every preset and layer', () => {
  const page = readFileSync('docs/guides/models.md', 'utf8');
  for (const preset of PRESETS) expect(page).toContain(`\`preset: ${preset}\``);
  expect(/Supported layers: ([^.]*)/.exec(page)?.[1]?.split(/,\s+/)).toEqual([...LAYERS]);
});

it('describes every format', () => {
  const page = readFileSync('docs/guides/data.md', 'utf8');
  for (const format of DATA_FORMATS) expect(page).toContain(`\`${format}\``);
});
