import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GenerationScheduler, type Request } from '../../../../src/ml/inference/scheduler/generation-scheduler.ts';
import { PREFIX_IDLE_MS, PrefixCache } from '../../../../src/ml/inference/scheduler/prefix-cache.ts';

/** Remembers each token with the scope that wrote it. A token takes one byte, which forks share. */
class Written {
  readonly #live: Set<Written>;
  readonly entries: { readonly text: string; users: number }[];

  constructor(live: Set<Written>, entries: Written['entries'] = []) {
    this.#live = live.add(this);
    this.entries = entries;
    for (const entry of entries) entry.users += 1;
  }

  get length() {
    return this.entries.length;
  }

  get bytes() {
    return this.entries.reduce((sum, { users }) => sum + 1 / users, 0);
  }

  truncate(length: number) {
    for (const entry of this.entries.splice(length)) entry.users -= 1;
  }

  fork(length: number) {
    return new Written(this.#live, this.entries.slice(0, length));
  }

  free() {
    this.truncate(0);
    expect(this.#live.delete(this)).toBe(true);
  }
}

type Asked = Request<Written> & { readonly name: string; readonly tokens: number[]; readonly total: number };
const text = (token: number, length: number) => Array<number>(length).fill(token);
const entriesOf = ({ scope }: Asked, tokens: readonly number[]) =>
  tokens.map((token) => `${scope?.weights} ${scope?.salt} ${token}`);

function setUp(maxBytes = 10_000) {
  const live = new Set<Written>();
  const clock = { now: 0 };
  const prefixes = new PrefixCache<Written>(() => clock.now);
  const scheduler = new GenerationScheduler<Asked, Written>(prefixes);
  const decoder = { newCache: () => new Written(live), cacheBytes: (tokens: number) => tokens };
  const add = (name: string, prompt: number[], generated: number, more: Partial<Asked> = {}) => {
    const sizes = { promptTokens: prompt.length, total: prompt.length + generated };
    scheduler.add({ name, decoder, scope: { weights: 0, salt: undefined }, tokens: [...prompt], ...sizes, ...more });
  };
  /** Generates zeros, and checks the memory and what the caches hold. @returns the name and the size of each piece */
  const step = () => {
    const pieces = scheduler.schedule(maxBytes);
    if (pieces.length === 0) throw new Error('no request goes on');
    for (const { request, cache, tokens } of pieces) {
      if (!live.has(cache)) throw new Error('the cache was freed');
      cache.entries.push(...entriesOf(request, tokens).map((text) => ({ text, users: 1 })));
      if (cache.length < request.tokens.length || request.tokens.push(0) < request.total) continue;
      expect(cache.entries.map(({ text }) => text).join()).toBe(entriesOf(request, request.tokens.slice(0, -1)).join());
      scheduler.remove(request, 'ended');
    }
    if (Math.round([...live].reduce((sum, { bytes }) => sum + bytes, 0)) > maxBytes)
      throw new Error('the memory is exceeded');
    return pieces.map(({ request, tokens }) => request.name + tokens.length).join(' ');
  };
  const run = () => {
    const steps: string[] = [];
    while (scheduler.requests.length > 0) steps.push(step());
    return steps;
  };
  const ask = (...request: Parameters<typeof add>) => {
    add(...request);
    return run();
  };
  return { scheduler, prefixes, decoder, live, clock, add, step, run, ask };
}

describe('a step', () => {
  it('has a token of each stream, and only a small piece of a prompt beside them', () => {
    const { add, step, ask } = setUp();
    add('a', text(1, 5), 3);
    add('b', text(2, 5), 2);
    expect(step()).toBe('a5 b5');
    expect(ask('c', text(3, 400), 1)).toEqual(['a1 b1 c32', 'a1 c32', 'c256', 'c80']);
  });

  it('reads a short prompt before the end of a long one', () => {
    const { add, ask } = setUp();
    add('a', text(1, 700), 1);
    expect(ask('b', text(2, 6), 1)).toEqual(['a256', 'b6 a250', 'a194']);
  });

  it('goes on without a request that is paused', () => {
    const { add, step } = setUp();
    add('a', [1], 1, { isPaused: true });
    add('b', [2], 1);
    expect(step()).toBe('b1');
  });

  it('has at most 16 requests', () => {
    const { add, run } = setUp();
    for (let at = 0; at < 17; at++) add('a', [at], 1);
    expect(run().map((pieces) => pieces.split(' ').length)).toEqual([16, 1]);
  });

  it('is for one decoder, or for one request with fixed pieces', () => {
    const { add, ask, decoder } = setUp();
    add('a', text(1, 5), 2);
    add('b', text(2, 5), 2, { decoder: { ...decoder } });
    expect(ask('c', text(3, 70), 2, { fixedPiece: 64 })).toEqual(['a5', 'b5', 'c64', 'a1', 'b1', 'c6', 'c1']);
  });
});

describe('a prefix', () => {
  it('is taken over by the next turn, and copied for another conversation', () => {
    const { ask, live } = setUp();
    ask('a', text(1, 100), 3);
    expect(ask('b', [...text(1, 50), 2, 2], 1)).toEqual(['b2']);
    expect(ask('a', [...text(1, 100), 0, 0, 0, 4, 4], 1)).toEqual(['a3']);
    expect(live.size).toBe(2);
  });

  it('is computed once for requests that arrive together', () => {
    const { add, run } = setUp();
    for (const name of 'abc') add(name, text(1, 100), 2);
    expect(run()).toEqual(['a100', 'a1 b1 c1', 'b1 c1']);
  });

  it.each([
    ['after a pause', PREFIX_IDLE_MS + 1, [0]],
    ['with its version', 0, [1]],
  ])('is freed %s', (_, pause, held) => {
    const { ask, prefixes, clock, live } = setUp();
    ask('a', text(1, 100), 1);
    prefixes.expire(new Set([0]));
    expect(live.size).toBe(1);
    clock.now += pause;
    prefixes.expire(new Set(held));
    expect(live.size).toBe(0);
  });
});

describe('when memory runs out', () => {
  it('the oldest prefix goes', () => {
    const { ask } = setUp(100);
    expect([1, 2, 3, 2, 1].flatMap((token) => ask('a', text(token, 40), 1))).toEqual([
      'a40',
      'a40',
      'a40',
      'a1',
      'a40',
    ]);
  });

  it('requests wait in the order of arrival', () => {
    const { add, ask } = setUp(150);
    add('a', text(1, 60), 2);
    add('b', text(2, 60), 1);
    expect(ask('c', text(3, 5), 1)).toEqual(['a60', 'a1', 'b60 c5']);
  });

  it.each([
    ['in one piece', undefined, ['b10', 'b51']],
    ['in the same pieces, if they are fixed', 8, ['b8', 'b2', 'b8', 'b2']],
  ])('the youngest is computed again, %s', (_, fixedPiece, expected) => {
    const { add, ask } = setUp(100);
    add('a', text(1, 10), 60);
    const pieces = ask('b', text(2, 10), 60, { fixedPiece }).flatMap((step) => step.split(' '));
    expect(pieces.filter((piece) => !/^.1$/.test(piece))).toEqual(['a10', ...expected]);
  });
});

it('ends all requests within the memory, each with only the tokens of its own scope, and loses no cache', () => {
  const part = fc.tuple(fc.nat(1), fc.constantFrom(1, 20, 40)).map(([token, length]) => text(token, length));
  const request = fc.record({
    parts: fc.array(part, { minLength: 1, maxLength: 3 }),
    generated: fc.constantFrom(1, 5, 70),
    scope: fc.option(fc.record({ weights: fc.nat(1), salt: fc.constantFrom(undefined, 'x') }), { nil: undefined }),
    next: fc.constantFrom('add', 'step', 'cancel'),
  });
  fc.assert(
    fc.property(fc.array(request), fc.integer({ min: 190, max: 500 }), (requests, maxBytes) => {
      const { scheduler, prefixes, live, add, step, run } = setUp(maxBytes);
      for (const { parts, generated, scope, next } of requests) {
        add('a', parts.flat(), generated, { scope });
        if (next === 'step') step();
        if (next === 'cancel') scheduler.remove(scheduler.requests[0]!, 'ended');
      }
      run();
      prefixes.clear();
      expect(live.size).toBe(0);
    }),
  );
});
