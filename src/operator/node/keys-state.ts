import { findCondition, isServer, REASONS } from '../../api/index.ts';
import { isReservedFor, revokedAt } from '../objects/reservation.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { DELETION_WARNING } from '../reconcile/deletion-warning.ts';
import { isFresh } from '../reports/received-report.ts';
import { gapCondition } from './history-gap.ts';
import { checkKey } from './keys.ts';
import type { NodeWorld } from './world.ts';

/** Condition KeysReady: whether both keys exist, and no other validator uses them. */
export function keysCondition(world: NodeWorld): DesiredCondition {
  const { node, identity, stake, duplicateIdentity, reservation, keyHeld, received, now, refused } = world;
  const verdicts = [
    checkKey(node, 'identity', identity, node.status?.peerId),
    checkKey(node, 'stake', stake, node.status?.stake?.publicKey),
  ];
  for (const verdict of verdicts) {
    if (verdict.is === 'wrong') return falseCondition('KeysReady', verdict.reason, verdict.message);
  }
  if (duplicateIdentity !== undefined) {
    return falseCondition(
      'KeysReady',
      REASONS.KeyInUse,
      `ValidatorNode ${duplicateIdentity} already uses this identity key. Delete one of the two, or create a new ValidatorNode with ` +
        `another Secret in spec.identity.secretRef. ${DELETION_WARNING}`,
    );
  }
  const taken = refused.find(({ reason, kind }) => reason === 'NameTaken' && kind === 'Secret');
  if (taken !== undefined) return falseCondition('KeysReady', taken.reason, taken.message);
  if (verdicts.some(({ is }) => is === 'toMake'))
    return falseCondition('KeysReady', REASONS.Pending, 'The keys are being created.');
  if (isServer(node))
    return trueCondition('KeysReady', REASONS.Reconciled, 'The identity key exists. A server has no stake key.');
  if (reservation === undefined) {
    if (keyHeld?.is === 'inUse') return keyInUse(keyHeld.by);
    return falseCondition('KeysReady', REASONS.Pending, 'The stake key is being reserved.');
  }
  const revoked = revokedAt(reservation);
  if (revoked !== undefined) {
    return falseCondition(
      'KeysReady',
      REASONS.KeyRevoked,
      `The stake key was revoked at ${revoked}. Create another one: murmur key rotate ${node.metadata.name}`,
    );
  }
  if (!isReservedFor(reservation, node)) {
    const { namespace, name } = reservation.spec.nodeRef;
    // Its holder no longer exists, but may still sign.
    const ready = findCondition(reservation, 'Ready');
    if (ready?.reason === REASONS.NodeLost) return falseCondition('KeysReady', REASONS.KeyInUse, ready.message);
    return keyInUse(`${namespace}/${name}`);
  }
  const elsewhere = isFresh(received, now)
    ? received.report.problems.find(({ reason }) => reason === REASONS.KeyUsedElsewhere)
    : undefined;
  if (elsewhere !== undefined) return falseCondition('KeysReady', REASONS.KeyUsedElsewhere, elsewhere.message);
  const gap = gapCondition(world);
  if (gap !== undefined) return gap;
  return trueCondition(
    'KeysReady',
    REASONS.Reconciled,
    'Both keys exist, and the stake key is reserved for this validator.',
  );
}

/** The message does not suggest deleting the other ValidatorNode: a key that moves without the record of its votes can sign twice. */
const keyInUse = (holder: string): DesiredCondition =>
  falseCondition(
    'KeysReady',
    REASONS.KeyInUse,
    `ValidatorNode ${holder} already uses this stake key, and two validators must never sign with the same key. ` +
      `Name a Secret with another key in spec.stake.keySecretRef.`,
  );
