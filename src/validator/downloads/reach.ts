import type { Charter } from '../../membership/index.ts';
import { jobLimitsOf } from '../jobs/job-limits.ts';

/** Where a download may lead: to any address, to public ones, or to public ones of the hosts in `accepts.hosts`. */
export type Reach = 'anywhere' | 'public' | readonly string[];

/** Only a Model that is known to be our own may download from anywhere. In a joint network, any owner may have written the spec. */
export function reachOf(charter: Charter | undefined, uid: string): Reach {
  const isOwn = charter?.joint === undefined && charter?.models.some((model) => model.uid === uid);
  return jobLimitsOf(charter, uid)?.hosts ?? (isOwn ? 'anywhere' : 'public');
}
