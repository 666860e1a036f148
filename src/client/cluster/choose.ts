/** Selects the validators to ask: those of the model's network, ready ones first. Pure. */

import { findCondition, isTrue, type Model, NODE_CONDITIONS, selectable, trains } from '../../api/index.ts';
import { failed, usageError } from '../errors.ts';
import type { Connection } from './connection.ts';
import type { Listed } from './list.ts';
import { whyStopped } from './stopped.ts';

/** Where the objects were listed, for messages. */
export type Location = Pick<Connection, 'namespace' | 'where'>;

/** The Model of that name. @throws CommandError that lists the valid names */
export function chooseModel(listed: Pick<Listed, 'models'>, modelName: string, { namespace }: Location): Model {
  const model = listed.models.find((one) => one.metadata.name === modelName);
  if (model !== undefined) return model;
  const known = listed.models.map((one) => one.metadata.name);
  throw usageError(
    `There is no model "${modelName}" in namespace ${namespace}.`,
    known.length === 0 ? 'It has no models: choose another --namespace.' : `Choose one of: ${known.join(', ')}.`,
  );
}

/** A validator whose pod runs. */
export interface Running {
  /** Name of the ValidatorNode. */
  readonly node: string;
  readonly pod: string;
}

const isTrusted = (node: Listed['nodes'][number]): boolean =>
  findCondition(node, NODE_CONDITIONS.Trusted)?.status !== 'False';

/** Validators of a network whose pods run, ready ones first. One with evidence against it does not count as ready. */
export function runningIn(network: string, { nodes }: Pick<Listed, 'nodes'>): readonly Running[] {
  const ready: Running[] = [];
  const others: Running[] = [];
  for (const node of nodes) {
    const pod = node.status?.podName;
    if (node.spec.network !== network || pod === undefined) continue;
    (isTrusted(node) && isTrue(node, NODE_CONDITIONS.Ready) ? ready : others).push({ node: node.metadata.name, pod });
  }
  return [...ready, ...others];
}

/** Validators that know a model, in the order in which to ask them. @throws CommandError if none is running */
export function runningFor(model: Model, listed: Listed, location: Location): readonly Running[] {
  const { metadata, spec } = model;
  const running = runningIn(spec.network, listed);
  // Only trainers have its data, evaluations and learning curves.
  const trainers = new Set(listed.nodes.flatMap((node) => (trains(selectable(node), spec) ? node.metadata.name : [])));
  if (running.length > 0)
    return running.toSorted((a, b) => Number(trainers.has(b.node)) - Number(trainers.has(a.node)));
  const members = listed.nodes.filter((node) => node.spec.network === spec.network);
  throw (
    whyStopped(members, { ...listed, models: [model] }, location.where) ??
    failed(
      `No validator of network ${spec.network} in namespace ${location.namespace} runs, so model ${metadata.name} cannot be asked.`,
      `See why: murmur status ${location.where}`,
    )
  );
}

/** Names of pods to ask for predictions, in this order. Convicted validators are not asked. @throws CommandError */
export function chooseValidators(listed: Listed, modelName: string, location: Location): readonly string[] {
  const convicted = new Set(listed.nodes.filter((node) => !isTrusted(node)).map(({ metadata }) => metadata.name));
  const running = runningFor(chooseModel(listed, modelName, location), listed, location);
  const pods = running.filter(({ node }) => !convicted.has(node)).map(({ pod }) => pod);
  if (pods.length > 0) return pods;
  throw failed(
    `There is evidence against every running validator of model ${modelName}.`,
    `See what to do: murmur status ${location.where}`,
  );
}
