/** What the figures of code mean for the rounds. */
import type { CodeBest } from '../../../api/index.ts';
import type { CodeEvaluated } from '../code-types.ts';
import { CodeFailedError } from '../errors.ts';
import type { Evaluation } from '../types.ts';

/** The code has raised an error in an evaluation. It may still be able to evaluate other weights. */
export class EvaluationError extends CodeFailedError {}

export interface CodeEvaluation extends Evaluation {
  /** Whether the code has given a loss that is not a number. */
  readonly isBroken: boolean;
  /** The figure by which versions are chosen. Without one, the last is the best. */
  readonly rank: number | undefined;
  /** The figure by which a far change is found to do harm. */
  readonly harm: number | undefined;
}

/** A loss that cannot be used becomes NaN, which is above every limit. */
export function evaluationOf(result: CodeEvaluated, best: CodeBest | undefined, hasLocal: boolean): CodeEvaluation {
  const { loss: told, metrics, otherMetrics } = result;
  const isBroken = Number.isNaN(told);
  const loss = isBroken ? undefined : told;
  const ranked = best === undefined ? loss : result.rank;
  return {
    ...{ loss: loss ?? Number.NaN, accuracy: metrics.accuracy ?? Number.NaN, isBroken },
    ...{ metrics: { ...metrics, ...(loss !== undefined && { loss }) }, otherMetrics },
    // Local tensors belong to the last round, so no earlier weights can be used with them.
    rank: hasLocal ? undefined : ranked,
    harm: isBroken ? undefined : (loss ?? ranked ?? (metrics.accuracy && -metrics.accuracy)),
  };
}

/** The figure by which a result is compared with the first weights. That is the loss where nothing chooses the result. */
export const comparedFigureOf = ({ rank, loss }: CodeEvaluation, best: CodeBest | undefined): number | undefined =>
  best?.metric !== undefined || Number.isNaN(loss) ? rank : loss;

export async function orNaN(evaluation: Promise<CodeEvaluation>, figure: 'rank' | 'harm'): Promise<number> {
  try {
    return (await evaluation)[figure] ?? Number.NaN;
  } catch (error) {
    if (error instanceof EvaluationError) return Number.NaN;
    throw error;
  }
}
