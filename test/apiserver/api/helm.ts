import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { missing } from '../../missing-program.ts';

const run = promisify(execFile);
const LIMITS = { maxBuffer: 1 << 26, timeout: 900_000 } as const;

/** The path of helm, or the reason why it is missing. */
export type Helm = { readonly found: true; readonly path: string } | { readonly found: false; readonly why: string };

/** Finds helm with tools/get.sh, which builds it if it is not on PATH. */
export async function findHelm(): Promise<Helm> {
  try {
    const { stdout } = await run('tools/get.sh', ['helm'], LIMITS);
    return { found: true, path: stdout.trim() };
  } catch (cause) {
    return { found: false, why: missing(cause instanceof Error ? cause.message : String(cause)) };
  }
}

/** A rendered object of any kind. */
export interface Rendered {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Record<string, string>;
    readonly annotations?: Record<string, string>;
  };
  // biome-ignore lint/suspicious/noExplicitAny: objects of every kind
  readonly [field: string]: any;
}

/** Renders the chart with `helm template`. @param values `--set-json` pairs */
export async function template(
  helm: string,
  values: Readonly<Record<string, unknown>> = {},
  namespace = 'murmuration-system',
): Promise<readonly Rendered[]> {
  const sets = Object.entries(values).flatMap(([name, value]) => ['--set-json', `${name}=${JSON.stringify(value)}`]);
  const flags = ['template', 'murmuration', 'charts/murmuration', '--namespace', namespace, ...sets];
  const { stdout } = await run(helm, flags, LIMITS);
  return parseAllDocuments(stdout)
    .map((document) => document.toJS())
    .filter((object) => object !== null);
}

/** Runs `helm lint --strict`. Throws its output if it fails. */
export const lint = (helm: string): Promise<unknown> => run(helm, ['lint', '--strict', 'charts/murmuration'], LIMITS);

/** The value without which the chart refuses to create monitors. */
export const WITH_PROMETHEUS = { 'networkPolicy.operator.metricsFrom': [{ namespaceSelector: {} }] };
