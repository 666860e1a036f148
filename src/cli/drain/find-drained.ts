/** Selects the validators to drain. Pure. */
import type { ValidatorNode } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import { chooseNode } from '../fleet/choose-nodes.ts';

/** What is drained: one validator, or all that run on a Kubernetes node, in any namespace that was listed. */
export interface Drained<Node> {
  readonly nodes: readonly Node[];
  /** Name of the Kubernetes node, undefined for a validator. */
  readonly nodeName: string | undefined;
}

/**
 * The validator with this name in the namespace of the command, else the validators on the Kubernetes node with this name.
 * @param nodes of one or all namespaces
 * @throws CommandError (exit code 2) that lists the valid names
 */
export function findDrained<Node extends ValidatorNode>(
  nodes: readonly Node[],
  name: string,
  location: Pick<Connection, 'namespace'>,
): Drained<Node> {
  const own = nodes.filter(({ metadata }) => metadata.namespace === location.namespace);
  if (own.some(({ metadata }) => metadata.name === name)) {
    return { nodes: [chooseNode(own, name, location)], nodeName: undefined };
  }
  const onNode = nodes.filter(({ status }) => status?.nodeName === name);
  if (onNode.length > 0) return { nodes: onNode, nodeName: name };
  const nodeNames = [...new Set(nodes.flatMap(({ status }) => status?.nodeName ?? []))].sort().slice(0, 12);
  const validators = own.map((node) => node.metadata.name).slice(0, 12);
  const known = [
    ...(validators.length === 0 ? [] : [`a validator: ${validators.join(', ')}`]),
    ...(nodeNames.length === 0 ? [] : [`a node with validators: ${nodeNames.join(', ')}`]),
  ];
  throw usageError(
    `Namespace ${location.namespace} has no validator "${name}", and no validator runs on a node of this name.`,
    known.length === 0 ? 'Choose another --namespace.' : `Name ${known.join('; or ')}.`,
  );
}
