/** Chooses the seats of a new Network, and how they are reached. Pure. */
import { HTTPS_PORT, type SeatSpec, type ValidatorNode } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import { compareNames } from '../../lib/base/index.ts';
import { MAX_SEATS } from '../../network/joint/index.ts';

type ServiceType = NonNullable<SeatSpec['service']>['type'];

export interface SeatFlags {
  readonly seats?: readonly string[];
  /** `host:port` by validator. */
  readonly address?: ReadonlyMap<string, string>;
  readonly expose?: ServiceType;
}

type Seats = SeatSpec[];

/** The default range of node ports. */
export const NODE_PORTS = { from: 30_000, to: 32_767 } as const;

/** @param present the seats of the Network if it exists. What the flags do not name stays as it is. @throws CommandError */
export function seatSpecs(
  network: string,
  nodes: readonly ValidatorNode[],
  present: Seats | undefined,
  flags: SeatFlags,
): Seats {
  const { address: addresses = new Map<string, string>(), expose } = flags;
  const validators = nodes
    .filter(({ metadata, spec }) => spec.network === network && metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata.name)
    .sort(compareNames);
  if (validators.length === 0) {
    const others = [...new Set(nodes.map(({ spec }) => spec.network))].join(', ');
    throw failed(
      `Network ${network} has no validators.${others && ` These networks have some: ${others}.`}`,
      `Create a ValidatorFleet with spec.template.spec.network: ${network}.`,
    );
  }
  const unknown = flags.seats?.find((name) => !validators.includes(name));
  if (unknown !== undefined) {
    throw usageError(
      `Network ${network} has no validator ${unknown}.`,
      `Choose among ${validators.slice(0, 8).join(', ')}.`,
    );
  }
  const names = flags.seats ?? present?.map(({ node }) => node) ?? validators.slice(0, MAX_SEATS);
  const stray = [...addresses.keys()].find((name) => !names.includes(name));
  if (stray !== undefined) throw usageError(`--address: ${stray} is no seat.`, `The seats are ${names.join(', ')}.`);
  const seats = names.map((node) => {
    const before = present?.find((seat) => seat.node === node);
    const address = addresses.get(node) ?? before?.address;
    const service = expose === undefined ? before?.service : serviceOf(expose, address);
    return { node, ...(address && { address }), ...(service && { service }) };
  });
  if (expose !== undefined && seats.every(({ service }) => service === undefined)) {
    throw usageError(
      `--expose ${expose} needs the address at which others reach ${expose === 'ClusterIP' ? 'your Ingress' : 'a node'}.`,
      `Add it for at least one seat: --address ${names[0]}=HOST:${expose === 'ClusterIP' ? HTTPS_PORT : 30403}`,
    );
  }
  return seats;
}

export const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1));

export function serviceOf<Type extends ServiceType>(
  type: Type,
  address: string | undefined,
): { type: Type; nodePort?: number } | undefined {
  if (type === 'LoadBalancer') return { type };
  if (address === undefined) return undefined;
  const nodePort = portOf(address);
  return type === 'NodePort' && nodePort >= NODE_PORTS.from && nodePort <= NODE_PORTS.to
    ? { type, nodePort }
    : { type };
}
