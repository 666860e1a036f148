/** Turns the names and the container of `murmur logs` into logs of validators and of training pods. */
import { LABELS } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed, usageError } from '../../client/errors.ts';
import { Forbidden, NotFound } from '../../lib/kube/index.ts';
import { chooseNodes } from '../fleet/choose-nodes.ts';
import type { Log, TrainingChoice } from './training-logs.ts';

export type LogContainer = 'validator' | 'signer' | 'vllm' | 'code';

/** Maximum number of validators whose logs are read at once. Each needs its own connection. */
const MAX_VALIDATORS = 64;

/**
 * A name is a validator, a fleet, or else a Model with code. With the container `code`, validators stand for their training pods.
 * Without names, the training pods come with the validators.
 * @throws CommandError
 */
export async function chooseLogs(
  connection: Connection,
  { names, container }: { readonly names: readonly string[]; readonly container: LogContainer },
  signal: AbortSignal,
): Promise<{ readonly validators: readonly Log[]; readonly training: TrainingChoice }> {
  const { client, namespace } = connection;
  const { items } = await client.list(listedKinds.nodes, { namespace, signal });
  const isOfNodes = (name: string): boolean =>
    items.some(({ metadata }) => metadata.name === name || metadata.labels?.[LABELS.fleet] === name);
  const needsModels =
    container === 'code' || (container === 'validator' && (names.length === 0 || !names.every(isOfNodes)));
  const withCode = needsModels ? await modelsWithCode(connection, signal) : [];
  const isModel = (name: string): boolean => withCode.includes(name) && (container === 'code' || !isOfNodes(name));
  const models = names.length === 0 ? withCode : names.filter(isModel);
  const others = names.filter((name) => !isModel(name));
  if (names.length > 0 && others.length === 0) return { validators: [], training: { models, validators: [] } };
  const nodes = chooseNodes(items, others, connection);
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
  return { validators, training: { models, validators: [] } };
}

/** None for a role that may read only validators and their logs. */
async function modelsWithCode({ client, namespace }: Connection, signal: AbortSignal): Promise<readonly string[]> {
  try {
    const { items } = await client.list(listedKinds.models, { namespace, signal });
    return items.filter(({ spec }) => spec?.code !== undefined).map(({ metadata }) => metadata.name);
  } catch (error) {
    if (error instanceof Forbidden || error instanceof NotFound) return [];
    throw error;
  }
}
