import { ANNOTATIONS, KINDS, reservationName, type StakeKeyReservation } from '../../../api/index.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { clientKind } from '../../../client/cluster/list.ts';
import { failed } from '../../../client/errors.ts';
import { AlreadyExists, type Client, NotFound } from '../../../lib/kube/index.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { type Replaced, replaceKey } from '../../keys/replace-key.ts';
import { findValidator } from '../../keys/validator-keys.ts';
import { printJson } from '../../render/json.ts';

export interface KeyRevokeFlags extends ClusterFlags, OutputFlags {
  /** Create no new key, so that the validator stays stopped. */
  readonly stop?: boolean;
}

const { apiVersion, kind } = KINDS.StakeKeyReservation;
const Reservation = clientKind<StakeKeyReservation>(KINDS.StakeKeyReservation);

/** Revokes the stake key of a validator, so that no validator of the cluster can use it again, and gives it a new one. */
export async function keyRevoke(validator: string, flags: KeyRevokeFlags, io: Io): Promise<void> {
  const revoked = await withConnection(flags, io, async (scope) => {
    const node = await findValidator(scope, validator);
    const publicKey = node.status?.stake?.publicKey;
    if (publicKey === undefined) {
      throw failed(`ValidatorNode ${validator} has no stake key yet.`, 'There is nothing to revoke.');
    }
    const nodeRef = { namespace: scope.namespace, name: validator, uid: node.metadata.uid };
    await revoke(scope.client, { publicKey, nodeRef }, new Date(io.now()).toISOString());
    const replaced: Replaced | undefined = flags.stop === true ? undefined : await replaceKey(scope, node, 'stake');
    return { namespace: scope.namespace, validator, revoked: publicKey, to: replaced?.to };
  });
  if (flags.output === 'json') return printJson(io.out, 'KeyRevoked', revoked);
  io.out.write(
    `Revoked the stake key ${revoked.revoked}. No validator of this cluster can use it any more.\n` +
      (revoked.to === undefined
        ? `${validator} stops. To give it a new key: murmur key rotate ${validator} -n ${revoked.namespace}\n`
        : `${validator} gets the new key ${revoked.to} and restarts.\n`),
  );
}

/** Marks the reservation of the key, which is created if it is missing. The operator never deletes a marked one. */
async function revoke(client: Client, spec: StakeKeyReservation['spec'], now: string): Promise<void> {
  const name = reservationName(spec.publicKey);
  const metadata = { name, annotations: { [ANNOTATIONS.revoked]: now } };
  for (let attempt = 0; attempt < 5; attempt++) {
    try {
      await client.patch(Reservation, { namespace: '', name }, { metadata: { annotations: metadata.annotations } });
      return;
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
    }
    try {
      await client.create(Reservation, { apiVersion, kind, metadata, spec } as StakeKeyReservation);
      return;
    } catch (error) {
      // The operator has reserved the key meanwhile.
      if (!(error instanceof AlreadyExists)) throw error;
    }
  }
  throw failed('The key could not be revoked, because its reservation keeps changing.', 'Run the command again.');
}
