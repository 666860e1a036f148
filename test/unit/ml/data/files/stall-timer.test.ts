import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { StallTimer } from '../../../../../src/ml/data/files/stall-timer.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it('does not limit work that makes progress, and ends work that makes none', () => {
  const onStall = vi.fn();
  const timer = new StallTimer(1000, onStall);
  for (let second = 0; second < 100; second++) {
    timer.advance();
    vi.advanceTimersByTime(1000);
  }
  expect(onStall).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1000);
  expect(onStall).toHaveBeenCalledOnce();
  vi.advanceTimersByTime(10_000);
  expect(onStall).toHaveBeenCalledOnce();
});

it('does nothing after stop()', () => {
  const onStall = vi.fn();
  new StallTimer(1000, onStall).stop();
  vi.advanceTimersByTime(10_000);
  expect(onStall).not.toHaveBeenCalled();
});
