import type { Accusations } from '../evidence/accusations.ts';
import type { Learning } from '../learn/build-learning.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Voting } from '../versions/build-voting.ts';
import type { Versions } from '../versions/versions.ts';
import type { Forgeries } from '../workers/forgery/build-forgeries.ts';
import type { SettlementLink } from './link.ts';

/** The components of a validator that statements are made from. */
export interface SettlementParts {
  readonly learning: Pick<Learning, 'tasks' | 'pause'>;
  readonly versions: Pick<Versions, 'stored' | 'reports'>;
  readonly voting: Pick<Voting, 'signer' | 'sign'>;
  readonly chunks: Pick<Chunks, 'fetcher'>;
  readonly accusations: Pick<Accusations, 'against'>;
  readonly forgeries: Pick<Forgeries, 'convicted'>;
  readonly settling: SettlementLink;
  /** There is something new to report. */
  readonly onNews: () => void;
}
