/** All checks of `murmur doctor`, in the order in which they are shown. Pure. */

import { checkChains } from '../chain/check-chains.ts';
import { checkOwners } from '../network/check-owners.ts';
import { checkAdmission, checkKinds, checkOperator, checkVersion } from './check-installation.ts';
import { checkModels } from './check-models.ts';
import { checkLimitRanges, checkPodSecurity, checkQuotas } from './check-namespace.ts';
import { checkNetwork } from './check-network.ts';
import { checkClocks, checkDns, checkGpus } from './check-nodes.ts';
import { checkPermissions } from './check-permissions.ts';
import { checkResources } from './check-resources.ts';
import { checkStakes } from './check-stakes.ts';
import { checkVolumes } from './check-volumes.ts';
import type { Facts } from './facts.ts';
import type { Finding } from './finding.ts';

const checks: readonly ((facts: Facts) => readonly Finding[])[] = [
  checkVersion,
  checkKinds,
  checkOperator,
  checkAdmission,
  checkPermissions,
  checkVolumes,
  checkGpus,
  checkDns,
  checkPodSecurity,
  checkQuotas,
  checkLimitRanges,
  checkResources,
  checkNetwork,
  checkClocks,
  checkStakes,
  checkModels,
  checkOwners,
  checkChains,
];

export const examine = (facts: Facts): readonly Finding[] => checks.flatMap((check) => check(facts));
