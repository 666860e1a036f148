import { expect, inject, it } from 'vitest';
import type { Begin } from './faults.ts';
import { type Played, play, SHORT } from './run-scenario.ts';

/** Number of runs in parallel, since they mostly wait. */
const AT_ONCE = 6;

/** Runs the user actions once for each fault, several in parallel. */
function playAll(each: Readonly<Record<string, readonly Begin[]>>): ReadonlyMap<string, Promise<Played>> {
  const played = new Map(Object.keys(each).map((name) => [name, Promise.withResolvers<Played>()]));
  const waiting = Object.entries(each);
  const next = async (): Promise<void> => {
    for (let one = waiting.shift(); one !== undefined; one = waiting.shift()) {
      const [name, begin] = one;
      const init = {
        access: inject('apiServer'),
        random: Math.random,
        awayMs: 8_000,
        chapterMs: 120_000,
        times: SHORT,
      };
      await play(begin, init).then(played.get(name)?.resolve, played.get(name)?.reject);
    }
  };
  for (let at = 0; at < AT_ONCE; at += 1) void next();
  return new Map([...played].map(([name, { promise }]) => [name, promise]));
}

/** Tests that the operator withstands each of these faults. */
export function withstands(faults: Readonly<Record<string, Begin>>): void {
  const names = Object.keys(faults);
  const played = playAll({
    nothing: [],
    ...Object.fromEntries(Object.entries(faults).map(([name, begin]) => [name, [begin]])),
  });
  for (const scenario of played.values()) scenario.catch(() => undefined);

  it('finishes its work without faults', async () => {
    const { problems, log } = await (played.get('nothing') as Promise<Played>);
    expect(problems.join('\n')).toBe('');
    expect(log.flatMap(({ faults: befallen }) => befallen)).toEqual([]);
  });

  it.each(names)('misses no change, and leaves no extra or missing objects: %s', async (name) => {
    const undisturbed = await (played.get('nothing') as Promise<Played>);
    const { problems, inventory } = await (played.get(name) as Promise<Played>);
    expect(problems.join('\n')).toBe('');
    expect(inventory).toEqual(undisturbed.inventory);
  });
}
