import { expect, it } from 'vitest';
import { Replay } from './replay.ts';

it('after an operator was killed at any write, the next one reaches the same state', async () => {
  /** The scenario as it stood after each write. */
  const forks: Replay[] = [];
  const undisturbed: Replay = new Replay(undefined, () => forks.push(undisturbed.fork()));
  await undisturbed.play();
  expect(forks.length).toBeGreaterThan(100);
  for (const [index, fork] of forks.entries()) {
    await fork.play(true);
    expect(fork.problems(undisturbed), `killed after write ${index + 1}`).toEqual([]);
  }
});
