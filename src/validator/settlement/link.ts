import type { MergeOutcome } from '../../ml/learning/index.ts';
import type { Findings } from '../../network/audit/index.ts';
import type { CharterJob } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';

/** What the rest of a validator needs of the making of statements. Models are named by uid. */
export interface Settling {
  audited(model: string, peer: string, findings: Findings): void;
  merged(model: string, peer: string, losses: NonNullable<MergeOutcome['losses']>): void;
  /** This validator has taken steps. */
  trained(model: string, steps: number): void;
  /** See `ownPart`. Undefined also under rules that know no shares. @param peers those that train the job too */
  partOf(job: CharterJob, peers: readonly string[]): number | undefined;
  reported(): Pick<Report, 'statement' | 'payRules'>;
  /** The blocks of results that are being attested, until the charter names them. */
  inUse(): readonly string[];
}

/** Empty unless the network names a chain. */
export interface SettlementLink {
  current?: Settling;
}
