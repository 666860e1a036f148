import { withConnection } from '../../../client/cluster/connection.ts';
import { systemNamespace } from '../../../client/cluster/find-kubeconfig.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { Secret } from '../../../lib/kube/index.ts';
import type { ClusterFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { type KeyFormat, type KeyKind, writeKey } from '../../keys/formats.ts';
import { writeKeyFile } from '../../keys/key-file.ts';
import { newPassword, type PasswordFlags } from '../../keys/password.ts';
import { findValidator, readValidatorKey } from '../../keys/validator-keys.ts';
import { yamlText } from '../../render/yaml.ts';

const authoritySecret = 'murmuration-authority';

/** Flags of `murmur key export`. */
export interface KeyExportFlags extends ClusterFlags, PasswordFlags {
  readonly out: string;
  readonly key?: KeyKind;
  readonly format?: KeyFormat;
}

/** Writes a key to a file: that of a validator, or without a name the authority key. */
export async function keyExport(validator: string | undefined, flags: KeyExportFlags, io: Io): Promise<void> {
  if (validator !== undefined) return exportValidatorKey(validator, flags, io);
  if (flags.key !== undefined || flags.format !== undefined || flags.passwordFile !== undefined) {
    throw usageError(
      '--key, --format and --password-file are for keys of validators.',
      'Name the validator: murmur key export flock-0 --out FILE',
    );
  }
  return exportAuthority(flags, io);
}

async function exportValidatorKey(validator: string, flags: KeyExportFlags, io: Io): Promise<void> {
  const { key: kind = 'stake', format = 'keystore' } = flags;
  if (format === 'hex' && flags.passwordFile !== undefined) {
    throw usageError('Format hex cannot be encrypted.', 'Use --format keystore or pem, or leave --password-file out.');
  }
  const key = await withConnection(flags, io, async (scope) =>
    readValidatorKey(scope, await findValidator(scope, validator), kind),
  );
  const isEncrypted = format === 'keystore' || flags.passwordFile !== undefined;
  const password = isEncrypted ? await newPassword(flags, io) : undefined;
  const path = await writeKeyFile(flags.out, await writeKey(key, format, password), io);
  if (path === undefined) return;
  const care = isEncrypted ? 'encrypted with your password' : 'not encrypted: anyone who reads the file has the key';
  io.err.write(`Wrote ${path} with the ${kind} key ${key.name} of ${validator}, ${care}.\n`);
  if (kind === 'stake') {
    io.err.write(
      'Never run another validator with this key while this one exists: double votes are recorded as evidence.\n',
    );
  }
}

/** Writes the Secret with the authority key to a file that `kubectl apply` restores. Prints it only with `--out -`. */
async function exportAuthority(flags: KeyExportFlags, io: Io): Promise<void> {
  const namespace = flags.namespace ?? systemNamespace;
  const document = await withConnection(flags, io, async ({ client }) => {
    const secret = await client.find(Secret, { namespace, name: authoritySecret });
    if (secret === undefined) {
      throw failed(
        `Namespace ${namespace} has no Secret ${authoritySecret} with the authority key.`,
        'Give the namespace of the operator with --namespace.',
      );
    }
    const { labels, annotations } = secret.metadata;
    return yamlText({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: authoritySecret, namespace, ...(labels && { labels }), ...(annotations && { annotations }) },
      type: secret.type,
      data: secret.data,
    });
  });
  const path = await writeKeyFile(flags.out, document, io);
  if (path === undefined) return;
  io.err.write(
    `Wrote ${path}. Anyone who has this file can admit validators to your networks: store it encrypted, outside the cluster.\nTo restore it, run this before the operator starts: kubectl apply -f ${path}\n`,
  );
}
