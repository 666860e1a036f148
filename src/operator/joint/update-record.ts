import { FIELD_MANAGER, REASONS } from '../../api/index.ts';
import { AlreadyExists, ConfigMap, difference, keyOf, type ReconcileContext, selects } from '../../lib/kube/index.ts';
import { encodeAgreements, mergeAgreements, signAgreement } from '../../network/joint/index.ts';
import { nextHandOver } from '../agreements/hand-over.ts';
import { type AgreementRecord, agreementsLabels, buildAgreements, recordOf } from '../agreements/record.ts';
import type { Authority } from '../network/authority-keeper.ts';
import { dialable } from '../network/plan.ts';
import { type Refusal, refusalOf } from '../reconcile/refusal.ts';
import { isFresh } from '../reports/received-report.ts';
import type { Mail } from './mail.ts';
import { agreementOf, seatedOf } from './seats.ts';
import { type Approval, approvalsOf, isOurs, whyJoiningWaits } from './signing.ts';
import type { JointWorld } from './world.ts';

export interface UpdatedRecord {
  /** With the record that is stored now. */
  readonly world: JointWorld;
  readonly approvals: readonly Approval[];
  readonly refused: readonly Refusal[];
}

/**
 * Merges the spec and the mail into the record, signs one approved agreement, stores the result, and only then gives it to the seats.
 * @throws Conflict if the record has changed since it was read. Then no signature has left this process
 */
export async function updateRecord(
  context: ReconcileContext,
  seen: JointWorld,
  authority: Authority,
  mail: Mail,
): Promise<UpdatedRecord> {
  const { network, record: before } = seen;
  const given = network.spec.agreements ?? '';
  const withList = (list: AgreementRecord['list']): JointWorld => {
    const record = list === before.list ? before : recordOf(list, before.isSealed);
    const handOver = nextHandOver(before, agreementOf(seen), record.resolved, seen.now);
    const merged = { ...seen, record };
    // Without the seal, no agreement is in force, and the charter stays as it is.
    const waits = agreementOf(seen) === undefined && whyJoiningWaits(merged) !== undefined;
    return { ...seen, record: { ...record, handOver, isSealed: isOurs(merged) && !waits } };
  };
  const others = (agreementOf(seen)?.owners.length ?? Number.POSITIVE_INFINITY) - 1;
  // Before the merge, so that it has all the mail that is counted here.
  const isCaughtUp = seen.isListening || mail.owners >= others;
  let world = withList(await mail.merge(before.list, given));
  const next = approvalsOf(world, isCaughtUp).find((one) => one.is === 'signable');
  if (next !== undefined) {
    const signatures = { [authority.peerId]: await signAgreement(next.agreement, authority.authorityKey) };
    world = withList(await mergeAgreements(world.record.list, [{ agreement: next.agreement, signatures }]));
  }
  const refusal = await store(context, world, authority);
  if (refusal !== undefined) return { world: seen, approvals: [], refused: [refusal] };
  if (next !== undefined) {
    const note = `Signed agreement ${next.agreement.number} with digest ${next.digest}.`;
    context.events.record(network, { type: 'Normal', reason: 'Signed', action: 'Sign', note });
    context.log.info({ number: next.agreement.number, digest: next.digest }, 'signed an agreement');
  }
  const seats = seatedOf(world).flatMap(({ node, pod, received }) => {
    const peerId = node.status?.peerId;
    if (peerId === undefined || !isFresh(received, world.now)) return [];
    return [{ peerId, mail: received.report.mail, address: dialable({ nodes: [{ node, pod }] }).get(peerId) }];
  });
  mail.send(seats, encodeAgreements(world.record.list));
  const problem = mail.problemOf(given);
  const refused: readonly Refusal[] =
    problem === undefined
      ? []
      : [
          {
            reason: REASONS.SpecInvalid,
            message: `spec.agreements: ${problem}. Replace it with the content of an agreement file.`,
          },
        ];
  return { world, approvals: approvalsOf(world, isCaughtUp), refused };
}

async function store(
  { client }: ReconcileContext,
  { network, record, stored }: JointWorld,
  authority: Authority,
): Promise<Refusal | undefined> {
  const object = buildAgreements(network, record, authority);
  if (stored === undefined ? record.list.length === 0 : difference(object, stored) === undefined) return undefined;
  const options = { fieldManager: FIELD_MANAGER };
  try {
    if (stored === undefined) await client.create(ConfigMap, object, options);
    // The lock keeps an operator with an old record from signing a number again. A patch also replaces the owner of a restored record.
    else
      await client.patch(ConfigMap, keyOf(object), object, {
        ...options,
        resourceVersion: stored.metadata.resourceVersion,
      });
    return undefined;
  } catch (error) {
    const there = error instanceof AlreadyExists ? await client.find(ConfigMap, keyOf(object)) : undefined;
    if (there !== undefined && !selects({ labels: agreementsLabels }, there)) {
      const message = `ConfigMap ${object.metadata.name} exists, but is not a record of agreements. Rename or delete it.`;
      return { reason: REASONS.NameTaken, message };
    }
    const refusal = refusalOf(error);
    if (refusal === undefined) throw error;
    return refusal;
  }
}
