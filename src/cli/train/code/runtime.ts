/** Chooses the validators and the runtime in which code trains. Pure. */
import { isServer, type ValidatorFleet, type ValidatorNode } from '../../../api/index.ts';
import type { Listed } from '../../../client/cluster/list.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { ownRepository } from '../../cluster/own-image.ts';

/** The runtime of an embedded cluster, whose pods are processes of this machine. */
export const LOCAL_RUNTIME = { name: 'local', image: `${ownRepository}:local`, allowCode: true } as const;

/** A fleet, or a ValidatorNode that belongs to none. */
interface Trainer {
  readonly kind: 'ValidatorFleet' | 'ValidatorNode';
  readonly name: string;
  /** The path of `spec` in the object. */
  readonly path: string;
  readonly spec: Pick<ValidatorNode['spec'], 'network' | 'runtimes' | 'resources' | 'storage'>;
}

const trainingFleets = ({ fleets }: Listed): readonly ValidatorFleet[] =>
  fleets.filter(({ spec }) => spec.replicas > 0 && spec.suspend !== true && !isServer(spec.template));

export const trainersOf = (listed: Listed): readonly Trainer[] => [
  ...trainingFleets(listed).map(
    ({ metadata, spec }): Trainer => ({
      kind: 'ValidatorFleet',
      name: metadata.name,
      path: 'spec.template.spec',
      spec: spec.template.spec,
    }),
  ),
  ...listed.nodes
    .filter((node) => !node.metadata.ownerReferences?.length && !isServer(node))
    .map(({ metadata, spec }): Trainer => ({ kind: 'ValidatorNode', name: metadata.name, path: 'spec', spec })),
];

const openRuntimes = ({ spec }: Trainer): readonly string[] =>
  (spec.runtimes ?? []).filter(({ allowCode }) => allowCode).map(({ name }) => name);

/** The network that takes uploaded code, if there is only one. @param wanted the name of the runtime, if one was given */
export function networkForCode(listed: Listed, wanted: string | undefined): string | undefined {
  const fits = (trainer: Trainer): boolean => openRuntimes(trainer).some((name) => name === (wanted ?? name));
  const networks = new Set(trainersOf(listed).flatMap((trainer) => (fits(trainer) ? trainer.spec.network : [])));
  return networks.size === 1 ? [...networks][0] : undefined;
}

/** The fleets of an embedded cluster that have yet to get {@link LOCAL_RUNTIME}. */
export const fleetsWithoutLocal = (listed: Listed, network: string): readonly ValidatorFleet[] =>
  trainingFleets(listed).filter(
    ({ spec: { template } }) =>
      template.spec.network === network && !template.spec.runtimes?.some(({ name }) => name === LOCAL_RUNTIME.name),
  );

/** A runtime in which all validators of a network run uploaded code. @throws CommandError that says what to add */
export function chooseRuntime(listed: Listed, network: string, wanted: string | undefined): string {
  const trainers = trainersOf(listed).filter(({ spec }) => spec.network === network);
  const offered = [...new Set(trainers.flatMap(openRuntimes))];
  if (wanted === undefined && offered.length > 1)
    throw usageError('The validators have several runtimes.', `Set --runtime to one of: ${offered.join(', ')}.`);
  const name = wanted ?? offered[0] ?? 'python';
  const lacking = trainers.find((trainer) => !openRuntimes(trainer).includes(name));
  if (lacking === undefined) return name;
  const { spec } = lacking;
  const [title, field] = [`${lacking.kind} ${lacking.name}`, `${lacking.path}.runtimes`];
  const risk = 'Whoever may write a Model can then run code with the volumes and Secrets of that runtime.';
  const closed = spec.runtimes?.find((one) => one.name === name || (wanted === undefined && offered.length === 0));
  if (closed !== undefined)
    throw failed(
      `The runtime ${closed.name} of ${title} does not allow uploaded code.`,
      `Set allowCode: true for it in ${field}. ${risk}`,
    );
  throw failed(
    `${title} has no runtime ${wanted === undefined && offered.length === 0 ? 'for code' : name}.`,
    `Add {name: ${name}, image: IMAGE, allowCode: true} to its ${field}, with an image that has Python and your packages. ${risk}`,
  );
}
