/** `learning.privacy` with code: what the code is told, and what it must confirm before it gets a round. Pure. See ADR 146. */
import type { Privacy, TrainingSpec } from '../../api/index.ts';
import { noiseOf } from '../../ml/learning/index.ts';
import type { Result } from './messages.ts';

/** The field `privacy` of the task `start`. */
export interface NoiseTerms {
  readonly noiseMultiplier: number;
  readonly countNoise: number;
  readonly clip: number;
  readonly samplingRate: number;
}

export const noiseTermsOf = (privacy: Privacy): NoiseTerms => ({
  ...noiseOf(privacy),
  clip: Number(privacy.clip),
  samplingRate: Number(privacy.samplingRate),
});

const UNCONFIRMED =
  'The Model has learning.privacy, but the code has not confirmed its noise, so it gets no round. In a PyTorch loop, take the batches ' +
  'from murmuration.private(model, optimizer, dataset), with the Python package of release 0.7.0 or later. Flower apps, ' +
  'murmuration.serve and the callbacks for Lightning, Keras and the Trainer cannot be used.';

/** Why code with this result of `start` gets no round; undefined if it does. */
export function refusalOfPrivacy(
  { privacy: told }: Result,
  { code, learning }: Pick<TrainingSpec, 'code' | 'learning'>,
): string | undefined {
  if (learning.privacy === undefined) return undefined;
  if (told?.countNoise === undefined) return UNCONFIRMED;
  const terms = noiseTermsOf(learning.privacy);
  const other = (['noiseMultiplier', 'countNoise', 'clip', 'samplingRate'] as const).find(
    (name) => told[name] !== terms[name],
  );
  if (other !== undefined)
    return `The code has confirmed the ${other} ${told[other]}, but learning.privacy needs ${terms[other]}. Use the value of the task start.`;
  if (told.publicEvaluation) return undefined;
  const [field] =
    Object.entries({
      'code.best': code?.best?.metric,
      'code.loss': code?.loss,
      'learning.target': learning.target,
      'learning.earlyStopping': learning.earlyStopping,
    }).find(([, value]) => value !== undefined) ?? [];
  return (
    field &&
    `${field} needs an evaluation, which learning.privacy allows only on public rows. Remove it, or evaluate on such rows and pass public_evaluation=True to murmuration.private.`
  );
}

/** A result of `train` without the figures that come from the private rows. */
export const withoutFigures = ({ rows: _rows, loss: _loss, metrics: _metrics, ...rest }: Result): Result => rest;
