import { CONFIRMATION_FILE, keySecretName } from '../../../api/index.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { failed } from '../../../client/errors.ts';
import { NotFound, Secret } from '../../../lib/kube/index.ts';
import { agree } from '../../chain/transact.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { findValidator } from '../../keys/validator-keys.ts';
import { printJson } from '../../render/json.ts';

export interface KeyConfirmFlags extends ClusterFlags, OutputFlags {
  readonly yes?: boolean;
}

/** Lets a signer vote again that has stopped after a gap in its history. The confirmation goes into a Secret that only the signer mounts. */
export async function keyConfirm(validator: string, flags: KeyConfirmFlags, io: Io): Promise<void> {
  const confirmed = await withConnection(flags, io, async (scope) => {
    const { client, namespace } = scope;
    const node = await findValidator(scope, validator);
    const { gap, publicKey = '', deposit } = node.status?.stake ?? {};
    if (gap === undefined)
      throw failed(
        `The signer of ${validator} reports no gap, so there is nothing to confirm.`,
        `If the validator does not vote, see: kubectl describe vn ${validator} -n ${namespace}`,
      );
    const review = {
      title: `Let ${validator} vote again, although its signer may not know all of its votes`,
      rows: [
        ['stake key', publicKey],
        ['cause', gap.message],
        ['at risk', deposit === undefined ? 'its deposit' : `its deposit of ${deposit.amount} tokens`],
      ],
      warnings: [
        'Two different votes for one height bar the key for good, and can cost the whole deposit.',
        'Go on only if no other signer has this key, in any cluster, and if nobody has tampered with the validator.',
        `If in doubt, replace the key: murmur key rotate ${validator} -n ${namespace}`,
      ],
    } as const;
    await agree(review, flags.yes, io);
    const secret = keySecretName(node, 'stake');
    const data = { [CONFIRMATION_FILE]: Buffer.from(gap.id).toString('base64') };
    await client.patch(Secret, { namespace, name: secret }, { data }).catch((error: unknown) => {
      if (!(error instanceof NotFound)) throw error;
      throw failed(
        `Secret ${secret} with the stake key of ${validator} does not exist.`,
        'Restore it from a backup.',
        error,
      );
    });
    return { namespace, validator, publicKey, gap: gap.id, secret };
  });
  if (flags.output === 'json') return printJson(io.out, 'KeyConfirmed', confirmed);
  io.out.write(
    `Confirmed. ${validator} votes again when Secret ${confirmed.secret} has reached its pod, which can take a minute.\n` +
      `See the progress: kubectl get vn ${validator} -n ${confirmed.namespace} -w\n`,
  );
}
