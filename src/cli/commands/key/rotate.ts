import { withConnection } from '../../../client/cluster/connection.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import type { KeyKind } from '../../keys/formats.ts';
import { replaceKey } from '../../keys/replace-key.ts';
import { findValidator } from '../../keys/validator-keys.ts';
import { printJson } from '../../render/json.ts';

export interface KeyRotateFlags extends ClusterFlags, OutputFlags {
  readonly key?: KeyKind;
}

/** Replaces a key of a validator by a new one. */
export async function keyRotate(validator: string, flags: KeyRotateFlags, io: Io): Promise<void> {
  const { key = 'stake' } = flags;
  const rotated = await withConnection(flags, io, async (scope) => {
    const replaced = await replaceKey(scope, await findValidator(scope, validator), key);
    return { namespace: scope.namespace, validator, key, ...replaced };
  });
  if (flags.output === 'json') return printJson(io.out, 'KeyRotated', rotated);
  const after =
    key === 'stake'
      ? 'votes with it. The old key stays reserved until its signer has stopped.'
      : 'has a new name in the network. Its reputation starts again.';
  io.out.write(
    `Secret ${rotated.secret} has a new ${key} key: ${rotated.to}.\n` +
      `The operator now restarts the pod of ${validator}, if it has one. Its next pod ${after}\n` +
      `See the progress: kubectl get vn ${validator} -n ${rotated.namespace} -w\n`,
  );
}
