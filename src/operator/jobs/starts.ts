/** Which jobs have had a place without beginning to train, and for how long. Pure. See ADR 48. */
import {
  type ChainCharter,
  type InterruptedJob,
  MAX_INTERRUPTED_JOBS,
  MAX_STUCK_JOBS,
} from '../../network/membership/index.ts';
import type { Model } from '../kinds.ts';
import { jobModelName, jobUid, type Match } from './match.ts';
import { isModelOf, jobIdOf } from './models.ts';
import { STUCK_SECONDS } from './places.ts';

/** What the charter remembers. A job stays in it without a Model, and with a new one, until that is trained. */
export type RecordedStarts = Required<Pick<ChainCharter, 'stuck' | 'interrupted'>>;

/** Jobs by their ids. */
export interface Starts {
  /** Those that have a Model. */
  readonly present: ReadonlySet<number>;
  readonly stuck: ReadonlySet<number>;
  /** Those that are neither trained nor stuck yet, with the seconds for which they have had a place. */
  readonly starting: ReadonlyMap<number, number>;
  /** The starting ones that have lost their place at some time. */
  readonly interrupted: ReadonlyMap<number, InterruptedJob>;
}

export function startsOf(
  models: readonly Model[],
  scope: string,
  recorded: RecordedStarts,
  nowSeconds: number,
): Starts {
  const present = new Set<number>();
  const stuck = new Set(recorded.stuck);
  const starting = new Map<number, number>();
  for (const { id, seconds, resumedAt = nowSeconds } of recorded.interrupted)
    starting.set(id, seconds + nowSeconds - resumedAt);
  for (const model of models) {
    const id = jobIdOf(model);
    if (id === undefined || !isModelOf(model, { name: jobModelName(id), uid: jobUid(id, scope) })) continue;
    present.add(id);
    if ((model.status?.updates ?? 0) > 0) {
      stuck.delete(id);
      starting.delete(id);
    } else if (!stuck.has(id) && !starting.has(id)) {
      starting.set(id, ageOf(model, nowSeconds));
    }
  }
  for (const [id, seconds] of starting) {
    if (seconds <= STUCK_SECONDS) continue;
    stuck.add(id);
    starting.delete(id);
  }
  const interrupted = recorded.interrupted.filter(({ id }) => starting.has(id));
  return { present, stuck, starting, interrupted: new Map(interrupted.map((one) => [one.id, one])) };
}

const ageOf = ({ metadata: { creationTimestamp } }: Model, nowSeconds: number): number =>
  creationTimestamp === undefined ? 0 : nowSeconds - Date.parse(creationTimestamp) / 1000;

/**
 * The time of a job runs only while it has a place, or anybody could get a job set aside by outbidding it. It does not start anew
 * either, or two false jobs could keep a place by outbidding each other in turn. For example, a job that is outbid after 200 of its
 * 600 seconds has 400 left when it gets a place again.
 *
 * The result changes only when a job gains or loses a place, is stuck, or trains, since each change makes a new charter.
 */
export function startsToRecord(
  starts: Starts,
  matches: ReadonlyMap<number, Match>,
  nowSeconds: number,
): RecordedStarts {
  const interrupted = [...starts.starting].flatMap(([id, seconds]): InterruptedJob[] => {
    // The clocks of the API server and of the operator can differ.
    if (matches.get(id)?.hasPlace !== true) return [{ id, seconds: Math.max(0, Math.round(seconds)) }];
    const before = starts.interrupted.get(id);
    return before === undefined ? [] : [{ ...before, resumedAt: before.resumedAt ?? Math.floor(nowSeconds) }];
  });
  const ids = interrupted.map(({ id }) => id);
  const kept = new Set(remembered(ids, MAX_INTERRUPTED_JOBS, matches));
  return {
    stuck: remembered([...starts.stuck], MAX_STUCK_JOBS, matches),
    interrupted: interrupted.filter(({ id }) => kept.has(id)).sort((a, b) => a.id - b.id),
  };
}

/** Above the limit, the jobs that no longer run are forgotten first, and then the oldest. */
function remembered(ids: readonly number[], limit: number, matches: ReadonlyMap<number, Match>): readonly number[] {
  const isRunning = (id: number): boolean => (matches.get(id)?.phase ?? 'Ended') !== 'Ended';
  return ids
    .toSorted((a, b) => Number(isRunning(b)) - Number(isRunning(a)) || b - a)
    .slice(0, limit)
    .sort((a, b) => a - b);
}
