/** Chooses the validators and the runtime in which code trains. Pure. */
import { isServer, type Runtime, type ValidatorFleet, type ValidatorNode, withValue } from '../../../api/index.ts';
import type { Listed } from '../../../client/cluster/list.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { ownRepository } from '../../cluster/own-image.ts';
import { isTrialNetwork } from '../fleet.ts';

/** The runtime of an embedded cluster, whose pods are processes of this machine. */
export const LOCAL_RUNTIME = { name: 'local', image: `${ownRepository}:local`, allowCode: true } as const;

/** The runtime that a kind cluster of murmur gets. Each Model names the image that was built for its requirements. */
export const BUILT_RUNTIME = 'built';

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
  const fits = (trainer: Trainer): boolean =>
    !isTrialNetwork(trainer.spec.network) && openRuntimes(trainer).some((name) => name === (wanted ?? name));
  const networks = new Set(trainersOf(listed).flatMap((trainer) => (fits(trainer) ? trainer.spec.network : [])));
  return networks.size === 1 ? [...networks][0] : undefined;
}

/** Whether somebody has given a validator a runtime for uploaded code. */
export const hasRuntimeOfUser = (listed: Listed): boolean =>
  trainersOf(listed).some((trainer) => openRuntimes(trainer).some((name) => name !== BUILT_RUNTIME));

/** The names of the validators in a network, also of those that its fleets have yet to create. */
export const validatorsIn = (listed: Listed, network: string): readonly string[] =>
  trainersOf(listed).flatMap(({ kind, name, spec }) => {
    if (spec.network !== network) return [];
    const fleet = kind === 'ValidatorFleet' ? listed.fleets.find((one) => one.metadata.name === name) : undefined;
    return fleet === undefined ? name : namesOfFleet(name, fleet.spec.replicas);
  });

export const namesOfFleet = (fleet: string, replicas: number): readonly string[] =>
  Array.from({ length: replicas }, (_, at) => `${fleet}-${at}`);

/** The fleets of murmur's own cluster that have yet to get its runtime. */
export const fleetsWithout = (listed: Listed, network: string, runtime: Runtime): readonly ValidatorFleet[] =>
  trainingFleets(listed).filter(
    ({ spec: { template } }) =>
      template.spec.network === network && !template.spec.runtimes?.some(({ name }) => name === runtime.name),
  );

/** How a user gets an image for the code. */
export interface ImageAdvice {
  /** They build and push `image`. */
  readonly commands: readonly string[];
  /** It begins with the variable REGISTRY of the shell. */
  readonly image: string;
  /** The flags that select the cluster. */
  readonly where: string;
}

/** A runtime in which all validators of a network run uploaded code. @throws CommandError with the commands that add one */
export function chooseRuntime(
  listed: Listed,
  network: string,
  wanted: string | undefined,
  advice: ImageAdvice,
): string {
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
      commandsText(`Set allowCode: true for it in ${field}. ${risk}`, [
        patchCommand(
          lacking,
          (spec.runtimes ?? []).map((one) => (one === closed ? { ...one, allowCode: true } : one)),
          advice,
        ),
      ]),
    );
  const adding = trainers
    .filter((trainer) => !trainer.spec.runtimes?.some((one) => one.name === name))
    .map((trainer) =>
      patchCommand(trainer, [...(trainer.spec.runtimes ?? []), { name, image: advice.image, allowCode: true }], advice),
    );
  throw failed(
    `${title} has no runtime ${wanted === undefined && offered.length === 0 ? 'for code' : name}.`,
    commandsText(
      `Add one to its ${field}, with an image that has Python and your packages. ${risk}\n` +
        '     Set REGISTRY to one that the cluster can pull from, run these commands, and then this one again:',
      [...advice.commands, ...adding],
    ),
  );
}

const commandsText = (text: string, commands: readonly string[]): string => [text, ...commands].join('\n       ');

function patchCommand({ kind, name, path }: Trainer, runtimes: readonly Runtime[], { where }: ImageAdvice): string {
  const patch = quoted(JSON.stringify(withValue({}, `${path}.runtimes`, runtimes))).replaceAll(
    '$REGISTRY',
    `'"$REGISTRY"'`,
  );
  return `kubectl patch ${kind.toLowerCase()} ${name} ${where} --type merge -p ${patch}`;
}
