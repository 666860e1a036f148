import type { Learning } from '../learn/build-learning.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Versions } from '../versions/versions.ts';

/** The components of a validator that statements are made from. */
export interface SettlementParts {
  readonly learning: Pick<Learning, 'tasks' | 'pause'>;
  readonly versions: Pick<Versions, 'stored' | 'reports' | 'sign'>;
  readonly chunks: Pick<Chunks, 'fetcher'>;
  /** There is a new statement to report. */
  readonly onCertified: () => void;
}
