import { agreedUidOf, REASONS } from '../../api/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import type { ModelPart } from '../model/part.ts';
import type { CharterPart } from '../network/part.ts';
import { jobIdOf } from './models.ts';
import type { JobsPlan } from './plan.ts';

/** No event marks the moment at which a job is stuck. */
const UNTRAINED_POLL_MS = 30_000;

const isJob = (model: Model): boolean => jobIdOf(model) !== undefined;

/** Puts the Models of planned jobs into a charter, where they never push out another. @param plan undefined without a chain */
export function jobsPart(plan: JobsPlan | undefined): CharterPart {
  const { models = [], awaited = [], actions = [] } = plan ?? {};
  return {
    // An annotation must not take a model of the agreement out of the charter.
    models: (others) => [...others.filter((model) => !isJob(model) || agreedUidOf(model) !== undefined), ...models],
    comesLast: isJob,
    content: (content) => ({ ...content, models: [...content.models, ...awaited] }),
    actions,
    ...(models.some(({ status }) => !status?.updates) && { requeueAfterMs: UNTRAINED_POLL_MS }),
  };
}

/** Refuses the Model of a job whose network has no chain any more. @param charter undefined until it was read */
export function jobModelPart(model: Model, charter: Charter | undefined): ModelPart {
  const isOrphan = isJob(model) && charter !== undefined && charter.chain === undefined;
  const message = `This Model belongs to a job, but network ${model.spec.network} uses no chain. Validators do not train, store or serve it. Delete it.`;
  return { comesLast: isJob, refusals: isOrphan ? [{ reason: REASONS.NotInAgreement, message }] : [] };
}
