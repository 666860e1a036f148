/** Says that validators have no pods on purpose, and how to get them back. */
import {
  findCondition,
  LABELS,
  type Model,
  REASONS,
  resumeAdvice,
  selectable,
  serves,
  trains,
  type ValidatorNode,
  wakeCommand,
} from '../../api/index.ts';
import { type CommandError, failed } from '../errors.ts';
import { type Connection, unlessForbidden } from './connection.ts';
import { type Listed, listFleets } from './list.ts';

/** Whether its fleet is asleep, suspended or scaled to zero, and its pod is gone. */
export const isStopped = (node: ValidatorNode): boolean =>
  findCondition(node, 'PodReady')?.reason === REASONS.ScaledToZero;

/** Whether a validator or server trains or serves the Model. */
export const worksFor = (node: ValidatorNode, { spec }: Model): boolean =>
  spec.network === node.spec.network && [trains, serves].some((does) => does(selectable(node), spec));

/** {@link whyStopped} for the stopped ones among those that work for a Model, as one line with the fix. Pure. */
export function stoppedText(model: Model, listed: Omit<Listed, 'shards'>, where: string): string | undefined {
  const why = whyStopped(
    listed.nodes.filter((node) => isStopped(node) && worksFor(node, model)),
    listed,
    where,
  );
  return why && `${why.message} ${why.fix}`;
}

/** Undefined unless there are such validators, and all are stopped. Of several fleets, it names the first. Pure. */
export function whyStopped(
  nodes: readonly ValidatorNode[],
  { fleets, models, nodes: all }: Omit<Listed, 'shards'>,
  where: string,
): CommandError | undefined {
  const [node] = nodes;
  if (node === undefined || !nodes.every(isStopped)) return undefined;
  const fleet = fleets.find(({ metadata }) => metadata.name === node.metadata.labels?.[LABELS.fleet]);
  if (fleet === undefined)
    return failed(
      `${node.metadata.name} has no pod. ${findCondition(node, 'PodReady')?.message}`,
      `See the fleet: murmur status ${where}`,
    );
  const { name } = fleet.metadata;
  const because = (state: string, fix: string) => failed(`The fleet ${name} is ${state}, so it has no pods.`, fix);
  if (fleet.spec.suspend) return because('suspended', resumeAdvice(`vf ${name}`, where));
  if (fleet.spec.replicas === 0) {
    // With fewer, the volumes of the others would be given up.
    const replicas = all.filter(({ metadata }) => metadata.labels?.[LABELS.fleet] === name).length;
    return because('scaled to zero', `Start it: kubectl scale vf ${name} --replicas ${replicas} ${where}`);
  }
  // The fleet has been started again, and its validators have not followed yet.
  if (fleet.status?.sleep?.phase !== 'Asleep') return undefined;
  const model = models.find((one) => worksFor(node, one));
  return because('asleep', model === undefined ? 'Apply a Model to wake it.' : `Wake it: ${wakeCommand(model, where)}`);
}

/** {@link whyStopped} for a command that has read only the validators. Its user may not be allowed to read more. */
export async function askWhyStopped(
  { client, namespace, where }: Connection,
  nodes: readonly ValidatorNode[],
  signal: AbortSignal,
): Promise<CommandError | undefined> {
  if (nodes.length === 0 || !nodes.every(isStopped)) return undefined;
  const listed = await unlessForbidden(listFleets(client, namespace, signal));
  return whyStopped(nodes, listed ?? { fleets: [], models: [], nodes }, where);
}
