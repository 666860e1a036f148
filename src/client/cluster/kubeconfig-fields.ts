/** The fields of a kubeconfig (`clientcmd/api/v1` of client-go). Like kubectl, this ignores unknown fields. */
import { z } from 'zod';

/** In Go, null and the empty string are the same as a missing field. */
const optional = <T extends z.ZodType>(type: T) =>
  z.preprocess((value) => (value === null || value === '' ? undefined : value), type.optional()).optional();

const word = z.union([z.string(), z.number(), z.boolean()], 'expected a string').transform(String);
const text = optional(word);
/** kubectl reads YAML 1.1, in which `yes` and `on` are booleans too. */
const flag = optional(z.union([z.boolean(), z.stringbool()], 'expected true or false'));
const list = <T extends z.ZodType>(item: T) => optional(z.array(item));
const entries = list(z.looseObject({ name: text }));

/** One file. Only the entries that the chosen context uses are checked further. */
export const fileFields = z.object({ 'current-context': text, clusters: entries, contexts: entries, users: entries });

export const contextFields = z.object({ cluster: text, user: text, namespace: text });

export const clusterFields = z.object({
  server: text,
  'tls-server-name': text,
  'insecure-skip-tls-verify': flag,
  'certificate-authority': text,
  'certificate-authority-data': text,
  'proxy-url': text,
  // Only passed on to plugins. Compression is never requested.
  'disable-compression': flag,
  extensions: list(z.object({ name: text, extension: z.unknown().optional() })),
});

const execFields = z.object({
  apiVersion: optional(
    z.enum(['v1', 'v1beta1', 'v1alpha1'].map((version) => `client.authentication.k8s.io/${version}`)),
  ),
  command: z.string('expected the name or path of a program').min(1, 'expected the name or path of a program'),
  args: list(word),
  env: list(z.object({ name: z.string().min(1), value: text })),
  installHint: text,
  provideClusterInfo: flag,
  interactiveMode: optional(z.enum(['Never', 'IfAvailable', 'Always'])),
});

export const userFields = z.object({
  'client-certificate': text,
  'client-certificate-data': text,
  'client-key': text,
  'client-key-data': text,
  token: text,
  tokenFile: text,
  // The spelling of the JavaScript client.
  'token-file': text,
  username: text,
  password: text,
  as: text,
  'as-uid': text,
  'as-groups': list(word),
  'as-user-extra': optional(z.record(z.string(), list(word))),
  'auth-provider': optional(z.object({ name: text, config: optional(z.record(z.string(), z.unknown())) })),
  exec: optional(execFields),
});

export type ClusterFields = z.output<typeof clusterFields>;
export type UserFields = z.output<typeof userFields>;
export type ExecFields = z.output<typeof execFields>;
