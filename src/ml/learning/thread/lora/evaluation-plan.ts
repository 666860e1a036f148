import type { LoraSettings } from '../../../../api/index.ts';

/** Multiplications that one evaluation may take: about 8 s of one core for the test rows. */
const TEST_WORK = 2e11;
const VALIDATION_WORK = 1e11;
/** Fewer rows would give numbers that mean little, whatever the size of the model. */
const MIN_ROWS = { generation: 8, labelled: 32 } as const;
const MAX_TEST_ROWS = 360;
/** At most this share of the rows is held out for each purpose. */
const MAX_SHARE = 0.1;
/** A received adapter is evaluated on about this many tokens, or this many labels. */
const JUDGED = { tokens: 128, labels: 16 } as const;

/** The numbers of rows that are evaluated. They follow from the spec, the base and the shared data, so all validators agree on them. */
export interface EvaluationPlan {
  readonly testRows: number;
  readonly validationRows: number;
  /** For votes. */
  readonly referenceRows: number;
  /** For received adapters. */
  readonly judgedRows: number;
  /** Updates between two validations. Weights are validated once for each version. */
  readonly validationGap: number;
}

export interface Workload {
  readonly isGeneration: boolean;
  readonly rows: number;
  /** Those of the test files, with `data.split.given`. */
  readonly givenTestRows?: number | undefined;
  readonly meanTokens: number;
  /** Multiplications for one token. */
  readonly work: number;
}

/** @param given `data.split.validationRows` */
export function evaluationPlanOf(
  { isGeneration, rows, givenTestRows, meanTokens, work }: Workload,
  { testRows, everyAge }: LoraSettings,
  given: number | undefined,
): EvaluationPlan {
  const rowsFor = (allowed: number): number => {
    const affordable = Math.max(MIN_ROWS[isGeneration ? 'generation' : 'labelled'], allowed / (work * meanTokens));
    return Math.ceil(Math.min(affordable, MAX_TEST_ROWS, rows * MAX_SHARE));
  };
  return {
    testRows: testRows ?? givenTestRows ?? rowsFor(TEST_WORK),
    validationRows: given ?? rowsFor(VALIDATION_WORK),
    referenceRows: rowsFor(VALIDATION_WORK),
    judgedRows: isGeneration ? Math.max(1, Math.round(JUDGED.tokens / meanTokens)) : JUDGED.labels,
    validationGap: everyAge,
  };
}
