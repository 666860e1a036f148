/** What `train` says when validators refuse each other's weights or versions. Pure. */
import { findCondition, MODEL_CONDITIONS, type Model, REASONS, REFUSALS_FIX, refusalsText } from '../../api/index.ts';
import { type CommandError, failed } from '../../client/errors.ts';

/** For a run that has a result. */
export function refusalWarnings({ status }: Pick<Model, 'status'>): readonly string[] {
  const refusals = status?.refusals?.filter(({ weights }) => weights > 0) ?? [];
  if (refusals.length === 0) return [];
  return [`${refusalsText(refusals)} The result may lack what the refused weights had learned. ${REFUSALS_FIX}`];
}

export const isDeadlocked = (model: Model): boolean =>
  findCondition(model, MODEL_CONDITIONS.Cooperating)?.reason === REASONS.VersionsRejected;

/** Whether rejections explain a wait that has run out, even if they are too few for the condition yet. */
export const hasRejections = (model: Model | undefined): model is Model =>
  model?.status?.refusals?.some(({ versions }) => versions > 0) === true;

/** The Model is kept, since its status and its earlier versions are of use. */
export const rejectionError = ({ metadata: { name }, status }: Model): CommandError =>
  failed(
    `The Model ${name} gets no new version. ${refusalsText(status?.refusals ?? [])} It keeps running.`,
    REFUSALS_FIX,
  );
