import { expect, it } from 'vitest';
import { grammarOf } from '../../../../../src/ml/inference/grammar/ebnf/answer.ts';

const grammar = (schema: object, isStrict = true): string => grammarOf({ json: { title: 'It', schema, isStrict } });
const wrapped = (times: number, wrap: (inner: object) => object): object =>
  times === 0 ? { type: 'null' } : wrap(wrapped(times - 1, wrap));

it.each<[string, object]>([
  [
    'contains itself without an end',
    { $ref: '#/$defs/a', $defs: { a: { type: 'object', required: ['b'], properties: { b: { $ref: '#/$defs/a' } } } } },
  ],
  ['"$ref" to no part of itself', { $ref: 'other.json#/a' }],
  ['"$ref" to no part of itself', { $ref: '#/constructor' }],
  ['exceeds 32 levels', wrapped(40, (items) => ({ type: 'array', items }))],
  ['exceeds 10000 subschemas', wrapped(25, (inner) => ({ allOf: [inner, inner] }))],
  ['is too large', { type: 'string', minLength: 1e9 }],
  ['"multipleOf" at #/properties/a', { properties: { a: { multipleOf: 3 } } }],
  ['the format "color"', { type: 'string', format: 'color' }],
  ['(?=a) in a pattern', { type: 'string', pattern: '(?=a)' }],
  ['no regular expression', { type: 'string', pattern: '(' }],
  ['maxLength together with', { type: 'string', pattern: '^(ab){3,}$', maxLength: 5 }],
  ['may overlap', { oneOf: [{ type: 'integer' }, { type: 'number' }] }],
  ['differ in "properties"', { allOf: [{ properties: { a: {} } }, { additionalProperties: false }] }],
  ['"minimum" beside "enum"', { enum: [1, 2], minimum: 2 }],
  ['a wrong "type"', { type: 'text' }],
  ['allows no value', { type: 'integer', minimum: 0.2, maximum: 0.8 }],
  ['allows no value at #/properties/a', { type: 'object', required: ['a'], additionalProperties: false }],
])('a schema is refused with: %s', (message, schema) => {
  expect(() => grammar(schema)).toThrow(message);
});

it('annotations change nothing', () => {
  expect(grammar({ type: 'string', title: 'a', default: { not: 1 }, 'x-own': 1 })).toBe(grammar({ type: 'string' }));
});

it('a schema that is not strict is enforced without what is unsupported', () => {
  expect(grammar({ type: 'integer', maximum: 9, multipleOf: 3 }, false)).toBe(grammar({ type: 'integer', maximum: 9 }));
});
