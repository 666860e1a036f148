import { expect, it } from 'vitest';
import { runRestores } from './restores.ts';

it.each([1, 2, 3, 4, 5])('no restored seat signs two notes for a turn, in the schedules from %i00 on', async (from) => {
  for (let seed = 100 * from; seed < 100 * from + 60; seed++)
    expect(await runRestores(seed), `seed ${seed}`).toEqual({ doubles: [], hasEnded: true, hasTwoResults: false });
});
