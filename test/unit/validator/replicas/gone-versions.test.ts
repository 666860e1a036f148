import { describe, expect, it } from 'vitest';
import type { Stock } from '../../../../src/network/overlay/index.ts';
import { GoneVersions } from '../../../../src/validator/replicas/gone-versions.ts';

const VERSION = { cid: 'bafyone', model: 'uid' };
/** Which of two chunks one has. */
const part = (bitmap: number): Stock => ({ chunks: 2, bitmap: Uint8Array.of(bitmap) });

/** Whether the version is gone after each of these states, which are ten seconds apart. It is watched only in the first two. */
function goneAfter(...states: readonly (readonly Stock[])[]): readonly boolean[] {
  let now = 0;
  const gone = new GoneVersions(() => now);
  return states.map((stocks, at) => {
    now += 10_000;
    gone.look(at < 2 ? [VERSION] : [], () => stocks);
    return gone.has(VERSION.cid);
  });
}

describe('a version', () => {
  const incomplete = [part(1), 'nothing'] as const;

  it('is gone when a chunk has been nowhere for ten seconds', () => {
    expect(goneAfter(incomplete, incomplete)).toEqual([false, true]);
  });

  it('is not gone while somebody has not said what it holds', () => {
    expect(goneAfter(incomplete, ['nothing', 'unknown'])).toEqual([false, false]);
  });

  it('stays gone through a silence, until all chunks are reported', () => {
    const states = [incomplete, incomplete, [part(1), 'unknown'], [part(1), part(2), 'unknown']] as const;
    expect(goneAfter(...states)).toEqual([false, true, true, false]);
  });

  it('is not gone because one peer reports another number of chunks', () => {
    const stocks = [{ chunks: 8, bitmap: Uint8Array.of(0) }, part(3)];
    expect(goneAfter(stocks, stocks)).toEqual([false, false]);
  });
});
