import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { KEY_FILE } from '../../../api/index.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { failed, fileReason, usageError } from '../../../client/errors.ts';
import { AlreadyExists, Secret } from '../../../lib/kube/index.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { type KeyKind, readKey, storedKey } from '../../keys/formats.ts';
import { oldPassword, type PasswordFlags } from '../../keys/password.ts';
import { printJson } from '../../render/json.ts';

/** Flags of `murmur key import`. */
export interface KeyImportFlags extends ClusterFlags, OutputFlags, PasswordFlags {
  /** Name of the Secret to create. */
  readonly secret: string;
  readonly key?: KeyKind;
}

/** Field of a ValidatorNode's spec that names the Secret. */
const fields = { stake: 'spec.stake.keySecretRef', identity: 'spec.identity.secretRef' } as const;

/** Creates a Secret with the key in a file, for a ValidatorNode to name. An existing Secret is never changed. */
export async function keyImport(file: string, flags: KeyImportFlags, io: Io): Promise<void> {
  const bytes = await readFile(resolve(io.folder, file)).catch((error: unknown) => {
    throw usageError(`The key file ${file} cannot be read: ${fileReason(error)}.`, 'Check its name.');
  });
  const { kind, stored, name } = await readKey(new Uint8Array(bytes), file, flags.key, () => oldPassword(flags, io));
  const done = await withConnection(flags, io, async ({ client, namespace }) => {
    const key = { namespace, name: flags.secret };
    const data = { [KEY_FILE[kind]]: Buffer.from(stored).toString('base64') };
    const isNew = await client
      .create(Secret, { apiVersion: 'v1', kind: 'Secret', metadata: key, type: 'Opaque', data })
      .then(() => true)
      .catch((error: unknown) => {
        if (error instanceof AlreadyExists) return false;
        throw error;
      });
    if (!isNew && !hasKey(await client.find(Secret, key), kind, name)) {
      throw failed(
        `Secret ${flags.secret} already exists and has something else.`,
        'Choose another name with --secret.',
      );
    }
    const { items } = await client.list(listedKinds.nodes, { namespace, signal: io.signal });
    const user = items.find(({ status }) => (kind === 'stake' ? status?.stake?.publicKey : status?.peerId) === name);
    return { namespace, isNew, usedBy: user?.metadata.name };
  });
  const { namespace, isNew, usedBy } = done;
  if (flags.output === 'json') {
    return printJson(io.out, 'KeyImported', { namespace, secret: flags.secret, key: kind, name, isNew, usedBy });
  }
  io.out.write(
    `${isNew ? 'Created' : 'Nothing to do: there is a'} Secret ${flags.secret} with the ${kind} key ${name}.\n`,
  );
  io.out.write(
    usedBy === undefined
      ? `To use it, name the Secret in ${fields[kind]} of a new ValidatorNode.\n`
      : `ValidatorNode ${usedBy} uses this key now. Another one can use it only after that one is gone.\n`,
  );
}

function hasKey(secret: Secret | undefined, kind: KeyKind, name: string): boolean {
  const text = secret?.data?.[KEY_FILE[kind]];
  if (text === undefined) return false;
  try {
    return storedKey(kind, new Uint8Array(Buffer.from(text, 'base64')), 'the Secret').name === name;
  } catch (error) {
    if (error instanceof Error && 'reason' in error) return false;
    throw error;
  }
}
