/** Turns the user of a kubeconfig into headers and a client certificate, apart from what a credential plugin adds. */
import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:https';
import type { KubeConfig } from '@kubernetes/client-node';
import { fileReason } from '../errors.ts';
import type { UserFields } from './kubeconfig-fields.ts';
import { type Entry, invalidField } from './read-kubeconfig.ts';

type User = Entry<UserFields>;
type Headers = Record<string, string | string[]>;

/** Reads a certificate or key. The field `NAME-data` has priority over the file in `NAME`. */
export async function pemOf<Name extends string>(
  entry: Entry<{ readonly [field in NoInfer<Name> | `${NoInfer<Name>}-data`]?: string | undefined }>,
  name: Name,
): Promise<Buffer | undefined> {
  const data = entry.fields[`${name}-data`];
  const file = entry.fields[name];
  if (data !== undefined) return Buffer.from(data, 'base64');
  return file === undefined ? undefined : readField(entry, name, file);
}

/** Refuses fields that would otherwise be ignored. */
export function checkUser(user: User): void {
  const { fields } = user;
  for (const field of ['as-uid', 'as-groups', 'as-user-extra'] as const) {
    if (fields.as === undefined && Object.keys(fields[field] ?? {}).length > 0) {
      throw invalidField(user, field, 'it needs the field "as", which names the user to impersonate');
    }
  }
  if (hasCertificate(fields) && (fields['client-key'] ?? fields['client-key-data']) === undefined) {
    throw invalidField(user, 'client-certificate', 'it needs client-key or client-key-data');
  }
  const provider = fields['auth-provider'];
  if (provider === undefined || fields.exec !== undefined) return;
  if (
    !['oidc', 'gcp', 'azure'].includes(provider.name ?? '') &&
    !provider.config?.tokenFile &&
    !provider.config?.exec
  ) {
    throw invalidField(
      user,
      'auth-provider',
      `"${provider.name ?? ''}" is not supported. Use a credential plugin (exec)`,
    );
  }
}

/** Whether the entry itself has credentials. kubectl then does not run its plugin. */
export const hasCredentials = (fields: UserFields): boolean =>
  (fields.token ?? fields.tokenFile ?? fields.username) !== undefined || hasCertificate(fields);

const hasCertificate = (fields: UserFields): boolean =>
  (fields['client-certificate'] ?? fields['client-certificate-data']) !== undefined;

/** The headers for `as`, `as-uid`, `as-groups` and `as-user-extra`. Each group and value is a header of its own. */
export function impersonation(fields: UserFields): Headers {
  const extras = Object.entries(fields['as-user-extra'] ?? {});
  const all: readonly (readonly [string, readonly string[] | string | undefined])[] = [
    ['Impersonate-User', fields.as],
    ['Impersonate-Uid', fields['as-uid']],
    ['Impersonate-Group', fields['as-groups']],
    ...extras.map(([key, values]) => [`Impersonate-Extra-${escapeKey(key)}`, values] as const),
  ];
  // Node sends one byte for each character of a header, and the API server expects UTF-8.
  const bytes = (value: string): string => Buffer.from(value).toString('latin1');
  return Object.fromEntries(
    all.flatMap(([name, value = []]) => (value.length === 0 ? [] : [[name, [value].flat().map(bytes)]])),
  );
}

/** Percent-encodes what the name of a header cannot contain (RFC 9110, 5.6.2), and `%`. */
const escapeKey = (key: string): string =>
  key.replace(/[^\w!#$&'*+.^`|~-]+/gu, (part) => Buffer.from(part).toString('hex').toUpperCase().replace(/../g, '%$&'));

/** Returns a function that gives the header Authorization. It reads `tokenFile` each time, since tokens are rotated. */
export function authorizationOf(user: User): () => Promise<string | undefined> {
  const { token, tokenFile, username, password = '', exec, 'auth-provider': provider } = user.fields;
  if (username !== undefined) return async () => `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
  if (tokenFile === undefined) {
    if (token !== undefined) return async () => `Bearer ${token.trim()}`;
    return provider === undefined || exec !== undefined ? async () => undefined : fromProvider(provider);
  }
  // As in client-go, the last token stays in use while the file is missing or empty.
  let last = token;
  return async () => {
    try {
      last = (await readField(user, 'tokenFile', tokenFile)).toString('utf8').trim() || last;
    } catch (error) {
      if (last === undefined) throw error;
    }
    if (last === undefined) throw invalidField(user, 'tokenFile', `${tokenFile} is empty`);
    return `Bearer ${last}`;
  };
}

/** The deprecated `auth-provider` is left to the Kubernetes client library, which takes a second to load. */
function fromProvider(authProvider: object): () => Promise<string | undefined> {
  let library: Promise<KubeConfig> | undefined;
  return async () => {
    library ??= import('@kubernetes/client-node').then(({ KubeConfig }) => {
      const config = new KubeConfig();
      config.loadFromClusterAndUser({ name: 'none', server: '', skipTLSVerify: false }, { name: 'user', authProvider });
      return config;
    });
    const headers: Record<string, string> = {};
    await (await library).applyToHTTPSOptions({ headers } satisfies RequestOptions);
    return headers.Authorization;
  };
}

async function readField(entry: Entry<unknown>, field: string, file: string): Promise<Buffer> {
  try {
    return await readFile(file);
  } catch (error) {
    throw invalidField(entry, field, `${file} cannot be read: ${fileReason(error)}`);
  }
}
