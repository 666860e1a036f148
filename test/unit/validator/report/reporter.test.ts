import { expect, it } from 'vitest';
import { Reporter } from '../../../../src/validator/report/reporter.ts';
import { Sleeps } from '../fixtures.ts';

function reporter(publish: () => Promise<void> = async () => undefined, peers = 3) {
  const sleeps = new Sleeps();
  const stop = new AbortController();
  const errors: unknown[] = [];
  const made = new Reporter({
    peers: () => peers,
    publish,
    sleep: sleeps.sleep,
    onError: (error) => errors.push(error),
  });
  const running = made.run(stop.signal);
  const end = async () => {
    stop.abort();
    await running;
  };
  return { reporter: made, sleeps, errors, end };
}

it.each([
  [0, 2000],
  [3, 2000],
  [5, 3000],
  [16, 4000],
])('reports to %i others every %i ms', async (peers, milliseconds) => {
  let reports = 0;
  const { sleeps, end } = reporter(async () => void reports++, peers);
  await sleeps.next();
  await sleeps.next();
  await end();
  expect(sleeps.asked).toEqual(sleeps.asked.map(() => milliseconds));
  expect(reports).toBeGreaterThanOrEqual(1);
});

it('reports soon after a change, once for changes that come together', async () => {
  let reports = 0;
  const { reporter: eager, sleeps, end } = reporter(async () => void reports++);
  eager.reportNow();
  eager.reportNow();
  await sleeps.until(100);
  expect(reports).toBe(0);
  await sleeps.next(100);
  await sleeps.until(2000, 2);
  expect(reports).toBe(1);
  await end();
});

it('sends an urgent report first, and then waits before the next', async () => {
  let reports = 0;
  const { reporter: eager, sleeps, end } = reporter(async () => void reports++);
  eager.reportNow(true);
  await sleeps.until(100);
  eager.reportNow(true);
  expect(reports).toBe(1);
  await sleeps.next(100);
  await sleeps.until(100, 2);
  expect(reports).toBe(2);
  await end();
});

it('goes on when a report could not be sent', async () => {
  const { sleeps, errors, end } = reporter(async () => {
    throw new Error('too long');
  });
  await sleeps.next();
  await sleeps.until(2000, 2);
  await end();
  expect(errors).toHaveLength(1);
});
