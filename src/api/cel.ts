/** Evaluates validation rules in CEL, as the API server does. See ADR 95. */
import { Environment, EvaluationError, type ParseResult } from '@marcbachmann/cel-js';
import { compareQuantities, isQuantity } from '../lib/base/index.ts';

/** What the function `quantity` returns. */
class Quantity {
  readonly text: string;

  constructor(text: string) {
    if (!isQuantity(text)) throw new EvaluationError(`"${text}" is not a quantity`);
    this.text = text;
  }
}

const compare = (a: Quantity, b: Quantity): number => compareQuantities(a.text, b.text);

/** Standard CEL, and those functions of Kubernetes that our rules use. */
const createEnvironment = (): Environment =>
  new Environment()
    .registerVariable('self', 'dyn')
    .registerVariable('oldSelf', 'dyn')
    .registerType('Quantity', Quantity)
    .registerFunction('isQuantity(string): bool', (text: string) => isQuantity(text))
    .registerFunction('quantity(string): Quantity', (text: string) => new Quantity(text))
    .registerFunction('Quantity.compareTo(Quantity): int', (a: Quantity, b: Quantity) => BigInt(compare(a, b)))
    .registerFunction('Quantity.isLessThan(Quantity): bool', (a: Quantity, b: Quantity) => compare(a, b) < 0)
    .registerFunction('Quantity.isGreaterThan(Quantity): bool', (a: Quantity, b: Quantity) => compare(a, b) > 0);

let environment: Environment | undefined;
const compiled = new Map<string, ParseResult>();

/**
 * Compiles an expression on its first use, so that a command pays only for the kinds that it validates.
 * @throws if the expression is not valid CEL, or calls a function that is not registered above
 */
export function compileCel(expression: string): ParseResult {
  const known = compiled.get(expression);
  if (known !== undefined) return known;
  environment ??= createEnvironment();
  const program = environment.parse(expression);
  const { error } = program.check();
  if (error !== undefined) throw error;
  compiled.set(expression, program);
  return program;
}

/**
 * The rules that a value violates. As in the API server, a rule is also violated if its evaluation fails, for example on a missing field.
 * @param oldSelf the value before an update
 */
export function violatedRules<R extends { readonly cel: string }>(
  rules: readonly R[],
  self: unknown,
  oldSelf?: unknown,
): readonly R[] {
  const variables = { self: celValueOf(self), oldSelf: celValueOf(oldSelf ?? null) };
  return rules.filter(({ cel }) => {
    const program = compileCel(cel);
    try {
      return program(variables) !== true;
    } catch (error) {
      if (error instanceof EvaluationError) return true;
      throw error;
    }
  });
}

/**
 * A JSON value as the evaluator needs it. Integers become bigints, since it takes every number for a double. Objects become Maps, since it
 * refuses an object with a field named `constructor`, which is a valid label.
 *
 * The specs of jobs come from strangers and may be deeply nested, so this uses no recursion.
 */
function celValueOf(root: unknown): unknown {
  if (typeof root !== 'object') return celScalarOf(root);
  const copies = new Map<object, unknown[] | Map<string, unknown>>();
  const convert = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return celScalarOf(value);
    if (!copies.has(value)) copies.set(value, Array.isArray(value) ? [] : new Map());
    return copies.get(value);
  };
  const result = convert(root);
  // The copies are still empty. This loop fills them, and also visits those that it adds.
  for (const [source, copy] of copies) {
    for (const [name, value] of Object.entries(source)) {
      if (Array.isArray(copy)) copy.push(convert(value));
      else if (value !== undefined) copy.set(name, convert(value));
    }
  }
  return result;
}

const celScalarOf = (value: unknown): unknown =>
  typeof value === 'number' && Number.isSafeInteger(value) ? BigInt(value) : value;
