import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Cluster } from './cluster.ts';

/** An instance for the Model `digits`. */
export const DIGIT = new Array<number>(64).fill(0);

/**
 * Sends requests to the Service of the Model `digits` for as long as `action` runs, and expects an answer to each. None is retried.
 * @param pauseMs time between an answer and the next request
 */
export async function withoutLostRequests(
  cluster: Cluster,
  pauseMs: number,
  action: () => Promise<unknown>,
): Promise<void> {
  const lost: string[] = [];
  let isOver = false;
  const sending = (async () => {
    while (!isOver) {
      try {
        expect((await cluster.predictAtService('digits', [DIGIT]))[0]).toHaveLength(10);
      } catch (error) {
        lost.push(`${new Date().toISOString()} ${String(error)}`);
      }
      await sleep(pauseMs);
    }
  })();
  try {
    await action();
  } finally {
    isOver = true;
    await sending;
  }
  expect(lost).toEqual([]);
}
