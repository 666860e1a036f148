import { describe, expect, it } from 'vitest';
import { compileCel, violatedRules } from '../../../src/api/cel.ts';
import { API_VERSION, customResourceDefinition, KINDS, type KindName, ValidatorFleet } from '../../../src/api/index.ts';

const holds = (cel: string, self: unknown): boolean => violatedRules([{ cel }], self).length === 0;

/** The expressions of all rules in a CRD. */
function expressionsOf(kind: KindName): readonly string[] {
  const found: string[] = [];
  JSON.stringify(customResourceDefinition(kind), (name, value) => {
    if (name === 'x-kubernetes-validations') found.push(...value.map(({ rule }: { rule: string }) => rule));
    return value;
  });
  return found;
}

describe('the evaluator of CEL', () => {
  it.each(Object.keys(KINDS) as KindName[])('compiles every rule of a %s', (kind) => {
    const expressions = expressionsOf(kind);
    expect(expressions).not.toEqual([]);
    for (const expression of expressions) expect(() => compileCel(expression), expression).not.toThrow();
  });

  it('throws on a function that it does not know, instead of refusing the spec', () => {
    expect(() => holds('isURL(self)', 'https://example.org')).toThrow(/isURL/);
  });

  it('counts a rule as violated if its evaluation fails', () => {
    expect(holds('self.missing == 1', {})).toBe(false);
    expect(holds("quantity(self).isLessThan(quantity('1Gi'))", 'much')).toBe(false);
  });

  it('takes a field that is undefined for absent', () => {
    expect(holds('!has(self.a) && has(self.b)', { a: undefined, b: false })).toBe(true);
  });

  it('computes with whole numbers as integers', () => {
    expect(holds('self.sizes[0] / 2 == 3', { sizes: [7] })).toBe(true);
  });

  it('compares quantities exactly, as the API server does', () => {
    expect(holds("quantity(self).isGreaterThan(quantity('1Pi'))", '1125899906842624.01')).toBe(true);
  });

  it('accepts a label that is named constructor', () => {
    const spec = { template: { metadata: { labels: { constructor: 'x' } }, spec: {} } };
    const fleet = { apiVersion: API_VERSION, kind: 'ValidatorFleet', metadata: { name: 'flock' }, spec };
    expect(ValidatorFleet.safeParse(fleet).error).toBeUndefined();
  });

  it('reads a value that is nested deeper than the call stack', () => {
    const config = Array.from({ length: 50_000 }).reduce<unknown>((inner) => ({ inner }), 1);
    expect(holds('has(self.config)', { config })).toBe(true);
  });
});
