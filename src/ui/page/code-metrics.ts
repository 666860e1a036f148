/** The metrics that code names itself. Pure; `murmur plot` uses it too. */

/** The prefix keeps it apart from a known metric of the same name, such as an accuracy in percent. */
export type CodeMetric = `code:${string}`;

type Values = Readonly<Record<string, number>> | undefined;

const PREFIX = 'code:';

export const isCodeMetric = (metric: string): metric is CodeMetric => metric.startsWith(PREFIX);

export const nameOfCodeMetric = (metric: CodeMetric): string => metric.slice(PREFIX.length);

export function valueOfCodeMetric(values: Values, metric: CodeMetric): number | undefined {
  const name = nameOfCodeMetric(metric);
  return values !== undefined && Object.hasOwn(values, name) ? values[name] : undefined;
}

/** Those of the evaluation come before those of the training. */
export const codeMetricsIn = (points: readonly Values[]): readonly CodeMetric[] =>
  [...new Set(points.flatMap((values) => Object.keys(values ?? {})))]
    .sort((a, b) => Number(a.startsWith('train')) - Number(b.startsWith('train')) || (a < b ? -1 : 1))
    .map((name): CodeMetric => `${PREFIX}${name}`);
