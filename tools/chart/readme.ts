import { readFileSync } from 'node:fs';
import { isMap, isScalar, parseDocument, type YAMLMap } from 'yaml';

/** The part of a JSON schema that tells groups of values from values that are objects. */
export interface ValuesSchema {
  readonly properties?: Readonly<Record<string, ValuesSchema>>;
}

interface Row {
  readonly name: string;
  readonly byDefault: string;
  readonly text: string;
}

/** Longer defaults, such as lists of tolerations, are left to values.yaml. */
const LONGEST_DEFAULT = 60;

/**
 * The table of all values, as Markdown. Descriptions are the comments in values.yaml.
 * @param values content of values.yaml
 */
export function valuesTable(values: string, schema: ValuesSchema): string {
  const { contents, commentBefore } = parseDocument(values);
  if (!isMap(contents)) throw new TypeError('values.yaml must be a map');
  const rows = rowsOf(contents, schema, '', commentBefore);
  return [
    '| value | default | description |',
    '|---|---|---|',
    ...rows.map(({ name, byDefault, text }) => `| \`${name}\` | ${byDefault} | ${text} |`),
    '',
  ].join('\n');
}

function rowsOf(map: YAMLMap, schema: ValuesSchema, path: string, before?: string | null): readonly Row[] {
  return map.items.flatMap(({ key, value }, index) => {
    if (!isScalar(key)) return [];
    const name = `${path}${key.value}`;
    // The parser attaches the first comment of a map to the map.
    const comment = key.commentBefore ?? (index === 0 ? (map.commentBefore ?? before) : undefined);
    const text = sentence(comment ?? '');
    const inner = schema.properties?.[String(key.value)];
    if (isMap(value) && inner?.properties !== undefined) {
      const group = text === '' ? [] : [{ name, byDefault: '', text }];
      return [...group, ...rowsOf(value, inner, `${name}.`)];
    }
    const json = JSON.stringify((value as { toJSON?: () => unknown } | null)?.toJSON?.() ?? null);
    const byDefault = json.length > LONGEST_DEFAULT ? 'see [values.yaml](values.yaml)' : `\`${json}\``;
    return [{ name, byDefault, text }];
  });
}

/** A comment as one line of a Markdown table. */
const sentence = (comment: string): string =>
  comment
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .join(' ')
    .replaceAll('|', '\\|')
    .replaceAll('<', '\\<');

const INTRODUCTION = `# Helm chart of Murmuration

Murmuration is a Kubernetes operator for decentralised machine learning. This chart installs the operator and its custom resources. It
needs Kubernetes 1.29 or later.

No public registry has the image: build it, push it to your registry, and set \`image.repository\`.

\`\`\`console
$ helm install murmuration charts/murmuration -n murmuration-system --create-namespace \\
    --set image.repository=registry.example/team/murmuration
$ helm test murmuration -n murmuration-system
\`\`\`

[Installation](../../docs/operations/install.md) describes private registries, OpenShift, upgrades and uninstalling.

## Values

`;

/** The page about the chart in the folder `chart`. */
export function readmeOfChart(chart: string): string {
  const values = readFileSync(`${chart}/values.yaml`, 'utf8');
  const schema = JSON.parse(readFileSync(`${chart}/values.schema.json`, 'utf8')) as ValuesSchema;
  return `<!-- Generated from values.yaml by \`npm run chart\`. Change the comments there, not here. -->\n${INTRODUCTION}${valuesTable(values, schema)}`;
}
