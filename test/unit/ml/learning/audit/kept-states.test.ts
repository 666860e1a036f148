import { describe, expect, it } from 'vitest';
import { KeptStates } from '../../../../../src/ml/learning/audit/kept-states.ts';

const STATE_BYTES = 16 * 1024;
const HOUR_MS = 3_600_000;

/** Four states whose claims were taken together. */
function filled() {
  const world = { now: 0, budget: 100 * STATE_BYTES };
  const kept = new KeptStates({ stateBytes: STATE_BYTES, budget: () => world.budget, now: () => world.now });
  let counter = 0;
  const claim = (): Uint8Array => {
    const state = kept.allocate()!;
    kept.keep(counter, state);
    kept.markTaken(counter++);
    return state;
  };
  return { world, claim, states: Array.from({ length: 4 }, claim) };
}

describe('the memory of start states that are dropped together', () => {
  it('is used again, each for one state', () => {
    const { world, claim, states } = filled();
    world.now = HOUR_MS;
    expect(states.map(() => states.indexOf(claim())).sort()).toEqual([0, 1, 2, 3]);
  });

  it('is freed as far as it exceeds a budget that has shrunk', () => {
    const { world, claim, states } = filled();
    Object.assign(world, { now: HOUR_MS, budget: 2.5 * STATE_BYTES });
    expect(claim().length).toBe(STATE_BYTES);
    expect(states.filter(({ length }) => length > 0).length).toBe(2);
  });
});
