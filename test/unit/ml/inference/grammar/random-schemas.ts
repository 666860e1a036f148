import { Ajv2020 } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import fc from 'fast-check';
import { FORMATS } from '../../../../../src/ml/inference/grammar/ebnf/formats.ts';

const ajv = formats.default(new Ajv2020({ strict: false, validateSchema: false }));

/** By a validator that shares no code with the grammars. */
export const isValid = (schema: object, text: string): boolean => ajv.validate(schema, JSON.parse(text));

const PATTERNS = ['^[A-Z]{2}-\\d{1,4}$', '^a.\\S', '[^a-z]b$', '^(ab|c"|\\\\)+$', '^[а-я]\\p{Lu}\\s?$', 'x|^😀$'];
const names = fc.constantFrom('a', 'name', 'Größe', 'a"b', 'c\\d', 'e\nf', '', '名前', '😀', 'type', '$ref');
const typed = (type: string, fields: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record({ type: fc.constant(type), ...fields }, { requiredKeys: ['type'] });
const [few, more] = [fc.nat(2), fc.integer({ min: 2, max: 5 })];

const numbers = fc
  .tuple(fc.integer({ min: -2000, max: 2000 }), fc.integer({ min: 2, max: 3000 }), fc.constantFrom(1, 1, 7, 1000))
  .chain(([from, width, scale]) => {
    const [low, high] = [fc.constant(from / scale), fc.constant((from + width) / scale)];
    const bounds = { minimum: low, exclusiveMinimum: low, maximum: high, exclusiveMaximum: high };
    return typed(scale === 1 ? 'integer' : 'number', bounds);
  });

const simple = fc.oneof(
  numbers,
  typed('string', { minLength: few, maxLength: more }),
  typed('string', { format: fc.constantFrom(...FORMATS.keys()) }),
  typed('string', { pattern: fc.constantFrom(...PATTERNS) }),
  typed('string', { pattern: fc.constant('^x\\w*$'), minLength: few, maxLength: more }),
  typed('string', { pattern: fc.constantFrom('\\d', '^(a+-)*b+$'), maxLength: more }),
  fc.record({ enum: fc.array(fc.oneof(names, fc.constantFrom(null, 1.5, [true], { a: 1 })), { minLength: 1 }) }),
  fc.constantFrom({}, { type: ['boolean', 'null'] }, { type: 'number' }, { $ref: '#/$defs/shared' }),
);

function nested(depth: number): fc.Arbitrary<object> {
  const inner = depth === 0 ? simple : fc.oneof(simple, nested(depth - 1));
  const list = fc.array(inner, { minLength: 1, maxLength: 3 });
  const variant = (value: object, kind: number) => ({
    properties: { kind: { const: kind }, value },
    required: ['kind'],
  });
  return fc.oneof(
    fc.dictionary(names, inner, { minKeys: 1, maxKeys: 4 }).chain((properties) =>
      fc.record({
        type: fc.constant('object'),
        properties: fc.constant(properties),
        required: fc.subarray(Object.keys(properties)),
        additionalProperties: fc.boolean(),
      }),
    ),
    typed('object', { additionalProperties: inner, required: fc.uniqueArray(names, { maxLength: 1 }) }),
    typed('array', { items: inner, prefixItems: list, minItems: few, maxItems: more }),
    fc.record({ anyOf: list }),
    list.map((values) => ({ type: 'object', oneOf: values.map(variant) })),
    list.map((values) => ({
      type: 'object',
      allOf: values.map((one, at) => ({ properties: { [at]: one }, required: [`${at}`] })),
    })),
  );
}

export const randomSchemas = (numRuns: number, seed = 1): readonly object[] =>
  fc.sample(fc.tuple(nested(1), numbers), { numRuns, seed }).map(([root, shared]) => ({ ...root, $defs: { shared } }));
