import { HolderSession, type StageLink, type Step } from './stage-link.ts';
import type { StageResult } from './types.ts';

/** `undecided`: two holders differ, and no third could say which is right. */
export interface Verdict {
  readonly outcome: 'equal' | 'decided' | 'undecided';
  readonly right: readonly string[];
  readonly wrong: readonly string[];
}

export interface Answer {
  readonly peer: string;
  readonly result: StageResult;
}

export interface SpotCheckOptions {
  /** This validator, which believes its own result. */
  readonly self: string;
  /** The distance that executors and processors explain, relative to the norm of a result. */
  readonly tolerance: number;
}

function isClose(a: StageResult, b: StageResult, tolerance: number): boolean {
  return a.every((values, index) => {
    let [distance, norm] = [0, 0];
    values.forEach((x, at) => {
      const y = b[index]?.[at] ?? 0;
      distance += (x - y) ** 2;
      norm += (x * x + y * y) / 2;
    });
    return distance <= tolerance ** 2 * norm;
  });
}

/**
 * Repeats a step on a second holder, and on a third if the two differ. This is no evidence: only this validator knows what it has sent.
 * @returns undefined if no other holder answers
 */
export async function spotCheck(
  link: StageLink,
  step: Step,
  first: Answer,
  { self, tolerance }: SpotCheckOptions,
  signal: AbortSignal,
): Promise<Verdict | undefined> {
  const ask = async (...asked: readonly Answer[]): Promise<Answer | undefined> => {
    const peer = link.holders.choose(link.layers, step.call.kind, (one) => asked.some((known) => known.peer === one));
    if (peer === undefined) return undefined;
    const session = new HolderSession(link, peer);
    // A holder that fails here also fails other calls, where that has its consequences.
    const result = await session.run(step, signal).catch(() => undefined);
    session.end();
    return result && { peer, result };
  };
  const second = await ask(first);
  if (second === undefined) return undefined;
  const both = [first, second];
  if (isClose(first.result, second.result, tolerance))
    return { outcome: 'equal', right: [first.peer, second.peer], wrong: [] };
  const judge = both.find(({ peer }) => peer === self) ?? (await ask(first, second));
  const right = both.filter(({ result }) => judge !== undefined && isClose(result, judge.result, tolerance));
  if (right.length !== 1) return { outcome: 'undecided', right: [], wrong: [] };
  const wrong = both.filter((one) => !right.includes(one));
  return { outcome: 'decided', right: right.map(({ peer }) => peer), wrong: wrong.map(({ peer }) => peer) };
}
