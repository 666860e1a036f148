import { createRequire } from 'node:module';
import { join } from 'node:path';
import * as settlement from '../../src/market/settlement/index.ts';
import * as audit from '../../src/network/audit/index.ts';
import { planBonds } from '../../src/operator/jobs/calls.ts';
import { charterJobs } from '../../src/operator/jobs/charter-jobs.ts';
import { matchJobs } from '../../src/operator/jobs/match.ts';
import { JobPace } from '../../src/validator/jobs/job-pace.ts';
import { unpack } from '../../test/unit/releases/sources.ts';

/** The code of the product that a simulated owner runs. */
export const CURRENT = { ...audit, ...settlement, planBonds, charterJobs, matchJobs, JobPace };
export type Code = typeof CURRENT;

const FILES = [
  ...['audit/index', 'settlement/index', 'validator/jobs/job-pace'],
  ...['operator/jobs/calls', 'operator/jobs/charter-jobs', 'operator/jobs/match'],
];

/** The same parts of release 0.3.0, from the history of the repository. They ignore the arguments that were added since. */
export async function releasedCode(folder: string): Promise<Code> {
  const src = await unpack('0.3.0', folder);
  return Object.assign({}, ...FILES.map((file) => createRequire(import.meta.url)(join(src, `${file}.ts`))));
}
