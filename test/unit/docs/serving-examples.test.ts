import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { PORTS, serviceName } from '../../../src/api/index.ts';

const textOf = (name: string): string => readFileSync(`manifests/${name}.yaml`, 'utf8');
const objectsOf = (name: string) => parseAllDocuments(textOf(name)).map((document) => document.toJS());
const served = objectsOf('serving');

it.each(['hpa', 'keda'])('%s.yaml scales the fleet that only serves', (file) => {
  const { apiVersion, kind, metadata } = served.at(-1);
  expect(objectsOf(`serving/${file}`)[0].spec.scaleTargetRef).toEqual({ apiVersion, kind, name: metadata.name });
});

it('keda.yaml asks for metrics of the reference', () => {
  const reference = readFileSync('docs/reference/metrics.md', 'utf8');
  const names = textOf('serving/keda').match(/murmuration_\w+/g) ?? [];
  expect(names.map((name) => reference.includes(`\`${name}\``))).toEqual([true, true, true]);
});

it('gateway.yaml routes to the Service of the Model', () => {
  const [{ backendRefs }] = objectsOf('serving/gateway')[1].spec.rules;
  expect(backendRefs).toEqual([{ name: serviceName(served[0].metadata.name), port: PORTS.http }]);
});
