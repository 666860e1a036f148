import { readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { stringify } from 'yaml';
import { customResourceDefinition } from './crd.ts';
import { KINDS, type KindName } from './kinds.ts';
import { fieldsWhere } from './model/fields.ts';
import { GROUP } from './names.ts';
import { featuresPage } from './reference/features.ts';
import { referencePages } from './reference/page.ts';

const HEADER = '# Generated from src/api by `npm run crds`. Change the schema there, not here.\n';
/** In the chart, values add labels and annotations, and an annotation keeps the CRDs when the release is uninstalled. */
const METADATA = '  {{- include "murmuration.crdMetadata" . | nindent 2 }}\n';

/** All that an installation with kubectl needs. The CRDs come first, then the operator, which `npm run chart` writes. */
export const INSTALL_FILE = join('manifests', 'operator', 'install.yaml');
const OPERATOR = '---\n# The operator, generated from the Helm chart by `npm run chart`.\n';

/** The content of {@link INSTALL_FILE}, with the given objects of the operator. */
export function withOperator(objects: string): string {
  const crds = (Object.keys(KINDS) as readonly KindName[]).map((name) => yaml(customResourceDefinition(name)));
  return `${HEADER}${crds.join('---\n')}${OPERATOR}${objects}`;
}

/** The generated files: their paths, relative to the project's folder, and contents. */
export function generatedFiles(): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const name of Object.keys(KINDS) as readonly KindName[]) {
    const crd = customResourceDefinition(name);
    const file = `${GROUP}_${KINDS[name].plural}.yaml`;
    files.set(join('crds', file), HEADER + yaml(crd));
    const body = yaml({ ...crd, metadata: { name: crd.metadata.name } })
      .replaceAll('{{', "{{ '{{' }}")
      .replace(/^spec:$/m, () => `${METADATA}spec:`);
    files.set(
      join('charts', 'murmuration', 'templates', 'crds', file),
      `${HEADER}{{- if .Values.crds.install }}\n${body}{{- end }}\n`,
    );
  }
  const [, operator = ''] = readFileSync(INSTALL_FILE, 'utf8').split(OPERATOR);
  files.set(INSTALL_FILE, withOperator(operator));
  files.set(join('charts', 'murmuration', 'templates', '_model-secrets.tpl'), modelSecrets());
  files.set(join('docs', 'reference', 'features.md'), featuresPage());
  return new Map([...files, ...referencePages(readFileSync(join('src', 'api', 'conditions.ts'), 'utf8'))]);
}

/** For the admission policy: each field of a Model that names a Secret, with the fields that decide where it goes. */
function modelSecrets(): string {
  const secrets = fieldsWhere(({ access }) => access === 'secret');
  const destinations = Object.fromEntries(secrets.map(({ path, parent, sentTo = [parent] }) => [path, sentTo]));
  return `{{- define "murmuration.modelSecrets" }}\n${HEADER}${yaml(destinations)}{{- end }}\n`;
}

const yaml = (value: unknown): string =>
  stringify(value, { compat: 'yaml-1.1', lineWidth: 0, aliasDuplicateObjects: false });

/** Writes the generated files below `root`. @returns paths of those that changed */
export async function generate(root: string): Promise<readonly string[]> {
  const changed: string[] = [];
  for (const [path, content] of generatedFiles()) {
    const file = join(root, path);
    const before = await readFile(file, 'utf8').catch(() => undefined);
    if (before === content) continue;
    await mkdir(join(file, '..'), { recursive: true });
    await writeFile(file, content);
    changed.push(path);
  }
  return changed;
}

if (process.argv[1] !== undefined && import.meta.url === pathToFileURL(process.argv[1]).href) {
  const changed = await generate(process.cwd());
  process.stdout.write(
    changed.length === 0 ? 'crds and their reference are up to date\n' : `wrote ${changed.join(', ')}\n`,
  );
}
