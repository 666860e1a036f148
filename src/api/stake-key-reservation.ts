import { z } from 'zod';
import { statusBase } from './conditions.ts';
import { object, objectName } from './metadata.ts';
import { immutable, type Transition, text, withRules } from './rules.ts';

/** A reservation is created and deleted, never changed: this makes it a lock. */
export const reservationTransitions: readonly Transition[] = [
  immutable('publicKey', 'Delete the reservation instead, once no pod can sign with the key.'),
  immutable('nodeRef', 'Delete the reservation instead, once no pod can sign with the key.'),
];

/** Spec of a reservation. */
export const StakeKeyReservationSpec = withRules(
  z.object({
    publicKey: text(
      /^([0-9a-f]{64}|[0-9a-f]{66})$/,
      66,
      'publicKey must be the public stake key in lower-case hex: 64 or 66 characters.',
    ).describe('Public stake key, in lower-case hex.'),
    nodeRef: z
      .object({
        namespace: objectName('nodeRef.namespace').describe('Namespace of the ValidatorNode.'),
        name: objectName('nodeRef.name').describe('Name of the ValidatorNode.'),
        uid: z
          .string()
          .min(1)
          .max(64)
          .describe('UID of the ValidatorNode, so that a later one with the same name is not mistaken for it.'),
      })
      .describe('The only ValidatorNode that may sign with the key.'),
  }),
  [],
  reservationTransitions,
);
export type StakeKeyReservationSpec = z.output<typeof StakeKeyReservationSpec>;

const reservationStatus = z.object({
  ...statusBase,
  podUid: z.string().max(64).optional().describe('UID of the pod that can sign with the key.'),
  nodeName: z.string().max(253).optional().describe('Node that this pod runs on.'),
});

const DIGEST = /^[0-9a-f]{64}$/;
/** A lock: only one ValidatorNode at a time can use a stake key. Cluster-scoped, and named by the digest of the public key. */
export const StakeKeyReservation = object('StakeKeyReservation', StakeKeyReservationSpec, reservationStatus, [
  {
    cel: `self.metadata.name.matches(r'${DIGEST.source}')`,
    says: 'metadata.name of a StakeKeyReservation must be the sha256 of the public key in lower-case hex.',
  },
]);
export type StakeKeyReservation = z.output<typeof StakeKeyReservation>;
