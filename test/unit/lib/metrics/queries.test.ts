import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { alerts, metricsIn, queries } from './queries.ts';
import { type Declared, declared, isDeprecated, ofOperator, ofValidator } from './registries.ts';

/** What can be read of a metric. */
const seriesOf = ({ name, type }: Declared): readonly string[] =>
  type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name];

it('finds the metrics in a query', () => {
  const expr =
    'sum by (a, b) (rate(x_total{c="d_e"}[5m]) and on (job) y) / count(z:rate5m) > 1 unless max by (a) (w) or vector(0)';
  expect(metricsIn(expr)).toEqual(['x_total', 'y', 'z:rate5m', 'w']);
});

it('uses only metrics that exist and are not deprecated in alerts and dashboards', () => {
  const present = [...declared(ofOperator()), ...declared(ofValidator())].filter((metric) => !isDeprecated(metric));
  const series = new Set(present.flatMap(seriesOf));
  expect(queries.filter(({ expr }) => metricsIn(expr).length === 0)).toEqual([]);
  const unknown = queries.flatMap(({ of, expr }) =>
    metricsIn(expr).flatMap((name) => (series.has(name) ? [] : [`${of}: ${name}`])),
  );
  expect(unknown).toEqual([]);
});

it('has a runbook for each alert', () => {
  const headings = [...readFileSync('docs/runbooks.md', 'utf8').matchAll(/^### (\w+)$/gm)].map(([, name]) => name);
  expect(headings).toEqual(alerts.map(({ alert }) => alert));
  for (const { alert, annotations } of alerts)
    expect(annotations.runbook).toBe(`docs/runbooks.md#${alert.toLowerCase()}`);
});

it('leaves out exactly the deprecated metrics of validators', () => {
  const template = readFileSync('charts/murmuration/templates/podmonitor.yaml', 'utf8');
  const dropped = new RegExp(`^(${/regex: (\S+)/.exec(template)?.[1]})$`);
  const ours = declared(ofValidator()).filter(({ name }) => name.startsWith('murmuration_'));
  expect(ours.filter(({ name }) => dropped.test(name)).map(({ name }) => name)).toEqual(
    ours.filter(isDeprecated).map(({ name }) => name),
  );
});
