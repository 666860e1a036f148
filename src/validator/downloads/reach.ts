import type { Reach } from '../../downloads/index.ts';
import type { Charter } from '../../membership/index.ts';
import { jobLimitsOf } from '../jobs/job-limits.ts';

/** Only a Model that is known to be our own may download from anywhere. In a joint network, any owner may have written the spec. */
export function reachOf(charter: Charter | undefined, uid: string): Reach {
  const isOwn = charter?.joint === undefined && charter?.models.some((model) => model.uid === uid);
  return jobLimitsOf(charter, uid)?.hosts ?? (isOwn ? 'anywhere' : 'public');
}
