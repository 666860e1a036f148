/** Certificate, tokens and port of the API server, saved so that kubeconfigs keep working after a restart. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolderSync, realDisk, replaceFile } from '../lib/disk/index.ts';
import type { Ref } from './json.ts';
import {
  type Authenticator,
  administrator,
  anyOf,
  type Certificate,
  newCertificate,
  newToken,
} from './server/index.ts';

export interface SavedCredentials {
  readonly certificate: Certificate;
  /** Token of the administrator. */
  readonly token: string;
  /** Port of the last run, which is used again if it is free. */
  readonly port?: number;
}

/** Reads the saved credentials, or creates new ones if there are none, or their file is damaged. */
export async function loadCredentials(folder: string, now: number): Promise<SavedCredentials> {
  try {
    return JSON.parse(await readFile(join(folder, 'access.json'), 'utf8')) as SavedCredentials;
  } catch (error) {
    if (!(error instanceof SyntaxError) && (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return { certificate: newCertificate(now), token: newToken() };
  }
}

/** Saves the credentials, readable by their owner only since they give full access. */
export async function saveCredentials(folder: string, access: SavedCredentials): Promise<void> {
  makeFolderSync(folder);
  await replaceFile(realDisk, join(folder, 'access.json'), Buffer.from(JSON.stringify(access)));
}

/** The token of a service account: its name, with a signature by this cluster. */
export function serviceAccountToken(access: SavedCredentials, { namespace, name }: Ref): string {
  const account = Buffer.from(`${namespace}/${name}`).toString('base64url');
  return `${account}.${createHmac('sha256', access.token).update(account).digest('base64url')}`;
}

/**
 * Accepts the tokens of the administrator and of service accounts. All of them have full access, since pods are not
 * isolated anyway.
 */
export const authenticatorOf = (access: SavedCredentials): Authenticator =>
  anyOf(administrator(access.token), (token) => {
    const [, account = ''] = /^([\w-]+)\.[\w-]+$/.exec(token) ?? [];
    const [namespace = '', name = ''] = Buffer.from(account, 'base64url').toString().split('/');
    const [expected, given] = [Buffer.from(serviceAccountToken(access, { namespace, name })), Buffer.from(token)];
    if (expected.length !== given.length || !timingSafeEqual(expected, given)) return undefined;
    return {
      name: `system:serviceaccount:${namespace}:${name}`,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
    };
  });
