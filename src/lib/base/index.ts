// What all modules need: clocks, random numbers, the logger's type, backoff, rate limits, durations, quantities, error text,
// small collections, exact elementary functions.
// Every module may import this file. It imports no other module and no package.
export * from './backoff.ts';
export * from './binary-search.ts';
export * from './clock.ts';
export * from './drop-oldest.ts';
export * from './duration.ts';
export * from './errors.ts';
export * from './exact-math.ts';
export * from './factor.ts';
export * from './free.ts';
export * from './hosts.ts';
export * from './json.ts';
export * from './log.ts';
export * from './one-at-a-time.ts';
export * from './own-user.ts';
export * from './proxy-rules.ts';
export * from './quantity.ts';
export * from './random.ts';
export * from './rate-limiter.ts';
export * from './text.ts';
export * from './tokenization.ts';
