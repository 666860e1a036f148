import { globSync, readFileSync } from 'node:fs';
import { parse } from 'yaml';

const FOLDER = 'charts/murmuration/monitoring';

/** A rule of alerts.yaml. */
export interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export const alerts: readonly Alert[] = (
  parse(readFileSync(`${FOLDER}/alerts.yaml`, 'utf8')) as { groups: { rules: Alert[] }[] }
).groups.flatMap(({ rules }) => rules);

interface Dashboard {
  readonly title: string;
  readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
  readonly templating: {
    readonly list: readonly { readonly type: string; readonly query: { readonly query: string } }[];
  };
}

/** A query, and the alert or panel that it is in. */
export interface Query {
  readonly of: string;
  readonly expr: string;
}

const dashboards = globSync(`${FOLDER}/dashboards/*.json`).map(
  (file) => JSON.parse(readFileSync(file, 'utf8')) as Dashboard,
);

export const panels: readonly Query[] = dashboards.flatMap(({ title, panels }) =>
  panels.flatMap((panel) => panel.targets.map(({ expr }) => ({ of: `${title}: ${panel.title}`, expr }))),
);

/** Queries that fill the menus of dashboards, such as `label_values(metric, label)`, without that function. */
const menus: readonly Query[] = dashboards.flatMap(({ title, templating }) =>
  templating.list
    .filter(({ type }) => type === 'query')
    .map(({ query }) => ({ of: `${title}: menu`, expr: query.query.replace(/^label_values\((.*), \w+\)$/, '$1') })),
);

/** Queries in the texts of alerts. */
const inTexts: readonly Query[] = alerts.flatMap(({ alert, annotations }) =>
  Object.values(annotations).flatMap((text) =>
    [...text.matchAll(/printf `([^`]*)`/g)].map(([, expr = '']) => ({ of: `text of ${alert}`, expr })),
  ),
);

export const queries: readonly Query[] = [
  ...alerts.map(({ alert, expr }) => ({ of: alert, expr })),
  ...inTexts,
  ...panels,
  ...menus,
];

/** Names of the metrics in a query: words that are neither functions, operators, labels nor texts. */
export function metricsIn(expr: string): readonly string[] {
  const bare = expr
    .replace(/"(\\.|[^"\\])*"/g, '')
    .replace(/\{[^}]*\}|\[[^\]]*\]/g, '')
    .replace(/\boffset \w+/g, '')
    .replace(/\b(by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)/g, ' ');
  const words = [...bare.matchAll(/[a-z_:][\w:]*(?!\w)(?!\s*\()/gi)].map(([word]) => word);
  return words.filter((word) => !/^(and|or|unless|bool|by|sum|min|max|count)$/.test(word));
}
