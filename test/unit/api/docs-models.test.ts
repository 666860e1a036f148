import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { LAYERS, Model, PRESETS, REASONS, ValidatorNode } from '../../../src/api/index.ts';
import { DATA_FORMATS } from '../../../src/api/model/data.ts';

const page = readFileSync('docs/guides/models.md', 'utf8');
const examples = [
  ...(page + readFileSync('docs/guides/own-data.md', 'utf8') + readFileSync('docs/guides/privacy.md', 'utf8')).matchAll(
    /```yaml\n([\s\S]*?)```/g,
  ),
].map(([, text]) => parse(text ?? ''));

describe('docs/guides/models.md', () => {
  it.each(examples.map((example) => [example.metadata.name, example]))(
    'has a valid example %s without unknown fields',
    (_, example) => {
      expect((example.kind === 'Model' ? Model : ValidatorNode).parse(example)).toMatchObject(example);
    },
  );

  it('describes every preset, layer and format', () => {
    for (const preset of PRESETS) expect(page).toContain(`\`preset: ${preset}\``);
    const known = /Supported layers: ([\s\S]*?)\./.exec(page)?.[1]?.split(/,\s+/);
    expect(known).toEqual([...LAYERS]);
    for (const format of DATA_FORMATS) expect(page).toMatch(new RegExp(`\`(data\\.format: )?${format}\``));
  });

  it('explains every reason for data that cannot be used', () => {
    const told = [...page.matchAll(/^\| ((?:Data|Label|Arch)[A-Za-z]+) \|/gm)].map(([, reason]) => reason);
    const all = Object.keys(REASONS).filter((reason) => /^Data|^LabelOut|^Architecture/.test(reason));
    expect(told.sort()).toEqual(all.sort());
  });
});
