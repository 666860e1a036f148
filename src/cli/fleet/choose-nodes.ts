/** Selects validators by their names or by the name of their fleet. Pure. */
import { LABELS, type ValidatorNode } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import { compareNames } from '../../lib/base/index.ts';

/** Maximum number of names in a message. */
const MAX_LISTED = 12;

/**
 * The ValidatorNodes with these names or of fleets with these names, sorted and without duplicates. All of them if no names are given.
 * @throws CommandError (exit code 2) that lists the valid names
 */
export function chooseNodes<Node extends ValidatorNode>(
  nodes: readonly Node[],
  names: readonly string[],
  { namespace }: Pick<Connection, 'namespace'>,
): readonly Node[] {
  const sorted = byName(nodes);
  const isNamed = (node: Node, name: string): boolean =>
    node.metadata.name === name || node.metadata.labels?.[LABELS.fleet] === name;
  const missing = names.find((name) => !nodes.some((node) => isNamed(node, name)));
  if (missing !== undefined) {
    throw usageError(`Namespace ${namespace} has no validator or fleet "${missing}".`, namesText(sorted));
  }
  return names.length === 0 ? sorted : sorted.filter((node) => names.some((name) => isNamed(node, name)));
}

/** The ValidatorNode with this name. @throws CommandError (exit code 2) that lists the valid names */
export function chooseNode<Node extends ValidatorNode>(
  nodes: readonly Node[],
  name: string,
  { namespace }: Pick<Connection, 'namespace'>,
): Node {
  const node = nodes.find(({ metadata }) => metadata.name === name);
  if (node !== undefined) return node;
  throw usageError(`Namespace ${namespace} has no validator "${name}".`, namesText(byName(nodes)));
}

const byName = <Node extends ValidatorNode>(nodes: readonly Node[]): readonly Node[] =>
  [...nodes].sort((a, b) => compareNames(a.metadata.name, b.metadata.name));

function namesText(nodes: readonly ValidatorNode[]): string {
  if (nodes.length === 0) return 'It has no validators at all: choose another --namespace.';
  const more = nodes.length > MAX_LISTED ? `, and ${nodes.length - MAX_LISTED} more` : '';
  const listed = nodes.slice(0, MAX_LISTED).map(({ metadata }) => metadata.name);
  return `Choose one of: ${listed.join(', ')}${more}.`;
}
