/** What the ValidatorNodes of a network are to one Model. Pure. */
import {
  findCondition,
  isServer,
  isTrained,
  isTrue,
  type ModelSpec,
  NODE_CONDITIONS,
  REASONS,
  selectable,
  serves,
  trains,
} from '../../api/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { startsUntil } from '../objects/rest.ts';
import { factorOf, isConvicted } from '../objects/stake.ts';
import { isAsleep, isStopped } from '../objects/stopped.ts';
import { onlyHoldsChunks } from '../objects/without-data.ts';
import type { ReceivedReport } from '../reports/received-report.ts';
import type { Learner, ModelWorld } from './world.ts';

export const isOutOfService = (node: ValidatorNode): boolean =>
  !isTrue(node, NODE_CONDITIONS.PodReady) || isConvicted(node);

/** A pretrained model that is served as it is needs no votes. In a network without validators, its servers agree on its files. */
export const isOnServersAlone = (spec: ModelSpec, nodes: readonly ValidatorNode[]): boolean =>
  !isTrained(spec) && spec.pipeline === undefined && nodes.length > 0 && nodes.every(isServer);

/** A fleet of servers may be meant for other Models only. */
const lacksRuntime = (node: ValidatorNode, { code }: ModelSpec): boolean =>
  code !== undefined && isServer(node) && node.spec.runtimes?.some(({ name }) => name === code.runtime) !== true;

/** @param nodes the validators and servers of the network */
export function learnersOf(
  spec: ModelSpec,
  nodes: readonly ValidatorNode[],
  received: (node: string) => ReceivedReport | undefined,
): Pick<ModelWorld, 'learners' | 'others'> {
  const decides = isOnServersAlone(spec, nodes) ? serves : trains;
  const { learners = [], others = [] } = Object.groupBy(nodes, (node) =>
    decides(selectable(node), spec) ? 'learners' : 'others',
  );
  const learnerOf = (node: ValidatorNode): Learner => ({
    node: node.metadata.name,
    weight: node.spec.stake.amount,
    factor: factorOf(node),
    leaving: node.metadata.deletionTimestamp !== undefined,
    stopped: isStopped(node),
    isAsleep: isAsleep(node),
    awaitsOthers: findCondition(node, NODE_CONDITIONS.PodReady)?.reason === REASONS.WaitingForModel,
    startsUntil: startsUntil(node),
    onlyHoldsChunks: onlyHoldsChunks(node, spec),
    isOutOfService: isOutOfService(node),
    onlyForwards: !serves(selectable(node), spec) || lacksRuntime(node, spec),
    received: received(node.metadata.name),
  });
  return { learners: learners.map(learnerOf), others: others.map(learnerOf) };
}
