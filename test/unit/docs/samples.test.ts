import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';

interface Kustomization {
  readonly resources: readonly string[];
  /** A file is `KEY=PATH`, or a path that is also the key. */
  readonly configMapGenerator: readonly { readonly name: string; readonly files: readonly string[] }[];
}

/** The objects that `kubectl kustomize` makes of a sample, but with their comments. */
function manifestOf(sample: string): string {
  const read = (file: string): string => readFileSync(`samples/${sample}/${file}`, 'utf8');
  const kustomization = read('kustomization.yaml');
  const { resources, configMapGenerator }: Kustomization = parse(kustomization);
  const configMaps = configMapGenerator.map(({ name, files }) => {
    const entries = files.map((file) => file.split('=')).map(([key = '', path = key]) => [key, read(path)]);
    const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: Object.fromEntries(entries) };
    return stringify(configMap, { lineWidth: 0 });
  });
  return [
    ...(kustomization.match(/^#.*/gm) ?? []),
    `# Generated from samples/${sample}: npx vitest run --project unit test/unit/docs/samples.test.ts -u`,
    [...resources.map(read), ...configMaps].join('---\n'),
  ].join('\n');
}

it.each(['own-data', 'text-classifier', 'lora'])(
  'has samples/%s as one manifest (run this test with -u to update it)',
  async (sample) => {
    await expect(manifestOf(sample)).toMatchFileSnapshot(`../../../manifests/${sample}.yaml`);
  },
);
