/** Who may use a stake key, according to its StakeKeyReservation. */
import { ANNOTATIONS } from '../../api/index.ts';
import type { StakeKeyReservation, ValidatorNode } from '../kinds.ts';

/** Whether this ValidatorNode may use the key: the reservation is not for an earlier one of the same name, nor revoked. */
export function isReservedFor(reservation: StakeKeyReservation, node: ValidatorNode): boolean {
  return reservation.spec.nodeRef.uid === node.metadata.uid && revokedAt(reservation) === undefined;
}

/** When the key was revoked. Its reservation then stays for ever, so that the key cannot be reserved again. */
export const revokedAt = ({ metadata }: StakeKeyReservation): string | undefined =>
  metadata.annotations?.[ANNOTATIONS.revoked];
