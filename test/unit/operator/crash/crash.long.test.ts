import { expect, it } from 'vitest';
import { SCENARIO, SLEEP_SCENARIO } from '../../../fault/crash/scenario.ts';
import { Replay } from './replay.ts';

it.each([
  ['the life of a fleet', SCENARIO],
  ['sleeping and waking', SLEEP_SCENARIO],
])('after an operator was killed at any write of %s, the next one reaches the same state', async (_, scenario) => {
  /** The scenario as it stood after each write. */
  const forks: Replay[] = [];
  const undisturbed: Replay = new Replay(undefined, () => forks.push(undisturbed.fork()));
  undisturbed.scenario = scenario;
  await undisturbed.play();
  expect(forks.length).toBeGreaterThan(100);
  for (const [index, fork] of forks.entries()) {
    await fork.play(true);
    expect(fork.problems(undisturbed), `killed after write ${index + 1}`).toEqual([]);
  }
});
