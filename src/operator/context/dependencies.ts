import type { Source } from '../../lib/kube/index.ts';
import type { Leaving } from '../disruption/electorate.ts';
import type { ApiKeys } from '../model/api-keys.ts';
import type { AuthorityKeeper } from '../network/authority-keeper.ts';
import type { CharteredPeers } from '../network/chartered-peers.ts';
import type { Overlays } from '../network/overlays.ts';
import type { StoppedSigners } from '../network/stopped-signers.ts';
import type { TerminatedPods } from '../node/force-deleted-pod.ts';
import type { PodFailures } from '../node/pod-failures.ts';
import type { PodSettings } from '../node/pod-settings.ts';
import type { ReleasedKeys } from '../node/released-keys.ts';
import type { KeyGenerator } from '../reconcile/perform.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import type { OperatorMetrics } from './metrics.ts';

/** The parts that an operator has one of. Features get all of them; each controller of the core declares those that it needs. */
export interface Dependencies {
  readonly authority: AuthorityKeeper;
  /** Gives namespace and name of each network after the authority key has changed. */
  readonly authorityChanges: Source;
  readonly reports: ValidatorReports;
  readonly overlays: Overlays;
  readonly chartered: CharteredPeers;
  readonly metrics: OperatorMetrics;
  readonly settings: PodSettings;
  readonly keys: KeyGenerator;
  readonly apiKeys: ApiKeys;
  readonly terminatedPods: TerminatedPods;
  readonly stoppedSigners: StoppedSigners;
  readonly leaving: Leaving;
  readonly podFailures: PodFailures;
  readonly releasedKeys: ReleasedKeys;
  /** Unix ms. */
  readonly now: () => number;
}
