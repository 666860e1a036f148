import { PORTS, REASONS, seatServiceName } from '../../api/index.ts';
import type { Agreement, Card, Seat } from '../../network/joint/index.ts';
import { multiaddrOf, multiaddrsOf } from '../../network/membership/index.ts';
import { awaitedAgreement, ourAgreement } from '../agreements/terms.ts';
import type { ValidatorNode } from '../kinds.ts';
import { mustStop } from '../objects/stopped.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { isOwnService } from './children/service.ts';
import type { JointWorld, SeatsWorld, SeatWorld } from './world.ts';

/** Whether a validator has both keys of a seat. */
export const holds = ({ status }: ValidatorNode, { peerId, stakeKey }: Seat): boolean =>
  status?.peerId === peerId && status.stake?.publicKey === stakeKey && status.stake.reserved;

/** The agreement in force, if it lists us. */
export const agreementOf = ({ network, record, authority }: JointWorld): Agreement | undefined =>
  ourAgreement({ spec: network.spec, record, authority });

/** The agreement to whose seats ours connect: that in force, or the one for which they collect signatures. */
export function connectedAgreementOf(world: JointWorld): Agreement | undefined {
  const { network, record, authority } = world;
  const models = world.models.filter(({ spec }) => spec.network === network.metadata.name);
  return agreementOf(world) ?? awaitedAgreement({ spec: network.spec, record, authority, models });
}

/** The validators that are our seats in that agreement. `spec.seats` may already name others for the next one. */
export function seatedOf(world: JointWorld): JointWorld['validators'] {
  const seats = connectedAgreementOf(world)?.owners.find(({ authority }) => authority === world.authority)?.seats ?? [];
  return world.validators.filter(({ node }) => seats.some((seat) => holds(node, seat)));
}

/** Our card; undefined until every seat has its keys, and its address if it has a Service. */
export function cardOf({ network, authority, seats }: JointWorld): Card | undefined {
  const found = seats.flatMap((seat) => {
    const { peerId, stake } = seat.node?.status ?? {};
    const addresses = addressesOf(seat);
    const isOfNetwork = seat.node?.spec.network === network.metadata.name;
    if (
      !isOfNetwork ||
      peerId === undefined ||
      stake?.publicKey === undefined ||
      !stake.reserved ||
      addresses === undefined
    )
      return [];
    return [{ peerId, stakeKey: stake.publicKey, addresses }];
  });
  return found.length === seats.length ? { owner: network.spec.owner, authority, seats: found } : undefined;
}

/** Undefined if the seat should have an address, but none is known. */
export function addressesOf({ spec, service }: SeatWorld): readonly string[] | undefined {
  if (spec.address === undefined && spec.service === undefined) return [];
  const ingress = spec.service?.type === 'LoadBalancer' ? service?.status?.loadBalancer?.ingress : undefined;
  const hosts = (ingress ?? []).flatMap(({ hostname, ip }) => hostname || ip || []).slice(0, 8);
  const all =
    spec.address === undefined
      ? hosts.sort().map((host) => multiaddrOf(host, PORTS.joint))
      : multiaddrsOf(spec.address);
  return all.length === 0 ? undefined : all;
}

const PROPOSE = 'propose an agreement with our new card: murmur network propose';

/** Whether our seats exist, and are those of the agreement. */
export function seatsCondition(world: JointWorld): DesiredCondition {
  const problem = seatProblem(world);
  if (problem !== undefined) return problem;
  const agreement = agreementOf(world);
  const agreed = agreement?.owners.find(({ authority }) => authority === world.authority)?.seats;
  const named = world.seats.filter(({ node }) => node !== undefined && agreed?.some((seat) => holds(node, seat)));
  if (agreed !== undefined && (named.length < agreed.length || named.length < world.seats.length)) {
    const others = world.seats.filter((seat) => !named.includes(seat)).map(({ spec }) => spec.node);
    const what =
      others.length === 0
        ? `Agreement ${agreement?.number} gives us ${agreed.length} seats, but spec.seats names ${named.length}.`
        : `Agreement ${agreement?.number} has no seat with the keys of ${others.join(', ')}.`;
    const byFile =
      seatedOf(world).length === 0 ? ' No seat is left to carry it, so send its file to the other owners.' : '';
    return falseCondition(
      'SeatsReady',
      REASONS.SeatChanged,
      `${what} Restore the earlier seats and keys, or ${PROPOSE}.${byFile}`,
    );
  }
  const card = cardOf(world);
  const isMoved = card?.seats.some(({ peerId, addresses }) => {
    const before = agreed?.find((seat) => seat.peerId === peerId)?.addresses ?? addresses;
    return before.join() !== addresses.join();
  });
  const moved = isMoved ? ` The agreement has other addresses for them. To tell the other owners, ${PROPOSE}.` : '';
  return trueCondition('SeatsReady', REASONS.Reconciled, `All ${world.seats.length} seats have their keys.${moved}`);
}

/** The first seat that lacks its validator, its keys or its address. */
export const seatProblem = (world: SeatsWorld): DesiredCondition | undefined =>
  world.seats.map((seat) => problemOf(seat, world)).find((one) => one !== undefined);

function problemOf(seat: SeatWorld, { network }: SeatsWorld): DesiredCondition | undefined {
  const { spec, node, service } = seat;
  const { name } = network.metadata;
  const missing = (what: string, fix: string) =>
    falseCondition(
      'SeatsReady',
      REASONS.SeatMissing,
      `ValidatorNode ${spec.node} ${what}. ${fix}, or name another in spec.seats.`,
    );
  if (node === undefined || node.metadata.deletionTimestamp !== undefined)
    return missing('does not exist, or is being deleted', 'Create it or scale its fleet up');
  if (node.spec.network !== name) return missing(`is in network ${node.spec.network}`, `Create it in network ${name}`);
  if (mustStop(node)) return missing('is stopped', 'Scale its fleet up');
  if (node.status?.peerId === undefined || node.status.stake?.reserved !== true)
    return falseCondition(
      'SeatsReady',
      REASONS.Pending,
      `${spec.node} has no keys yet. See kubectl describe vn ${spec.node}.`,
    );
  if (spec.service !== undefined && service !== undefined && !isOwnService(service, network)) {
    const message = `Service ${seatServiceName(spec.node)} exists, but does not belong to this Network. Delete it, or remove the seat's service.`;
    return falseCondition('SeatsReady', REASONS.NameTaken, message);
  }
  if (addressesOf(seat) !== undefined) return undefined;
  const port = service?.spec?.ports?.[0]?.nodePort ?? 'PORT';
  const fix =
    spec.address !== undefined
      ? 'Its address has no IPv6 address in the brackets. Correct it.'
      : spec.service?.type === 'NodePort'
        ? `Set its address in spec.seats to HOST:${port}, where HOST is a node as other owners reach it.`
        : `Wait until Service ${seatServiceName(spec.node)} has an external address, or set its address in spec.seats.`;
  return falseCondition(
    'SeatsReady',
    REASONS.AddressMissing,
    `It is not known where seat ${spec.node} is reached. ${fix}`,
  );
}
