import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { REASONS } from '../../../src/api/index.ts';
import { commentsOn } from '../../../src/api/reference/comments.ts';
import { CONDITION_REASONS } from '../../../src/api/reference/condition-reasons.ts';
import { fieldsOf, rulesOf } from '../../../src/api/reference/fields.ts';
import { referencePages } from '../../../src/api/reference/page.ts';

const source = readFileSync('src/api/conditions.ts', 'utf8');

/** The folder of the operator that judges each kind. */
const JUDGES = {
  ValidatorNode: 'node',
  ValidatorFleet: 'fleet',
  Model: 'model',
  ModelShard: 'shard',
  Network: 'joint',
  StakeKeyReservation: 'reservation',
} as const;

describe('the reference of the kinds', () => {
  it('has every kind, and a description of every condition and reason', () => {
    const pages = referencePages(source);
    expect([...commentsOn(source, 'REASONS').keys()]).toEqual(Object.keys(REASONS));
    for (const [kind, conditions] of Object.entries(CONDITION_REASONS)) {
      const page = `${pages.get('docs/reference/kinds.md')}${pages.get(`docs/reference/kinds/${kind.toLowerCase()}.md`)}`;
      expect(page).toContain(`\n# ${kind}\n`);
      for (const type of Object.keys(conditions))
        expect(page, kind).toMatch(new RegExp(`^\\| \`${type}\` \\| \\S`, 'm'));
    }
  });

  it.each(Object.entries(JUDGES))('has the reasons that the operator gives conditions of a %s', (kind, folder) => {
    const files = readdirSync(`src/operator/${folder}`, { recursive: true, encoding: 'utf8' });
    const code = files
      .filter((file) => file.endsWith('.ts'))
      .map((file) => readFileSync(`src/operator/${folder}/${file}`, 'utf8'));
    const given = [...code.join('\n').matchAll(/\b(?:false|unknown)Condition\(\s*'(\w+)',\s*REASONS\.(\w+)/g)];
    const conditions = CONDITION_REASONS[kind as keyof typeof JUDGES];
    const missing = given.filter(([, type = '', reason]) => {
      const { reasons = [], or } = conditions[type] ?? {};
      return !reasons.some((one) => one === reason) && or === undefined;
    });
    expect(given.length).toBeGreaterThan(0);
    expect(missing.map(([, type, reason]) => `${type}: ${reason}`)).toEqual([]);
  });

  it('has a condition for each reason; a condition with the reason Drained is True', () => {
    const known = new Set(
      Object.values(CONDITION_REASONS).flatMap((of) => Object.values(of).flatMap(({ reasons }) => reasons)),
    );
    expect(Object.values(REASONS).filter((reason) => !known.has(reason))).toEqual([REASONS.Drained]);
  });
});

it('describes a structure only where it first occurs', () => {
  const scores = { description: 'Scores.', properties: { f1: { type: 'string' }, auc: { type: 'string' } } };
  expect(fieldsOf({ properties: { best: scores, last: scores } }).map(({ meaning }) => meaning)).toEqual([
    'Scores. Text fields: `f1`, `auc`.',
    'Scores. Fields as in `best`.',
  ]);
});

it('describes fields with their types, defaults and rules', () => {
  const rule = (message: string) => ({ 'x-kubernetes-validations': [{ rule: '', message }] });
  const schema = {
    required: ['name'],
    properties: {
      name: { type: 'string', description: 'A name.', ...rule('name must be short.') },
      count: { type: 'integer', minimum: 1, maximum: 9, default: 3 },
      parts: { type: 'array', items: { properties: { on: { type: 'boolean' } }, ...rule('parts must differ.') } },
    },
  };
  expect(fieldsOf(schema).map((field) => Object.values(field).join(' | '))).toEqual([
    'name | text | required | A name. Must be short.',
    'count | integer, 1 to 9 | default `3` | ',
    'parts | list |  | ',
    'parts[].on | boolean |  | ',
  ]);
  expect(rulesOf(schema)).toEqual(['parts must differ.']);
});
