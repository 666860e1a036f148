import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { Arrivals } from '../../../../src/validator/pretrained/arrivals.ts';

/** Chunks 1 and 2 are fetched. */
function fetching() {
  const [arrivals, fetch] = [new Arrivals([1, 2]), Promise.withResolvers<void>()];
  void arrivals.follow(fetch.promise);
  const stateOf = (index: number) => Promise.race([arrivals.of(index).then(() => 'over'), nextTurn('waiting')]);
  return { arrivals, fetch, stateOf };
}

describe('a reader of a running fetch', () => {
  it('waits only for chunks that are under way', async () => {
    const { arrivals, stateOf } = fetching();
    const states = Promise.all([0, 1, 1, 2].map(stateOf));
    arrivals.add(1);
    expect(await states).toEqual(['over', 'over', 'over', 'waiting']);
  });

  it('goes on when the fetch ends without its chunk', async () => {
    const { fetch, stateOf } = fetching();
    const state = stateOf(1);
    fetch.resolve();
    expect([await state, await stateOf(2)]).toEqual(['over', 'over']);
  });

  it('gets the error of the fetch, also for chunks that have come', async () => {
    const { arrivals, fetch } = fetching();
    const waiting = arrivals.of(1);
    arrivals.add(2);
    fetch.reject(new Error('the volume is full'));
    await expect(waiting).rejects.toThrow('the volume is full');
    await expect(arrivals.of(2)).rejects.toThrow('the volume is full');
  });
});
