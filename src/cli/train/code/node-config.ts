/** Turns `--node-config` into `code.nodeConfig`. Pure. */
import type { ModelCode } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';

export type NodeConfig = NonNullable<ModelCode['nodeConfig']>;

/** Settings that come later override earlier ones. The entry for all validators is the first. */
export function mergeNodeConfigs(...all: readonly (NodeConfig | undefined)[]): NodeConfig | undefined {
  const entries = all.flatMap((one) => one ?? []);
  const merged = [...Map.groupBy(entries, ({ node }) => node)]
    .sort(([a = ''], [b = '']) => a.localeCompare(b, 'en', { numeric: true }))
    .map(([node, ofNode]) => ({
      ...(node !== undefined && { node }),
      config: Object.fromEntries(ofNode.flatMap(({ config }) => Object.entries(config))),
    }));
  return merged.length === 0 ? undefined : merged;
}

/** The settings of the first site, with which code is checked on this machine. */
export function firstSiteConfig(given: NodeConfig | undefined): Readonly<Record<string, string>> {
  const [first, second] = mergeNodeConfigs(given) ?? [];
  return { ...first?.config, ...(first?.node === undefined && second?.config) };
}

/**
 * Replaces the number of a validator by its name.
 * @param validators the names of those in the network
 * @throws CommandError unless each entry means exactly one of them
 */
export const withNodeNames = (given: NodeConfig | undefined, validators: readonly string[]): NodeConfig | undefined =>
  given?.map((entry) => {
    const { node } = entry;
    if (node === undefined || validators.includes(node)) return entry;
    const [name, ...others] = /^\d+$/.test(node) ? validators.filter((one) => one.endsWith(`-${node}`)) : [];
    if (name !== undefined && others.length === 0) return { ...entry, node: name };
    throw usageError(
      `--node-config names ${node}, which is ${name === undefined ? 'no validator' : 'more than one validator'} of the network.`,
      `Name one of: ${validators.join(', ')}.`,
    );
  });

/** As they are written on the command line. */
export const nodeConfigWords = (given: NodeConfig | undefined): readonly string[] =>
  (given ?? []).flatMap(({ node, config }) =>
    Object.entries(config).map(([name, value]) => `${node === undefined ? '' : `${node}:`}${name}=${value}`),
  );
