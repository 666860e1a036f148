import type { Logger } from 'pino';
import type { ChunkFetcher, ChunkStore, Holdings } from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import type { Certificate, EvidenceStore, ReputationBook, Vote, VotingRule } from '../../network/trust/index.ts';
import type { ServiceOverlay } from '../context/charter-feed.ts';
import type { ValidatorMetrics } from '../context/metrics.ts';
import type { WeightsCheck } from '../hooks.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Problems } from '../problems.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Topology } from '../topology.ts';
import type { CertificateStore } from '../volume/certificates.ts';
import type { CertifiedTimes } from '../volume/certified-times.ts';
import type { EmbeddingStore } from '../volume/embedding-store.ts';
import type { World } from '../world.ts';
import type { CatchUpOptions } from './catch-up.ts';
import type { OwnBestOptions } from './own-best.ts';
import type { VersionReportsOptions } from './version-reports.ts';

/** The stake key of this validator. */
export interface VotingKey {
  /** Stake public key of this validator in the active charter; empty while it is not a member. */
  readonly stakeKey: () => string;
  /** Highest age of a model for which the stake key may have voted before this start; undefined while that is not known. */
  readonly votedBefore: (uid: string) => Promise<number | undefined>;
  /** See ModelReport.votesFrom. */
  readonly votesFrom: (uid: string) => number | undefined;
  /** A vote of the local stake key came from a peer. */
  readonly onOwnVote: (vote: Pick<Vote, 'network' | 'model' | 'age' | 'version'>) => void;
  /** Signs through the signer. @throws as `DoppelgangerProtection.sign` */
  readonly sign: (vote: Vote) => Promise<Uint8Array>;
}

export interface VersionsOptions extends Pick<OwnBestOptions, 'colleagues'>, Pick<VersionReportsOptions, 'challenged'> {
  readonly overlay: ServiceOverlay;
  readonly charter: () => Charter | undefined;
  /** The name in votes and manifests. Read each time, since it changes when the network becomes joint, or names a chain. */
  readonly network: string;
  /** Without it, this validator only accepts the certificates of others. */
  readonly key: VotingKey | undefined;
  /** Whose votes count for a height. Default: always those of the members. */
  readonly votingSet?: (uid: string, height: number) => VotingRule;
  /** Whether the seats of an earlier agreement have signed a certificate that follows the newest one. Default: never. */
  readonly isOfEarlierSet?: (certificate: Certificate, latest: Certificate | undefined) => boolean;
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly fetcher: ChunkFetcher;
  readonly certificates: CertificateStore;
  readonly stored: StoredVersions;
  readonly embeddings: Pick<EmbeddingStore, 'inUse'>;
  /** The newest format of manifests that all members can read. */
  readonly manifestFormat: () => number;
  readonly times: CertifiedTimes;
  readonly evidence: EvidenceStore;
  /** Penalises the authors of invalid vote messages. */
  readonly reputation: Pick<ReputationBook, 'interaction'>;
  readonly task: (uid: string) => ModelTask | undefined;
  /** Whether a model has stopped training. */
  readonly hasStopped?: (uid: string) => boolean;
  readonly checks: () => readonly WeightsCheck[];
  readonly keepers?: CatchUpOptions['keepers'];
  readonly topology: () => Topology;
  readonly peers: () => readonly string[];
  readonly onCertified: (certificate: Certificate) => void;
  /** See the event `measured`. */
  readonly onMeasured?: () => void;
  readonly onRejected?: (uid: string, proposer: string, height: number) => void;
  readonly problems: Problems;
  readonly world: Pick<World, 'random' | 'now' | 'monotonic' | 'sleep'>;
  readonly metrics: ValidatorMetrics;
  readonly log: Logger;
}
