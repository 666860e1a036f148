/** Chooses the validators that train a Model. Pure. */
import { API_VERSION, DEFAULT_NETWORK, isServer, type ValidatorNode } from '../../api/index.ts';
import { parseQuantity } from '../../base/index.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { failed, usageError } from '../../client/errors.ts';
import type { ManifestObject } from '../up/manifest.ts';

/** A network of its own keeps large files off the small volumes of the fleet of `up`. */
const OWN_NETWORK = 'trainers';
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
}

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
}: {
  readonly name: string;
  readonly network: string;
  readonly replicas: number;
}): ManifestObject => ({
  apiVersion: API_VERSION,
  kind: 'ValidatorFleet',
  metadata: { name },
  spec: {
    replicas,
    template: {
      spec: {
        network,
        resources: { limits: { memory: NEW_VALIDATOR.memory } },
        storage: { size: NEW_VALIDATOR.storage },
      },
    },
  },
});

/** @throws CommandError if the user has to choose a network, or to provide validators */
export function chooseFleet({ fleets, nodes, networks = [] }: Listed, options: FleetOptions): FleetChoice {
  const { isOwnCluster, replicas = REPLICAS } = options;
  // The validators of a new fleet may not exist yet.
  const specs = [
    ...fleets.flatMap(({ spec }) => Array.from({ length: spec.replicas }, () => spec.template.spec)),
    ...nodes.filter(({ metadata }) => !metadata.ownerReferences?.length).map(({ spec }) => spec),
  ].filter((spec) => !isServer({ spec }));
  const members = Map.groupBy(specs, ({ network }) => network);
  const joint = networks.filter(({ spec }) => spec.owner !== undefined).map(({ metadata }) => metadata.name);
  const usable = [...members]
    .filter(([name, all]) => !joint.includes(name) && (!isOwnCluster || all.every((spec) => hasRoom(spec, options))))
    .map(([name]) => name);
  const usual = [OWN_NETWORK, DEFAULT_NETWORK].find((name) => usable.includes(name));
  if ((options.network ?? usual) === undefined && usable.length > 1)
    throw usageError('There are several networks of validators.', `Set --network to one of: ${usable.join(', ')}.`);
  const network = options.network ?? usual ?? usable[0] ?? OWN_NETWORK;
  if (joint.includes(network))
    throw usageError(
      `Network ${network} trains only what its owners agree on.`,
      'Choose another --network, or see murmur network --help',
    );
  const validators = members.get(network)?.length;
  if (validators !== undefined) return { network, validators };
  const name = network === OWN_NETWORK ? network : `${network}-${OWN_NETWORK}`;
  const stopped = fleets.find(({ spec }) => spec.template.spec.network === network)?.metadata.name;
  if (stopped !== undefined)
    throw failed(
      `The fleet ${stopped} is scaled to zero.`,
      `Start it: kubectl scale vf ${stopped} --replicas ${replicas}`,
    );
  if (isOwnCluster && !fleets.some(({ metadata }) => metadata.name === name))
    return { network, validators: replicas, fleet: newFleet({ name, network, replicas }) };
  throw failed(
    `This namespace has no validators${options.network === undefined ? '' : ` in network ${network}`}.`,
    'Apply a ValidatorFleet, choose another --namespace or --network, or train on this machine with --embedded.',
  );
}

/** An estimate for the default models. Half of a small volume is its reserve, and a new export arrives beside the old one. */
function hasRoom(
  { storage, resources }: Pick<ValidatorNode['spec'], 'storage' | 'resources'>,
  { bytes, isPretrained }: FleetOptions,
): boolean {
  const { memory } = resources.limits;
  const hasMemory = !isPretrained || memory === undefined || parseQuantity(String(memory)) >= 3072 * mebibyte;
  return hasMemory && parseQuantity(storage.size) >= 2.5 * bytes + (isPretrained ? 2048 : 96) * mebibyte;
}
