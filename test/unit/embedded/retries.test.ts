import { expect, it } from 'vitest';
import { Retries } from '../../../src/embedded/retries.ts';
import { StatusError } from '../../../src/embedded/status-error.ts';
import { FakeClock } from './store/cluster.ts';

const setUp = () => {
  const clock = new FakeClock();
  const logged: string[] = [];
  const record = (_: object, message: string): void => void logged.push(message);
  return {
    clock,
    logged,
    retries: new Retries({ clock, log: { debug() {}, info: record, warn: record, error: record } }),
  };
};

it('tasks that fail on a full disk are retried until there is space, and reported once', () => {
  const { clock, logged, retries } = setUp();
  const done: string[] = [];
  let isFull = true;
  const write = (name: string) => () => {
    if (isFull) throw new StatusError(500, 'InternalError', 'no space left');
    done.push(name);
  };
  retries.run('first', write('first'));
  retries.run('second', write('old'));
  retries.run('second', write('new'));
  clock.advance(5_000);
  expect(logged).toEqual(['a cluster task failed and will be retried']);
  isFull = false;
  clock.advance(5_000);
  clock.advance(5_000);
  expect(done).toEqual(['first', 'new']);
  expect(logged.slice(1)).toEqual(['all failed cluster tasks have succeeded']);
});

it('a task that is rejected is not retried', () => {
  const { clock, retries } = setUp();
  let runs = 0;
  retries.run('one', () => {
    runs += 1;
    throw new StatusError(409, 'Conflict', 'changed meanwhile');
  });
  clock.advance(60_000);
  expect(runs).toBe(1);
});
