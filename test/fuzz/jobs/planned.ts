/** The quick stage: from a random view to the opened charter, and to the layers that a validator makes of it. It uses no network. */
import { type Accepts, DEFAULT_HUB } from '../../../src/api/index.ts';
import { jobSummary } from '../../../src/cli/chain/job-summary.ts';
import { seeded } from '../../../src/lib/base/index.ts';
import { ModelError } from '../../../src/ml/data/index.ts';
import { graphOf } from '../../../src/ml/learning/index.ts';
import type { CharterModel } from '../../../src/network/membership/index.ts';
import { assertPrintable, startOwner } from './owner.ts';
import { randomView } from './random-views.ts';

export const POLICY: Accepts = {
  ...{ minPrice: '500', minGainPrice: '500', maxWeights: 100_000, maxJobs: 16 },
  hosts: ['data.test', new URL(DEFAULT_HUB).host],
};

export interface Counts {
  readonly jobs: number;
  /** Those of them that have reached the charter with a model. */
  readonly chartered: number;
}

/** Every 50th seed has up to as many jobs as a view can have. @throws if an invariant is broken */
export async function fuzzPlanned(seed: number): Promise<Counts> {
  const view = randomView(seeded(seed), seed % 50 === 0 ? 1168 : 40);
  const follow = await startOwner(POLICY, seed % 3 === 0 ? '3/4' : undefined);
  const { charter } = await follow(view);
  for (const model of charter.models) readLayers(model);
  assertPrintable(view.jobs.map((job) => jobSummary(job, view)));
  // Jobs that leave the view stay in the charter, with the specs that were read back from it.
  await follow({ ...view, jobs: view.jobs.filter(({ id }) => id % 2 === 0) });
  return { jobs: view.jobs.length, chartered: charter.models.length - 1 };
}

/** Any other error than a ModelError would count as a crash, and the validator would start the model again and again. */
function readLayers({ spec: { task, architecture, data } }: CharterModel): void {
  if (architecture.pretrained !== undefined) return;
  try {
    graphOf({ task, architecture, classes: 10, columns: 64, shape: data?.shape });
  } catch (error) {
    if (!(error instanceof ModelError)) throw error;
  }
}
