import { modelUid } from '../../api/index.ts';
import type { Stores } from '../../lib/kube/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { readLastCharter, readTerms } from '../agreements/read-terms.ts';
import type { Terms } from '../agreements/terms.ts';
import type { Authority } from '../network/authority-keeper.ts';
import { lookup } from '../watch/watched.ts';
import type { ChainDependencies } from './followers.ts';
import { type ChainUse, chainUseOf } from './use.ts';

/** How a network uses a chain, with its terms and its last charter. */
export interface UsedChain {
  readonly use: ChainUse;
  readonly terms: Terms | undefined;
  readonly last: Charter | undefined;
}

export async function readChainUse(
  stores: Stores,
  deps: Pick<ChainDependencies, 'overlays' | 'reports' | 'chains'>,
  authority: Authority,
  namespace: string,
  name: string,
): Promise<UsedChain> {
  const network = `${namespace}/${name}`;
  const [terms, { charter: last }] = await Promise.all([
    readTerms(stores, deps, authority, namespace, name),
    readLastCharter(stores, deps, authority, namespace, name),
  ]);
  const versioned = (): string[] =>
    lookup
      .modelsOf(stores, namespace, name)
      .filter((model) => {
        const { status, metadata } = model;
        const uid = modelUid(model);
        const isStored =
          metadata.deletionTimestamp === undefined && (last?.models.some((one) => one.uid === uid) ?? true);
        // The reports are ahead of the status.
        return (
          isStored && (status?.version ?? status?.pretrained?.base ?? deps.reports.version(network, uid)) !== undefined
        );
      })
      .map(({ metadata }) => metadata.name);
  const spec = lookup.network(stores, namespace, name)?.spec;
  const validators = lookup.nodesOf(stores, namespace, name).flatMap(({ metadata, status }) => {
    const stakeKey = status?.stake?.publicKey;
    return stakeKey === undefined ? [] : { name: metadata.name, stakeKey };
  });
  const followed = deps.chains.stateOf(network);
  return { terms, last, use: chainUseOf({ spec, terms, last, followed, versioned, validators }) };
}
