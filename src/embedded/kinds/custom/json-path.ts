import { isRecord } from '../../../lib/base/index.ts';

/** A step of a path: a field, an item, all items, or items that match a filter. */
type Step = (value: unknown) => readonly unknown[];

const field =
  (name: string): Step =>
  (value) =>
    isRecord(value) && Object.hasOwn(value, name) ? [value[name]] : [];
const items: Step = (value) => (Array.isArray(value) ? value : isRecord(value) ? Object.values(value) : []);

/** The syntax of steps, tried in this order. */
const SYNTAX: readonly (readonly [RegExp, (...groups: readonly string[]) => Step])[] = [
  [/^\.?\[\?\(@\.([\w.-]+)\s*==\s*(?!\s)(?:"([^"]*)"|'([^']*)'|([^)]*))\)\]/, equals],
  [/^(?:\.|\.?\[)\*\]?/, () => items],
  [
    /^\.?\[(-?\d+)\]/,
    (index = '0') =>
      (value) =>
        Array.isArray(value) ? [value.at(Number(index))] : [],
  ],
  [/^\.?\[['"]([^'"]+)['"]\]/, (name = '') => field(name)],
  [/^\.((?:[^.[\\]|\\.)+)/, (name = '') => field(name.replace(/\\(.)/g, '$1'))],
];

function equals(path = '', double = '', single = '', bare = ''): Step {
  const wanted = double || single || bare.trim();
  const steps = path.split('.').map(field);
  return (value) => items(value).filter((item) => follow(steps, item).some((found) => String(found) === wanted));
}

const follow = (steps: readonly Step[], value: unknown): readonly unknown[] =>
  steps.reduce<readonly unknown[]>((found, step) => found.flatMap(step), [value]).filter((one) => one !== undefined);

/**
 * Parses the JSONPath of a printer column: `.status.models[0].accuracy`, `.status.conditions[?(@.type=="Ready")].status`.
 * Undefined if the syntax is not supported.
 */
export function jsonPath(path: string): ((value: unknown) => readonly unknown[]) | undefined {
  const steps: Step[] = [];
  let rest = path.startsWith('.') || path.startsWith('[') ? path : `.${path}`;
  while (rest !== '') {
    const found = SYNTAX.map(([pattern, make]) => ({ match: pattern.exec(rest), make })).find(
      ({ match }) => match !== null,
    );
    if (found?.match == null) return undefined;
    steps.push(found.make(...found.match.slice(1)));
    rest = rest.slice(found.match[0].length);
  }
  return (value) => follow(steps, value);
}
