import { findCondition, MAX_PENDING, type NetworkStatus, REASONS, readyText } from '../../api/index.ts';
import { agreementDigest, modelsInTheWay, type PendingAgreement } from '../../network/joint/index.ts';
import { HAND_OVER_MS } from '../agreements/hand-over.ts';
import type { ChainFindings } from '../chain/status.ts';
import {
  type DesiredCondition,
  falseCondition,
  kstatusOf,
  trueCondition,
  updateConditions,
} from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { formerOwnersOf, type OwnerState, ownerConditions } from './owners.ts';
import { modelsCondition } from './plan.ts';
import { agreementOf, cardOf, connectedAgreementOf, seatsCondition } from './seats.ts';
import { type Approval, cardIn, NOT_OURS, whyJoiningWaits } from './signing.ts';
import type { JointWorld, SeatsWorld } from './world.ts';

/** What a reconcile has found out besides its world. */
export interface JointFindings {
  readonly approvals: readonly Approval[];
  readonly owners: readonly OwnerState[];
  readonly refused: readonly Refusal[];
  readonly chain?: ChainFindings;
}

/** The conditions of any Network. @param working the message of Ready if nothing has failed */
export function withReady(
  { network, now }: Pick<SeatsWorld, 'network' | 'now'>,
  conditions: readonly DesiredCondition[],
  failed: Pick<DesiredCondition, 'reason' | 'message'> | undefined,
  working: string,
): NetworkStatus {
  const { generation } = network.metadata;
  const ready =
    failed === undefined
      ? trueCondition('Ready', REASONS.Reconciled, working)
      : falseCondition('Ready', failed.reason, failed.message);
  const all = [ready, ...conditions, ...kstatusOf(ready)];
  const before = network.status?.conditions?.filter(({ type }) => all.some((one) => one.type === type));
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    ready: readyText(ready),
    conditions: updateConditions(before, all, generation, now),
  };
}

/** The status of a joint Network. */
export function jointStatus(
  world: JointWorld,
  { approvals, owners, refused: [refusal], chain }: JointFindings,
): NetworkStatus {
  const { network, record, isListening } = world;
  const { id, pending } = record.resolved;
  const agreement = agreementOf(world);
  const [seats, agreed, models] = [seatsCondition(world), agreedCondition(world, approvals), modelsCondition(world)];
  // An operator that has just started has no reports yet.
  const keep = (one: DesiredCondition): DesiredCondition =>
    !isListening && one.reason === REASONS.NoReports && findCondition(network, one.type)?.status === 'True'
      ? unchangedCondition(network, one.type)
      : one;
  const [connected, quorum] = ownerConditions(world, agreement, owners);
  const needed = [seats, agreed, models, keep(quorum)];
  const failed = refusal ?? needed.find(({ status }) => status !== 'True');
  const conditions = [...needed, settledCondition(world, approvals), keep(connected), ...(chain?.conditions ?? [])];
  const working = `Agreement ${agreement?.number} is in force, and versions can be certified.`;
  const card = cardOf(world);
  const formerOwners = formerOwnersOf(network.status, agreement);
  return {
    ...withReady(world, conditions, failed, working),
    ...(card && { card: { ...card, seats: card.seats.map((seat) => ({ ...seat, addresses: [...seat.addresses] })) } }),
    ...(chain?.status && { chain: chain.status }),
    pending: pending.slice(-MAX_PENDING).map((one) => pendingStatus(one, approvals)),
    pendingCount: pending.length,
    ...(agreement === undefined || id === undefined
      ? {}
      : { agreement: { id, number: agreement.number, digest: agreementDigest(agreement) } }),
    ...(formerOwners.length > 0 && { formerOwners }),
    ...(owners.length > 0 && {
      owners: owners.map(({ status }) => status),
      connected: `${owners.filter(({ status }) => status.connected > 0 || status.indirect).length}/${owners.length}`,
    }),
  };
}

function pendingStatus(
  { digest, agreement, signedBy, missing, conflictsWith }: PendingAgreement,
  approvals: readonly Approval[],
) {
  const approval = approvals.find((one) => one.digest === digest);
  return {
    ...{ digest, number: agreement.number, signedBy, missing, conflictsWith: conflictsWith.slice(-MAX_PENDING) },
    ...(approval?.is === 'refused' ? { refusal: approval.message.slice(0, 1024) } : {}),
  };
}

function agreedCondition(world: JointWorld, approvals: readonly Approval[]): DesiredCondition {
  const { network, record, authority } = world;
  const { current, pending } = record.resolved;
  const ours = agreementOf(world);
  if (ours !== undefined) {
    const later =
      ours === current
        ? ''
        : ` It replaces number ${ours.number} within ${HAND_OVER_MS / 1000} s, so that it reaches all owners first.`;
    return trueCondition('Agreed', REASONS.Reconciled, `Agreement ${current?.number} has all its signatures.${later}`);
  }
  const waits = whyJoiningWaits(world);
  if (waits !== undefined) return falseCondition('Agreed', REASONS.ModelInTheWay, waits);
  const listed = cardIn(current, authority);
  if (listed !== undefined) {
    const renamed = `Agreement ${current?.number} calls us ${listed.owner}. Create the Network again with this spec.owner.`;
    return falseCondition('Agreed', REASONS.NotInAgreement, record.isSealed ? renamed : NOT_OURS);
  }
  const refusal = approvals.find(({ is }) => is === 'refused' || is === 'unknown');
  if (refusal !== undefined && 'message' in refusal)
    return falseCondition('Agreed', REASONS.AgreementRefused, refusal.message);
  const offer = pending.findLast(({ agreement }) => cardIn(agreement, authority) !== undefined);
  if (offer !== undefined) {
    const others = modelsInTheWay(offer.agreement, network.metadata.name, world.models).slice(0, 8);
    const names = others.map(({ name }) => name).join(', ');
    const loss =
      names === '' ? '' : ` These Models are in the way: ${names}. Save them with murmur pull, and delete them.`;
    const next =
      connectedAgreementOf(world) === undefined
        ? 'Pass the file with all signatures to murmur network join.'
        : 'Our seats collect them once they are connected.';
    const message = `${waitingText(offer, world, approvals)} ${next}${loss}`;
    return falseCondition('Agreed', REASONS.WaitingForSignatures, message);
  }
  if (current !== undefined) {
    const message = `Agreement ${current.number} does not list us. Models of earlier ones are kept and served until you delete them. Delete the Network, or have an owner propose us.`;
    return falseCondition('Agreed', REASONS.NotInAgreement, message);
  }
  return falseCondition(
    'Agreed',
    REASONS.NoAgreement,
    'No agreement lists us yet. Exchange cards with the other owners, then run murmur network propose.',
  );
}

function settledCondition(world: JointWorld, approvals: readonly Approval[]): DesiredCondition {
  const { pending } = world.record.resolved;
  const refusal = approvals.find(({ is }) => is === 'refused');
  if (refusal !== undefined && 'message' in refusal)
    return falseCondition('Settled', REASONS.AgreementRefused, refusal.message);
  const [first, ...others] = pending;
  if (first === undefined) return trueCondition('Settled', REASONS.Reconciled, 'No agreement waits for signatures.');
  if (others.length === 0)
    return falseCondition('Settled', REASONS.WaitingForSignatures, waitingText(first, world, approvals));
  const listed = pending
    .slice(-MAX_PENDING)
    .map(({ digest, agreement }) => `${digest.slice(0, 12)} (number ${agreement.number})`);
  return falseCondition(
    'Settled',
    REASONS.AgreementsConflict,
    `These agreements compete: ${listed.join(', ')}. Agree on one with the other owners. An owner signs each number once and never a lower one, so you may have to propose it again.`,
  );
}

function waitingText(
  { digest, agreement, missing }: PendingAgreement,
  { network }: JointWorld,
  approvals: readonly Approval[],
): string {
  const approval = approvals.find((one) => one.digest === digest);
  const unapproved = missing.includes(network.spec.owner)
    ? ' Review it with murmur network status, and sign it with murmur network approve.'
    : '';
  const ours = approval === undefined ? unapproved : 'message' in approval ? ` ${approval.message}` : '';
  return `Agreement ${agreement.number} (${digest.slice(0, 12)}) lacks the signatures of ${missing.join(', ')}.${ours}`;
}
