/** Decides who gets a task, how large it is, and how long a round takes. All of it is pure. See ADR 87. */
import { MAX_TASK_SHARE } from '../../ml/learning/index.ts';

/** A worker's first tasks are replayed, and not merged. */
export const PROBATION_TASKS = 3;
/** Also the size of tasks on probation, since the host computes each of them again. */
const MIN_SHARE = 1 / 8;
const MAX_PROBATION_REPLAYS = 16;
/** Each task costs the host some milliseconds, however small the model is. */
const ROUND_MS = { min: 50, max: 120_000 } as const;
/** Shorter rounds spend too much of their time on the check of the loss. */
const MIN_ROUND_STEPS = 8;
/** A round takes this many times as long as the usual transfer of a task and its result. */
const ROUND_PER_TRANSFER = 3;
/** Tasks are sized to end after this part of the host's time and of the wait for their way back. */
const FILL = 0.95;
/** From the first of these lags of replays, in rounds, fewer tasks are issued, and from the second none. */
const LAG = { fewer: 2, none: 6 } as const;
/** The wait for results, as a part of the host's own time. */
const GRACE = { min: 0.25, max: 1 } as const;

export interface Speed {
  /** To receive and compute one update with as many rows as the host's. */
  readonly updateMs: number;
  /** The rest of the time from a task to its result. */
  readonly transferMs: number;
}

/** A worker with a place and without a task. */
export interface Candidate {
  readonly speed: Speed | undefined;
  /** Its replays that have passed, and those that are still to be done. */
  readonly passed: number;
  readonly pending: number;
}

export interface RoundInputs<C extends Candidate> {
  /** If not all get a task, the first ones do. */
  readonly candidates: readonly C[];
  /** The host's time from one update to the next. */
  readonly updateMs: number;
  readonly stepsPerUpdate: number;
  readonly maxUpdates: number;
  /** How long the oldest sampled result has waited for its replay. */
  readonly replayLagMs: number;
  readonly probationReplays: number;
}

export interface PlannedRound<C> {
  readonly updates: number;
  /** The time after the host's own task in which results are planned to arrive. */
  readonly returnMs: number;
  readonly tasks: readonly { readonly candidate: C; readonly share: number; readonly isProbation: boolean }[];
}

export function planRound<C extends Candidate>(inputs: RoundInputs<C>): PlannedRound<C> {
  const { candidates, updateMs, stepsPerUpdate, maxUpdates, replayLagMs, probationReplays } = inputs;
  const proven = candidates.filter(({ passed }) => passed >= PROBATION_TASKS);
  const transferMs = median(proven.flatMap(({ speed }) => speed?.transferMs ?? []));
  const wanted = Math.max(
    MIN_ROUND_STEPS / stepsPerUpdate,
    clamp(ROUND_PER_TRANSFER * transferMs, ROUND_MS) / updateMs,
  );
  const updates = Math.ceil(clamp(wanted, { min: 1, max: maxUpdates }));
  const roundMs = updates * updateMs;
  // Workers compute until the host is done. If their results came earlier, a busy host would read them slowly, and train slowly too.
  const returnMs = Math.min(transferMs, roundMs / ROUND_PER_TRANSFER) / 2;
  const part = clamp((LAG.none - replayLagMs / roundMs) / (LAG.none - LAG.fewer), { min: 0, max: 1 });
  const shareOf = ({ speed }: Candidate): number =>
    speed === undefined
      ? MIN_SHARE
      : clamp((FILL * (roundMs + returnMs) - speed.transferMs) / (updates * speed.updateMs), {
          min: MIN_SHARE,
          max: MAX_TASK_SHARE,
        });
  const working = proven.slice(0, Math.ceil(part * proven.length));
  const tested = candidates
    .filter(({ passed, pending }) => passed + pending < PROBATION_TASKS)
    .slice(0, Math.max(0, MAX_PROBATION_REPLAYS - probationReplays));
  return {
    updates,
    returnMs,
    tasks: [
      ...working.map((candidate) => ({ candidate, share: shareOf(candidate), isProbation: false })),
      ...tested.map((candidate) => ({ candidate, share: MIN_SHARE, isProbation: true })),
    ],
  };
}

/** How long the host waits after its own task: as long as the missing rows are worth, beside those that it has. Both are sums of shares. */
export const graceMs = (ownMs: number, arrived: number, missing: number): number =>
  ownMs * clamp(missing / (1 + arrived), GRACE);

export interface TaskTimes {
  /** Share times updates. */
  readonly work: number;
  readonly elapsedMs: number;
  /** As the worker says. A lie changes its own tasks, and the median of transfers. */
  readonly computeMs: number;
  /** The part of the moved bytes that were rows. Longer rounds would not make up for their time. */
  readonly rowsPart: number;
}

export function nextSpeed(last: Speed | undefined, { work, elapsedMs, computeMs, rowsPart }: TaskTimes): Speed {
  const transferMs = Math.max(0, elapsedMs - computeMs) * (1 - rowsPart);
  const now = { updateMs: Math.max(1, elapsedMs - transferMs) / work, transferMs };
  const moved = (key: keyof Speed): number => 0.7 * now[key] + 0.3 * (last ?? now)[key];
  return { updateMs: moved('updateMs'), transferMs: moved('transferMs') };
}

const clamp = (value: number, { min, max }: { readonly min: number; readonly max: number }): number =>
  Math.max(min, Math.min(max, value));

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[(values.length - 1) >> 1] ?? 0;
