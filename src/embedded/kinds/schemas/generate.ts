/**
 * Writes data/kubernetes.json.gz: the schemas of the built-in kinds, from the OpenAPI documents of the Kubernetes release
 * that tools/go/go.mod names. Run by hand when that changes: `node src/embedded/kinds/schemas/generate.ts`. Needs Go.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import { KINDS } from './built-in-kinds.ts';
import { DATA, type KubernetesData, refsIn } from './data.ts';
import { omittedFields } from './go-types.ts';

interface Document {
  readonly paths: Readonly<Record<string, Fields>>;
  readonly components: { readonly schemas: Readonly<Record<string, Fields>> };
}

const GVK = 'x-kubernetes-group-version-kind';
const METHODS = ['get', 'put', 'post', 'delete', 'patch'];

const folderOf = (module: string): string =>
  execFileSync('go', ['list', '-C', 'tools/go', '-m', '-f', '{{.Dir}}', module], { encoding: 'utf8' }).trim();
const folder = folderOf('k8s.io/kubernetes');

/** Go source files of the types, by prefix of the schema's name. */
const SOURCES: Readonly<Record<string, readonly [module: string, ...files: readonly string[]]>> = {
  'io.k8s.api.core.v1.': ['k8s.io/api', 'core/v1/types.go'],
  'io.k8s.api.coordination.v1.': ['k8s.io/api', 'coordination/v1/types.go'],
  'io.k8s.api.events.v1.': ['k8s.io/api', 'events/v1/types.go'],
  'io.k8s.api.policy.v1.': ['k8s.io/api', 'policy/v1/types.go'],
  'io.k8s.apimachinery.pkg.apis.meta.v1.': ['k8s.io/apimachinery', 'pkg/apis/meta/v1/types.go'],
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.': [
    'k8s.io/apiextensions-apiserver',
    'pkg/apis/apiextensions/v1/types.go',
    'pkg/apis/apiextensions/v1/types_jsonschema.go',
  ],
};
const SCALARS = ['string', 'integer', 'number', 'boolean'];

/** By schema: scalar fields that are not stored if they are zero. */
function omitted(schemas: ReadonlyMap<string, Fields>): Readonly<Record<string, readonly string[]>> {
  const result: Record<string, readonly string[]> = {};
  for (const [prefix, [module, ...files]] of Object.entries(SOURCES)) {
    const source = files.map((file) => readFileSync(join(folderOf(module), file), 'utf8')).join('\n');
    for (const [type, fields] of omittedFields(source)) {
      const properties = schemas.get(prefix + type)?.properties;
      const isScalar = (field: unknown): boolean => isRecord(field) && SCALARS.includes(String(field.type));
      const scalars = isRecord(properties) ? fields.filter((name) => isScalar(properties[name])) : [];
      if (scalars.length > 0) result[prefix + type] = scalars;
    }
  }
  return result;
}

function documentOf(apiVersion: string): Document {
  const root = apiVersion.includes('/') ? `apis__${apiVersion.replace('/', '__')}` : `api__${apiVersion}`;
  return JSON.parse(
    readFileSync(join(folder, 'api', 'openapi-spec', 'v3', `${root}_openapi.json`), 'utf8'),
  ) as Document;
}

const isOf = (kinds: readonly string[], operation: unknown): boolean =>
  isRecord(operation) && isRecord(operation[GVK]) && kinds.includes(String(operation[GVK].kind));

/** Keeps the parts of an operation that clients read: its action, kind and parameters. */
function trimmed(operation: Fields): Fields {
  const { operationId, parameters, requestBody } = operation;
  const names = (Array.isArray(parameters) ? parameters : []).map(({ name, in: where, schema }) => ({
    name,
    in: where,
    schema,
  }));
  return {
    operationId,
    ...(names.length === 0 ? {} : { parameters: names }),
    ...(requestBody === undefined ? {} : { requestBody }),
    responses: { '200': { description: 'OK' } },
    'x-kubernetes-action': operation['x-kubernetes-action'],
    [GVK]: operation[GVK],
  };
}

function pathsOf({ paths }: Document, kinds: readonly string[]): Fields {
  const served = Object.entries(paths).filter(([path]) => !path.includes('/watch/'));
  const ours = served.map(([path, operations]) => {
    const kept = METHODS.filter((method) => isOf(kinds, operations[method]));
    return [path, Object.fromEntries(kept.map((method) => [method, trimmed(operations[method] as Fields)]))] as const;
  });
  return Object.fromEntries(ours.filter(([, operations]) => Object.keys(operations).length > 0));
}

const schemas = new Map<string, Fields>();
const roots: Record<string, Readonly<Record<string, string>>> = {};
const paths: Record<string, Fields> = {};
for (const [apiVersion, kinds] of Object.entries<readonly string[]>(KINDS)) {
  const document = documentOf(apiVersion);
  const known = document.components.schemas;
  const found = Object.entries(known).flatMap(([name, schema]) => {
    const [kind, ...others] = (schema[GVK] ?? []) as readonly { readonly kind: string }[];
    return kind !== undefined && others.length === 0 && kinds.includes(kind.kind) ? [[kind.kind, name] as const] : [];
  });
  roots[apiVersion] = Object.fromEntries(found);
  paths[apiVersion] = pathsOf(document, kinds);
  const open = found.map(([, name]) => name);
  for (let name = open.pop(); name !== undefined; name = open.pop()) {
    const schema = known[name];
    if (schema === undefined || schemas.has(name)) continue;
    schemas.set(name, schema);
    open.push(...refsIn(schema));
  }
}
const release = folder.split('@').at(-1) ?? '';
const data: KubernetesData = {
  release,
  roots,
  paths,
  omitted: omitted(schemas),
  schemas: Object.fromEntries([...schemas].sort()),
};
const packed = gzipSync(JSON.stringify(data), { level: 9 });
writeFileSync(DATA, packed);
process.stdout.write(`${schemas.size} schemas of Kubernetes ${release}, ${packed.length} bytes\n`);
