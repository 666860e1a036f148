/** Chooses the validators that train a Model. Pure. */

import {
  API_VERSION,
  DEFAULT_NETWORK,
  isServer,
  type Runtime,
  resumeAdvice,
  type SizeEstimate,
  type ValidatorNode,
} from '../../api/index.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { failed, usageError } from '../../client/errors.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { ManifestObject } from '../up/manifest.ts';

/** A network of its own keeps large files off the small volumes of the fleet of `up`. */
const OWN_NETWORK = 'trainers';
/** That of `--validators`. It is never chosen by itself. */
export const trialNetwork = (validators: number): string => `trial-${validators}`;
export const isTrialNetwork = (network: string): boolean => /^trial-\d+$/.test(network);
/** On one machine, more would only share its processors. */
const REPLICAS = 2;
export const NEW_VALIDATOR = { memory: '6Gi', storage: '12Gi' } as const;
const mebibyte = 1024 * 1024;

export interface FleetOptions {
  /** That of the flag, or of an existing Model. */
  readonly network?: string | undefined;
  /** Size of the data. */
  readonly bytes: number;
  readonly isPretrained: boolean;
  /** Whether a fleet may be created. */
  readonly isOwnCluster: boolean;
  /** For a new fleet. */
  readonly replicas?: number | undefined;
  readonly needs?: Needs | undefined;
  /** For a new fleet. */
  readonly runtimes?: readonly Runtime[] | undefined;
  /** The memory that the validators of a new fleet share. */
  readonly machineBytes?: number;
  /** The flags that select the cluster, for advice. */
  readonly where?: string;
}

/** Those of a base that the user has chosen, or of the weights of code. */
export type Needs = Pick<SizeEstimate, 'memoryBytes' | 'storageBytes'>;
const NO_NEEDS: Needs = { memoryBytes: 0, storageBytes: 0 };

export const inGibibytes = (bytes: number): string => `${Math.ceil(bytes / mebibyte / 1024)}Gi`;

export interface FleetChoice {
  readonly network: string;
  readonly validators: number;
  /** The fleet to create first. */
  readonly fleet?: ManifestObject;
}

/** For clusters of murmur, which reserve neither limits nor volumes. It has room for two exports of the largest size. */
export const newFleet = ({
  name,
  network,
  replicas,
  needs = NO_NEEDS,
  runtimes,
}: {
  readonly name: string;
  readonly network: string;
  readonly replicas: number;
  readonly needs?: Needs;
  readonly runtimes?: readonly Runtime[] | undefined;
}): ManifestObject => ({
  apiVersion: API_VERSION,
  kind: 'ValidatorFleet',
  metadata: { name },
  spec: {
    replicas,
    template: {
      spec: {
        network,
        resources: {
          limits: { memory: inGibibytes(Math.max(parseQuantity(NEW_VALIDATOR.memory), needs.memoryBytes)) },
        },
        storage: { size: inGibibytes(parseQuantity(NEW_VALIDATOR.storage) + needs.storageBytes) },
        ...(runtimes && { runtimes }),
      },
    },
  },
});

/** @param object such as `vf flock` */
/** @throws CommandError if the user has to choose a network, or to provide validators */
export function chooseFleet({ fleets, nodes, networks = [] }: Listed, options: FleetOptions): FleetChoice {
  const { isOwnCluster, needs = NO_NEEDS, machineBytes = Number.POSITIVE_INFINITY } = options;
  const { replicas = REPLICAS * needs.memoryBytes > machineBytes ? 1 : REPLICAS } = options;
  // The validators of a new fleet may not exist yet.
  const specs = [
    ...fleets.flatMap(({ spec }) => Array.from({ length: spec.suspend ? 0 : spec.replicas }, () => spec.template.spec)),
    ...nodes.filter(({ metadata }) => !metadata.ownerReferences?.length).map(({ spec }) => spec),
  ].filter((spec) => !isServer({ spec }));
  const members = Map.groupBy(specs, ({ network }) => network);
  const joint = networks.filter(({ spec }) => spec.owner !== undefined).map(({ metadata }) => metadata.name);
  const usable = [...members]
    .filter(([name, all]) => !joint.includes(name) && (!isOwnCluster || all.every((spec) => hasRoom(spec, options))))
    .map(([name]) => name)
    .filter((name) => !(isOwnCluster && isTrialNetwork(name)));
  const usual = [OWN_NETWORK, DEFAULT_NETWORK].find((name) => usable.includes(name));
  if ((options.network ?? usual) === undefined && usable.length > 1)
    throw usageError('There are several networks of validators.', `Set --network to one of: ${usable.join(', ')}.`);
  // In a cluster of the user, a stopped fleet is the one to name.
  const ofStopped = isOwnCluster
    ? undefined
    : fleets.map(({ spec }) => spec.template).find((one) => !isServer(one) && !joint.includes(one.spec.network));
  const network = options.network ?? usual ?? usable[0] ?? ofStopped?.spec.network ?? OWN_NETWORK;
  if (joint.includes(network))
    throw usageError(
      `Network ${network} trains only what its owners agree on.`,
      'Choose another --network, or see murmur network --help',
    );
  const validators = members.get(network)?.length;
  if (validators !== undefined) return { network, validators };
  const name = network === OWN_NETWORK ? network : `${network}-${OWN_NETWORK}`;
  // Servers do not train, whether they run or not.
  const stopped = fleets.find(({ spec: { template } }) => template.spec.network === network && !isServer(template));
  if (stopped?.spec.suspend)
    throw failed(
      `The fleet ${stopped.metadata.name} is suspended.`,
      resumeAdvice(`vf ${stopped.metadata.name}`, options.where),
    );
  if (stopped !== undefined)
    throw failed(
      `The fleet ${stopped.metadata.name} is scaled to zero.`,
      `Start it: kubectl scale vf ${stopped.metadata.name} --replicas ${replicas} ${options.where ?? ''}`.trim(),
    );
  if (isOwnCluster && !fleets.some(({ metadata }) => metadata.name === name))
    return {
      network,
      validators: replicas,
      fleet: newFleet({ name, network, replicas, needs, runtimes: options.runtimes }),
    };
  throw failed(
    `This namespace has no validators${options.network === undefined ? '' : ` in network ${network}`}.`,
    'Apply a ValidatorFleet, choose another --namespace or --network, or train on this machine with --embedded.',
  );
}

/** Without `needs`, an estimate for the default models. Half of a small volume is its reserve, and a new export arrives beside the old one. */
function hasRoom(
  { storage, resources }: Pick<ValidatorNode['spec'], 'storage' | 'resources'>,
  { bytes, isPretrained, needs = NO_NEEDS }: FleetOptions,
): boolean {
  const { memory } = resources.limits;
  const hasMemory =
    !isPretrained ||
    memory === undefined ||
    parseQuantity(String(memory)) >= Math.max(3072 * mebibyte, needs.memoryBytes);
  return (
    hasMemory &&
    parseQuantity(storage.size) >= 2.5 * bytes + Math.max((isPretrained ? 2048 : 96) * mebibyte, needs.storageBytes)
  );
}
