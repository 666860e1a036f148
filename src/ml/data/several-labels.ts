/** Recognises cells with several labels, such as `app;billing`. A Model cannot predict these one by one. Pure. */

import { concat, type SafeText, safe } from './safe-text.ts';
import { quotedCell } from './text/control-characters.ts';

export const SEVERAL_LABELS_ADVICE = concat(
  'A Model predicts one label for each row. Keep one in each row. Or give each label a column of yes and no, and train a Model ',
  'for each, with that column as data.label and the others in data.ignore.',
);

/** The start of a list of texts, as Python, NumPy and JSON write it: ['a', 'b'] or ['a' 'b']. */
const LIST_OF_TEXTS = /^[[({]\s*(?:'[^']*'|"[^"]*")[,\s]+['"]/;
const BRACKETS = /^\[(.*)\]$|^\{(.*)\}$/s;
/** Names of classes rarely have these. */
const LIST_SEPARATOR = /[;|；\n]/;
const COMMA = /[,，、]/;

/**
 * Says that rows have several labels, if they do.
 * @param classes the different cells of the label column
 */
export function severalLabelsIn(classes: readonly string[]): SafeText | undefined {
  const example =
    classes.find((name) => LIST_OF_TEXTS.test(name)) ??
    combinationIn(classes, LIST_SEPARATOR) ??
    combinationIn(classes, COMMA);
  return example === undefined ? undefined : safe`Rows have several labels, such as ${quotedCell(example)}`;
}

/** Labels occur in several combinations. The ends of paths such as `animal|dog` and `animal|cat` do not. */
function combinationIn(classes: readonly string[], separator: RegExp): string | undefined {
  const lists = classes.map((name) => ({ name, parts: partsOf(name, separator) }));
  const occurrences = Map.groupBy(
    lists.flatMap(({ parts }) => [...new Set(parts)]),
    (part) => part,
  );
  const recurs = (part = ''): boolean => (occurrences.get(part)?.length ?? 0) > 1;
  const long = lists.filter(({ parts }) => parts.length > 1);
  const combinations = long.filter(({ parts }) => recurs(parts[0]) && recurs(parts.at(-1)));
  if (2 * combinations.length < long.length) return undefined;
  if (separator !== COMMA) return combinations[0]?.name;
  // The parts of "Smith, John" recur too, but they keep their places. A label is also first or alone.
  const first = new Set(lists.map(({ parts }) => parts[0]));
  const later = [...new Set(combinations.flatMap(({ parts }) => parts.slice(1)))];
  const moving = later.filter((part) => first.has(part));
  return 2 * moving.length >= later.length ? combinations[0]?.name : undefined;
}

const partsOf = (name: string, separator: RegExp): readonly string[] =>
  name
    .replace(BRACKETS, '$1$2')
    .split(separator)
    .map((part) => part.trim().toLowerCase())
    .filter((part) => part !== '');
