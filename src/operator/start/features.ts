import { connectChain } from '../../market/chain/index.ts';
import { auditFeature } from '../audit/feature.ts';
import { chainFeature } from '../chain/feature.ts';
import type { FollowerTools } from '../chain/follower.ts';
import { ChainFollowers } from '../chain/followers.ts';
import { codeFeature } from '../code/feature.ts';
import { configMapsFeature } from '../config-maps/feature.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import { jointFeature } from '../joint/feature.ts';
import { keptModelsFeature } from '../kept-models/feature.ts';
import { policiesFeature } from '../policies/feature.ts';
import { privacyFeature } from '../privacy/feature.ts';
import { refusedTokensFeature } from '../tokens/feature.ts';
import { workersFeature } from '../workers/feature.ts';
import type { OperatorOptions } from './options.ts';

/** All optional features. Each works on the charter that those before it have shaped, so privacy also covers agreed models and jobs. */
export function operatorFeatures(
  deps: Dependencies,
  tools: Omit<FollowerTools, 'connect'>,
  options: Pick<OperatorOptions, 'namespace' | 'watchNamespaces' | 'networkPolicies'>,
): readonly Feature[] {
  const withChains = { ...deps, chains: new ChainFollowers({ ...tools, connect: connectChain }) };
  return [
    auditFeature(deps, tools.clock),
    jointFeature(withChains),
    chainFeature(withChains),
    privacyFeature(deps),
    workersFeature(withChains, tools.client),
    codeFeature(deps),
    // After privacy and code, whose first status it replaces for a Model that is applied again.
    keptModelsFeature(),
    configMapsFeature(deps.overlays, tools),
    ...(deps.settings.everywhere.refusesTokens ? [refusedTokensFeature()] : []),
    ...(options.networkPolicies ? [policiesFeature(options.watchNamespaces ? undefined : options.namespace)] : []),
  ];
}
