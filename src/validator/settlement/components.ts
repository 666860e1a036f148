import type { ValidatorContext } from '../context/context.ts';
import type { Accusations } from '../evidence/accusations.ts';
import type { Learning } from '../learn/build-learning.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Voting } from '../versions/build-voting.ts';
import type { Versions } from '../versions/versions.ts';
import type { Forgeries } from '../workers/forgery/build-forgeries.ts';
import type { WorkEvents } from './work-events.ts';

/** The components of a validator that statements are made from. */
export interface SettlementComponents
  extends Pick<
    ValidatorContext,
    'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'topology' | 'problems' | 'events'
  > {
  readonly tasks: Tasks;
  readonly learning: Pick<Learning, 'pause'>;
  readonly versions: Pick<Versions, 'stored' | 'reports'>;
  readonly voting: Pick<Voting, 'signer' | 'sign'>;
  readonly chunks: Pick<Chunks, 'fetcher'>;
  readonly accusations: Pick<Accusations, 'against'>;
  readonly forgeries: Pick<Forgeries, 'convicted'>;
  readonly work: WorkEvents;
}
