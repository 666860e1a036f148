/** Turns the names and the container of `murmur logs` into logs of validators and of training pods. */

import { findCondition, LABELS, MODEL_CONDITIONS, type Model, REASONS, type ValidatorNode } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { isStopped, worksFor } from '../../client/cluster/stopped.ts';
import { failed, usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { Forbidden, NotFound } from '../../lib/kube/index.ts';
import { chooseNodes } from '../fleet/choose-nodes.ts';
import type { Log, TrainingChoice } from './training-logs.ts';

export type LogContainer = 'validator' | 'signer' | 'vllm' | 'code' | 'serving';

interface ChosenLogs {
  readonly validators: readonly Log[];
  readonly training: TrainingChoice;
  /** Those of the validators that have no pod on purpose. */
  readonly stopped?: readonly ValidatorNode[];
}

/** Maximum number of validators whose logs are read at once. Each needs its own connection. */
const MAX_VALIDATORS = 64;

/**
 * A name is a validator, a fleet, or else a Model. A Model with code stands for its training pods, and any other for the validators and
 * servers that work for it. With the container `code`, validators stand for their training pods, and with `serving`, all names stand for serving pods.
 * Without names, the training pods come with the validators.
 * @throws CommandError
 */
export async function chooseLogs(
  connection: Connection,
  { names, container }: { readonly names: readonly string[]; readonly container: LogContainer },
  signal: AbortSignal,
): Promise<ChosenLogs> {
  if (container === 'serving') {
    const { training } = await chooseLogs(connection, { names, container: 'code' }, signal);
    return { validators: [], training: { ...training, areServing: true } };
  }
  const { client, namespace } = connection;
  const { items } = await client.list(listedKinds.nodes, { namespace, signal });
  const isOfNodes = (name: string): boolean =>
    items.some(({ metadata }) => metadata.name === name || metadata.labels?.[LABELS.fleet] === name);
  const showsCode = container === 'code' || container === 'validator';
  const needsModels = container === 'code' || (showsCode && names.length === 0) || !names.every(isOfNodes);
  const all = needsModels ? await listModels(connection, signal) : [];
  const withCode = all.filter(({ spec }) => showsCode && spec?.code !== undefined).map(({ metadata }) => metadata.name);
  const isModel = (name: string): boolean => withCode.includes(name) && (container === 'code' || !isOfNodes(name));
  const models = names.length === 0 ? withCode : names.filter(isModel);
  const others = names.filter((name) => !isModel(name));
  if (names.length > 0 && others.length === 0) return { validators: [], training: { models, validators: [] } };
  const named = others.flatMap((name) =>
    isOfNodes(name) || all.length === 0 ? name : nodesOfModel(name, all, items, connection),
  );
  const nodes = chooseNodes(items, named, connection);
  if (nodes.length === 0) throw failed(`Namespace ${namespace} has no validators.`, 'Choose another --namespace.');
  if (nodes.length > MAX_VALIDATORS) {
    throw usageError(`These are ${nodes.length} validators, more than ${MAX_VALIDATORS}.`, 'Name some of them.');
  }
  if (container === 'code') {
    return { validators: [], training: { models, validators: nodes.map(({ metadata }) => metadata.name) } };
  }
  const validators = nodes.map(({ metadata: { name }, status }) => ({
    name,
    request: { namespace, pod: status?.podName ?? name, container },
  }));
  return { validators, training: { models, validators: [] }, stopped: nodes.filter(isStopped) };
}

/** The names of those that work for a Model. @throws CommandError if there are none, or no such Model */
function nodesOfModel(
  name: string,
  models: readonly Model[],
  nodes: readonly ValidatorNode[],
  { namespace, where }: Connection,
): readonly string[] {
  const model = models.find(({ metadata }) => metadata.name === name);
  if (model === undefined)
    throw usageError(
      `Namespace ${namespace} has no validator, fleet or Model "${name}".`,
      `Name a validator or a fleet, or one of: ${models.map(({ metadata }) => metadata.name).join(', ')}.`,
    );
  const working = nodes.filter((node) => worksFor(node, model));
  if (working.length === 0) throw failed(`The Model ${name} has no validators.`, `See why: murmur status ${where}`);
  return working.map(({ metadata }) => metadata.name);
}

/** Says why the chosen Models have no training pod, and so no output. */
export async function whyNoTrainingLog(
  connection: Connection,
  { models, areServing }: TrainingChoice,
  signal: AbortSignal,
): Promise<string> {
  if (areServing)
    return 'There are no such serving pods. They run beside validators that are awake, for code that has given predict.';
  const chosen = (await listModels(connection, signal)).filter(({ metadata }) => models.includes(metadata.name));
  const reasons = chosen.flatMap((model) => {
    const { name } = model.metadata;
    const learning = findCondition(model, MODEL_CONDITIONS.Learning);
    if (learning?.reason === REASONS.RoundsCompleted || model.status?.code?.finished !== undefined)
      return `The run of ${name} has ended, so its training pods were deleted.`;
    return learning?.status === 'False' ? printable(`${name} has no training pod: ${learning.message}`) : [];
  });
  return reasons.join('\n') || 'There are no such training pods. They exist only while a Model with code trains.';
}

/** None for a role that may read only validators and their logs. */
export async function listModels({ client, namespace }: Connection, signal: AbortSignal): Promise<readonly Model[]> {
  try {
    const { items } = await client.list(listedKinds.models, { namespace, signal });
    return items;
  } catch (error) {
    if (error instanceof Forbidden || error instanceof NotFound) return [];
    throw error;
  }
}
