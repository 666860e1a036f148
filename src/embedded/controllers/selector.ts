import { isRecord } from '../../lib/base/index.ts';
import { recordsIn } from '../json.ts';

const OPERATORS: Readonly<Record<string, (key: string, values: string) => string>> = {
  In: (key, values) => `${key} in (${values})`,
  NotIn: (key, values) => `${key} notin (${values})`,
  Exists: (key) => key,
  DoesNotExist: (key) => `!${key}`,
};

/** Converts a selector with `matchLabels` and `matchExpressions` to the text form. Undefined if it selects nothing. */
export function selectorText(selector: unknown): string | undefined {
  if (!isRecord(selector)) return undefined;
  const { matchLabels = {}, matchExpressions = [] } = selector;
  const labels = isRecord(matchLabels) ? Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`) : [];
  const expressions = recordsIn(matchExpressions);
  const written = expressions.map(({ key, operator, values }) =>
    OPERATORS[String(operator)]?.(String(key), Array.isArray(values) ? values.join(',') : ''),
  );
  return [...labels, ...written.filter((one) => one !== undefined)].join(',');
}
