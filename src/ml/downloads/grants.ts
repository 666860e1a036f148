import path from 'node:path';
import { GRANTS_VARIABLE, type Grant, GrantList, isWebUrl, TOKEN_KEY } from '../../api/index.ts';
import { readIfThere, realDisk } from '../../lib/disk/index.ts';
import { DataError, notData, safe } from '../data/index.ts';
import type { Environment, Reach } from './dispatcher.ts';

export type Access = 'read' | 'write';

/** What the fleet allows one Model to use. */
export interface Grants {
  readonly list: readonly Grant[];
  /** Folder with the mounted Secrets. */
  readonly secrets: string;
  /** It names the proxies and the identity of the pod. */
  readonly env: Environment;
}

const allIn = (env: Environment): readonly Grant[] => GrantList.parse(JSON.parse(env[GRANTS_VARIABLE] ?? '[]'));

/** Whether any grant of this validator names the Secret, even one that the Model does not get. */
export const isGrantedSecret = ({ env }: Grants, name: string): boolean =>
  allIn(env).some(({ secretRef }) => secretRef?.name === name);

/** The grants of this validator. A spec that others may have written, and whose reach is therefore limited, gets none. */
export function grantsOf(
  { env = {}, mounts }: { readonly env?: Environment | undefined; readonly mounts: string },
  reach: Reach = 'anywhere',
): Grants {
  const list = reach === 'anywhere' ? allIn(env) : [];
  return { list, secrets: path.join(mounts, 'secret'), env };
}

/** Whether it has `/..`, in any spelling that a server may decode and resolve. */
export const leadsUpwards = (url: string): boolean => /([/\\]|%(25)*(2f|5c))(\.|%(25)*2e){2}/i.test(url);

/** With a final slash, so that a prefix ends where a name ends. */
export const asFolder = (url: string): string => (url.endsWith('/') ? url : `${url}/`);

function normalised(url: string): string {
  const parsed = isWebUrl(url) ? URL.parse(url) : null;
  return asFolder(parsed === null ? url : parsed.origin + parsed.pathname);
}

export function covers(grant: Grant, url: string): boolean {
  const wanted = normalised(url);
  return wanted.startsWith(normalised(grant.url)) && !leadsUpwards(wanted);
}

/** The grant with the longest prefix that allows this. */
export const grantFor = ({ list }: Grants, url: string, access: Access = 'read'): Grant | undefined =>
  list
    .filter((grant) => covers(grant, url) && (access === 'read' || grant.write === true))
    .sort((a, b) => normalised(b.url).length - normalised(a.url).length)[0];

/** A key of a Secret as it is now, since it may be rotated at any time. Undefined if it is missing or empty. @throws DataError */
export async function optionalKey({ secrets }: Grants, name: string, key: string): Promise<string | undefined> {
  const value = new TextDecoder().decode(await readIfThere(realDisk, path.join(secrets, name, key))).trim();
  if (!/[^!-~]/.test(value)) return value || undefined;
  throw new DataError(
    'DataUnreachable',
    safe`The key ${notData(key)} of the Secret ${notData(name)} has characters that no credential has. Store only the value under it.`,
  );
}

/** @throws DataError */
export async function requiredKey(grants: Grants, name: string, key: string): Promise<string> {
  const value = await optionalKey(grants, name, key);
  if (value !== undefined) return value;
  throw new DataError(
    'DataUnreachable',
    safe`The Secret ${notData(name)} is missing, or has no key ${notData(key)}. Create it in the namespace of the fleet, or correct secretRef of the grant.`,
  );
}

/** The bearer token that is granted for a URL, if any. @throws DataError */
export async function tokenFor(grants: Grants, url: string): Promise<string | undefined> {
  const secret = grantFor(grants, url)?.secretRef;
  return secret && requiredKey(grants, secret.name, TOKEN_KEY);
}
