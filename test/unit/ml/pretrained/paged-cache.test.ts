import fc from 'fast-check';
import { expect, it } from 'vitest';
import { PAGE_TOKENS, PagePool } from '../../../../src/ml/pretrained/decoder/steps/page-pool.ts';
import { PagedCache } from '../../../../src/ml/pretrained/decoder/steps/paged-cache.ts';

const newPool = () => new PagePool({ queries: 1, keys: 1, size: 1 }, 1, 2 ** 20);

function keysOf(cache: PagedCache): number[] {
  const slots = new Int32Array(cache.length);
  cache.writeSlots(slots);
  const { data } = cache.pool.tensor;
  return Array.from(slots, (slot) => data[slot]!);
}

it('shows each cache only its own tokens, and returns all memory in the end', () => {
  const change = fc.tuple(fc.constantFrom('append', 'fork', 'truncate'), fc.nat(), fc.nat(3 * PAGE_TOKENS));
  const property = fc.property(fc.array(change, { minLength: 30 }), (changes) => {
    const pool = newPool();
    const all = [{ cache: new PagedCache(pool), keys: [] as number[] }];
    let next = 0;
    for (const [kind, which, count] of changes) {
      const { cache, keys } = all[which % all.length]!;
      if (kind === 'fork') all.push({ cache: cache.fork(count), keys: keys.slice(0, count) });
      else if (kind === 'truncate') {
        cache.truncate(count);
        keys.splice(count);
      } else {
        const added = Array.from({ length: count }, () => ++next);
        for (const key of added) cache.append(Float32Array.of(key, 0));
        keys.push(...added);
      }
    }
    for (const { cache, keys } of all) {
      expect(keysOf(cache).join()).toBe(keys.join());
      cache.free();
    }
    expect(pool.tensor.data).toHaveLength(0);
  });
  fc.assert(property, { numRuns: 30 });
});

it('copies only the page that a fork writes to', () => {
  const cache = new PagedCache(newPool());
  for (let at = 0; at <= 2 * PAGE_TOKENS; at++) cache.append(Float32Array.of(at, 0));
  const fork = cache.fork(cache.length);
  fork.append(Float32Array.of(0, 0));
  expect(cache.pool.tensor.data.byteLength).toBe(4 * cache.pool.pageBytes);
  expect(cache.bytes + fork.bytes).toBe(4 * cache.pool.pageBytes);
});

it('refuses a value that 16 bits would turn into infinity, which 32 bits keep', () => {
  const narrow = new PagedCache(new PagePool({ queries: 1, keys: 1, size: 1 }, 1, 2 ** 20, 'float16'));
  narrow.append(Float32Array.of(65_504, 0));
  expect(() => narrow.append(Float32Array.of(0, -70_000))).toThrow('without quantization');
  expect(keysOf(narrow)).toEqual([65_504]);

  const wide = new PagedCache(newPool());
  wide.append(Float32Array.of(-70_000, 0));
  expect(keysOf(wide)).toEqual([-70_000]);
});
