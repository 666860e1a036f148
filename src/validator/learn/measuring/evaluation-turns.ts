/**
 * Decides which validator evaluates on the test rows, and when. Pure. See ADR 109.
 *
 * These rows are the same for all, and a pass over them can take a language model many seconds. While it trains, validators therefore take
 * turns, and the others show the result. Figures that decide something are never taken from another validator.
 */

const second = 1000;
/** How often the weights in training are evaluated: as often as a report is sent, */
export const EVALUATE_MS = 2 * second;
/** but at most for this share of the time. */
const EVALUATE_SHARE = 0.05;
/** A shorter evaluation is not worth waiting for another validator. */
const MIN_SHARED_MS = 250;
/** What an evaluation is assumed to take until somebody has made one. The plan of LoRA allows it about this long. */
export const ASSUMED_EVALUATION_MS = 8 * second;
/** Time for fetching a version and for a report, after which a validator that had its turn counts as silent. */
const SILENT_MS = 5 * second;
/** Each validator measures the best version itself after this many times the duration of an evaluation, since a gate that is added later needs a lead. */
const OWN_SCORE_FACTOR = 40;

/** The place of one validator among those that take turns. */
export interface Turn {
  /** 0 for the first. */
  readonly rank: number;
  /** How long one pass over the test rows takes. */
  readonly costMs: number;
}

/** What the next evaluation of the weights in training depends on. Times count from the start of the training on this validator. */
export interface TrainingEvaluationFacts extends Turn {
  readonly validators: number;
  /** When its last own evaluation ended; undefined before the first. */
  readonly lastAtMs: number | undefined;
  /** Whether it has figures to show, be they its own or those of a colleague. */
  readonly hasFigures: boolean;
  /** Whether only its own figures will do: training has stopped, the target seems to be reached, or it has resumed with earlier weights. */
  readonly needsOwn: boolean;
}

/** What the measurement of the best version depends on. The ranks follow from its CID. */
export interface VersionMeasurementFacts extends Turn {
  /** Whether only its own figures will do: training has stopped, the target seems to be reached, or the gate waits for a verdict. */
  readonly needsOwn: boolean;
  /** Whether the Model has a gate. Each validator then needs a recent score of its own, to compare later runs with. */
  readonly hasGate: boolean;
  /** Whether the others would wait for the pass, as they do in common rounds. */
  readonly holdsUpOthers: boolean;
  /** Whether a validator with a lower rank has reported its metrics. */
  readonly isReported: boolean;
  /** For how long it has been the best one. */
  readonly bestForMs: number;
  /** The time since this validator last measured a version with `score`, or else since the start of its training. */
  readonly sinceScoreMs: number;
  /** The time since the start of its training. */
  readonly trainedMs: number;
}

/**
 * - `metrics`: one pass over the test rows.
 * - `score`: the same, and the trivial baseline, which the gate compares with. For a language model that is another pass, once in a run.
 */
export type VersionMeasurement = 'wait' | 'metrics' | 'score';

/** Whether validators take turns with an evaluation that takes this long. */
export const isWorthSharing = (costMs: number): boolean => costMs >= MIN_SHARED_MS;

/** The time from the end of an evaluation to the next one, for a validator that does not take turns. */
export const pauseAfter = (costMs: number): number => Math.max(EVALUATE_MS, costMs / EVALUATE_SHARE - costMs);

/** The time that a validator gets for its turn, before the next one steps in. */
const turnMs = (costMs: number): number => 2 * costMs + SILENT_MS;

/**
 * When a validator next evaluates its weights in training. A fleet does it as often as a single validator. For example, with passes of 8 s
 * and four validators, the first evaluates after 2 s and 642 s, the second after 162 s, and the third after 322 s.
 */
export function trainingEvaluationAtMs(facts: TrainingEvaluationFacts): number {
  const { rank, validators, costMs, lastAtMs, hasFigures, needsOwn } = facts;
  const pause = pauseAfter(costMs);
  if (needsOwn || validators === 1 || !isWorthSharing(costMs))
    return lastAtMs === undefined ? EVALUATE_MS : lastAtMs + pause;
  if (!hasFigures && lastAtMs === undefined) return EVALUATE_MS + rank * turnMs(costMs);
  const slotMs = pause + costMs;
  const [firstAt, cycleMs] = [EVALUATE_MS + rank * slotMs, validators * slotMs];
  if (lastAtMs === undefined) return firstAt;
  // Turns stay apart, even if all have just evaluated at once, as after a restart of the fleet.
  return firstAt + cycleMs * Math.max(0, Math.ceil((lastAtMs + pause - firstAt) / cycleMs));
}

/** The ages of the weights in training: now, when a version was last scored here, and when they were last evaluated here. */
export interface EvaluatedAges {
  readonly age: number;
  readonly scoredAtAge: number | undefined;
  readonly evaluatedAge: number | undefined;
}

/**
 * Whether a validator that has stopped training should evaluate its last weights now. The next regular evaluation can be minutes away, and
 * until then the status would show the loss of an early update. This is false until a version has been scored since the last update, because
 * `murmur train` waits for that score, and both use the same thread.
 */
export const lacksLastFigures = ({ age, scoredAtAge, evaluatedAge }: EvaluatedAges): boolean =>
  scoredAtAge === age && evaluatedAge !== age;

/**
 * What a validator does now about a best version that it has not scored. The first in turn waits for as long as a pass takes, so a version
 * that is replaced at once is measured by nobody. A pass that holds up the others costs the fleet as much as if all made it, so it waits
 * for as long as between two evaluations of the weights in training.
 */
export function versionMeasurementOf(facts: VersionMeasurementFacts): VersionMeasurement {
  const { rank, costMs, needsOwn, hasGate, holdsUpOthers, isReported, bestForMs, sinceScoreMs, trainedMs } = facts;
  if (needsOwn || !isWorthSharing(costMs) || sinceScoreMs >= OWN_SCORE_FACTOR * costMs) return 'score';
  // A model gains most of its lead early, so a score from half of the training is good enough until it stops.
  if (hasGate && bestForMs >= costMs && 2 * sinceScoreMs >= trainedMs) return 'score';
  const firstTurnMs = holdsUpOthers ? pauseAfter(costMs) : costMs;
  return !isReported && bestForMs >= firstTurnMs + rank * turnMs(costMs) ? 'metrics' : 'wait';
}
