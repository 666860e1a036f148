import path from 'node:path';
import { DEFAULT_HUB, type Pretrained } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { readIfThere, realDisk } from '../../lib/disk/index.ts';
import { type HubOptions, PretrainedError } from '../pretrained/index.ts';
import { asFolder, type Grants, grantFor, isGrantedSecret, tokenFor } from './grants.ts';

/**
 * Where a pretrained model comes from, and with which token. That of `tokenSecretRef` goes to the Model's endpoint, since the admission
 * policy has checked that the author may read it. The Secret of a grant goes only where the grant says, whoever names it.
 */
export function hubAccess(pretrained: Pretrained, grants: Grants): Pick<HubOptions, 'endpoint' | 'token' | 'fields'> {
  const { endpoint, tokenSecretRef: secret } = pretrained;
  if (secret !== undefined && !isGrantedSecret(grants, secret.name)) {
    const file = path.join(grants.secrets, secret.name, secret.key);
    return { endpoint, token: async () => new TextDecoder().decode(await readIfThere(realDisk, file)) };
  }
  const url = `hf://${pretrained.hub}`;
  const grant = grantFor(grants, url);
  const granted = grant?.endpoint ?? DEFAULT_HUB;
  if (grant !== undefined && asFolder(endpoint ?? granted) === asFolder(granted)) {
    const name = `the fleet's grant for ${grant.url}`;
    const token = () => tokenFor(grants, url).catch((error: unknown) => deny(errorMessage(error)));
    return { endpoint: granted, token, fields: { endpoint: `endpoint of ${name}`, token: name } };
  }
  if (secret === undefined) return { endpoint, token: async () => undefined };
  const why = `The fleet grants the Secret ${secret.name}, but not for ${url} at ${endpoint ?? DEFAULT_HUB}.`;
  const fix = 'Add such a grant, or name another Secret in architecture.pretrained.tokenSecretRef.';
  return { endpoint, token: () => deny(`${why} ${fix}`) };
}

const deny = (message: string): Promise<never> => Promise.reject(new PretrainedError('HubAccessDenied', message));
