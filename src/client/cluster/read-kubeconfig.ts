/** Reads and merges kubeconfig files by the rules of kubectl, and picks the entries of one context. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { LineCounter, parseAllDocuments } from 'yaml';
import type { z } from 'zod';
import { decodeText } from '../../lib/base/index.ts';
import { type CommandError, failed, fileReason, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import {
  type ClusterFields,
  clusterFields,
  contextFields,
  fileFields,
  type UserFields,
  userFields,
} from './kubeconfig-fields.ts';

/** A cluster or user. All its paths are absolute. */
export interface Entry<Fields> {
  /** Where it is defined, for messages: `user "me" in FILE`. */
  readonly origin: string;
  readonly fields: Fields;
}

/** A context with its cluster and user. */
export interface Context {
  readonly name: string;
  readonly namespace: string | undefined;
  readonly cluster: Entry<ClusterFields>;
  readonly user: Entry<UserFields>;
}

interface File {
  readonly path: string;
  readonly content: z.output<typeof fileFields>;
}

const CORRECT = 'Correct the file, or choose another with --kubeconfig.';
const CHOOSE = 'Choose a context with --context, or run: kubectl config use-context NAME';

/** The error for a field that cannot be used. `why` must not contain its value, which may be secret. */
export const invalidField = ({ origin }: Pick<Entry<unknown>, 'origin'>, field: string, why: string): CommandError =>
  failed(`The field ${field} of the ${origin} cannot be used: ${why}.`, CORRECT);

/**
 * The first file that sets `current-context` wins, and so does the first that has an entry of a name. Entries are never
 * combined. Relative paths start from the file that has the entry.
 * @param paths absolute
 * @param wanted the name of a context; by default the current one
 */
export function readContext(paths: readonly string[], wanted: string | undefined): Context {
  const files = paths.map((path) => ({ path, content: readFile(path) }));
  const shown = paths.join(', ');
  const name = wanted || files.map(({ content }) => content['current-context']).find((name) => name !== undefined);
  if (name === undefined) throw failed(`The kubeconfig ${shown} has no current context.`, CHOOSE);
  const context = find(files, 'context', name, contextFields)?.fields;
  if (context === undefined) {
    if (!wanted) throw failed(`The current context "${name}" is not in the kubeconfig ${shown}.`, CHOOSE);
    throw noContext(
      name,
      files.flatMap(({ content }) => content.contexts ?? []).flatMap(({ name }) => name ?? []),
    );
  }
  const cluster = find(files, 'cluster', context.cluster, clusterFields);
  if (cluster === undefined) throw failed(`The context "${name}" of the kubeconfig ${shown} has no cluster.`, CHOOSE);
  const user = find(files, 'user', context.user, userFields);
  return {
    name,
    namespace: context.namespace,
    cluster: {
      origin: cluster.origin,
      fields: { ...cluster.fields, 'certificate-authority': cluster.absolute(cluster.fields['certificate-authority']) },
    },
    user: { origin: user?.origin ?? `context "${name}"`, fields: user === undefined ? {} : withAbsolutePaths(user) },
  };
}

/** The context of a pod's service account. @param folder where its credentials are mounted */
export function podContext(env: ClientIo['env'], folder: string, wanted: string | undefined): Context {
  const name = 'inClusterContext';
  if (wanted && wanted !== name) throw noContext(wanted, [name]);
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = env;
  if (!host) {
    throw failed(
      'There is a service account, but KUBERNETES_SERVICE_HOST does not give the address of its API server.',
      'Set that variable, or use --kubeconfig.',
    );
  }
  const scheme = ['80', '8080', '8001'].includes(port) ? 'http' : 'https';
  const server = `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`;
  const origin = 'service account of this pod';
  const namespace = join(folder, 'namespace');
  return {
    name,
    namespace: existsSync(namespace) ? readFileSync(namespace, 'utf8').trim() : undefined,
    cluster: { origin, fields: { server, 'certificate-authority': join(folder, 'ca.crt') } },
    user: { origin, fields: { tokenFile: join(folder, 'token') } },
  };
}

const noContext = (name: string, known: readonly string[]): CommandError =>
  usageError(
    `The kubeconfig has no context "${name}".`,
    known.length === 0 ? 'It has no contexts.' : `Choose one of: ${[...new Set(known)].join(', ')}.`,
  );

function readFile(path: string): File['content'] {
  const unreadable = (why: string) => failed(`The kubeconfig ${path} cannot be read: ${why}.`, CORRECT);
  let content: unknown;
  try {
    const lineCounter = new LineCounter();
    // Pretty errors quote the line, which may hold a token.
    const options = { lineCounter, prettyErrors: false, uniqueKeys: false, merge: true, logLevel: 'error' } as const;
    const [document] = parseAllDocuments(decodeText(readFileSync(path)), options);
    const [error] = document?.errors ?? [];
    if (error !== undefined) throw new Error(`line ${lineCounter.linePos(error.pos[0]).line} is not valid YAML`);
    content = document?.toJS();
  } catch (error) {
    throw unreadable(fileReason(error));
  }
  const parsed = fileFields.safeParse(content ?? {});
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw unreadable(issue?.path.length ? `${issue.path.join('.')}: ${issue.message}` : 'it is not a YAML mapping');
}

interface Found<Fields> extends Entry<Fields> {
  absolute(path: string | undefined): string | undefined;
}

function find<Fields>(
  files: readonly File[],
  kind: 'context' | 'cluster' | 'user',
  name: string | undefined,
  schema: z.ZodType<Fields>,
): Found<Fields> | undefined {
  for (const { path, content } of files) {
    const entry = content[`${kind}s`]?.find((entry) => entry.name === name);
    if (entry === undefined) continue;
    const origin = `${kind} "${name ?? ''}" in ${path}`;
    const parsed = schema.safeParse(entry[kind] ?? {});
    if (!parsed.success) {
      const [issue] = parsed.error.issues;
      throw invalidField({ origin }, issue?.path.join('.') || kind, issue?.message ?? 'it is invalid');
    }
    return { origin, fields: parsed.data, absolute: (file) => file && resolve(dirname(path), file) };
  }
  return undefined;
}

function withAbsolutePaths({ fields, absolute }: Found<UserFields>): UserFields {
  const { exec, token } = fields;
  // A command without a folder is looked up in PATH.
  const isPath = exec !== undefined && basename(exec.command) !== exec.command;
  return {
    ...fields,
    'client-certificate': absolute(fields['client-certificate']),
    'client-key': absolute(fields['client-key']),
    tokenFile: absolute(fields.tokenFile) ?? (token === undefined ? fields['token-file'] : undefined),
    exec: isPath ? { ...exec, command: absolute(exec.command) ?? exec.command } : exec,
  };
}
