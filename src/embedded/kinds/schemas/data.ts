import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';

/** The schemas of built-in kinds, written by generate.ts. See data/README.md. */
export const DATA = new URL('../../../../data/kubernetes.json.gz', import.meta.url);

export interface KubernetesData {
  /** Kubernetes release of the schemas, such as `v1.35.4`. */
  readonly release: string;
  /** By `apiVersion`: the name of each kind's schema. */
  readonly roots: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** By `apiVersion`: the paths of an OpenAPI document. */
  readonly paths: Readonly<Record<string, Fields>>;
  /** By schema: fields that are not stored if they are false, 0 or an empty string. */
  readonly omitted: Readonly<Record<string, readonly string[]>>;
  /** By name, with references to each other. */
  readonly schemas: Readonly<Record<string, Fields>>;
}

const REF = '#/components/schemas/';

/** The name of the schema that a `$ref` points to. */
export const refName = (value: Fields): string | undefined =>
  typeof value.$ref === 'string' && value.$ref.startsWith(REF) ? value.$ref.slice(REF.length) : undefined;

let read: KubernetesData | undefined;

/** Reads the file on first use. @throws Error if it is missing or damaged */
export function kubernetesData(): KubernetesData {
  read ??= parse();
  return read;
}

function parse(): KubernetesData {
  try {
    return JSON.parse(gunzipSync(readFileSync(DATA)).toString('utf8')) as KubernetesData;
  } catch (cause) {
    throw new Error(
      `The schemas of the built-in Kubernetes kinds cannot be read from ${DATA.pathname}. Install the program again.`,
      {
        cause,
      },
    );
  }
}

/** Names of all schemas that a value refers to. */
export function refsIn(value: unknown): readonly string[] {
  if (Array.isArray(value)) return value.flatMap(refsIn);
  if (!isRecord(value)) return [];
  const name = refName(value);
  return [...(name === undefined ? [] : [name]), ...Object.values(value).flatMap(refsIn)];
}

/** The given schema names, and the names of all schemas that they refer to, directly or not. */
export function reachableSchemas(start: readonly string[]): ReadonlySet<string> {
  const { schemas } = kubernetesData();
  const names = new Set(start);
  // Iteration also visits the names that are added meanwhile.
  for (const name of names) for (const next of refsIn(schemas[name])) names.add(next);
  return names;
}
