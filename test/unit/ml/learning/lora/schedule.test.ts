import { expect, it } from 'vitest';
import { scheduleOf } from '../../../../../src/ml/learning/thread/lora/schedule.ts';
import { loraSpec } from './engines.ts';

const { learning } = loraSpec({ learning: { epochs: 2, optimizer: { warmupSteps: 4, schedule: 'linear' } } });
const schedule = () => scheduleOf(learning, { batchSize: 2, localSteps: 2 }, 40);

it('a second file gets as many steps as a first one', () => {
  const [first, second] = [schedule(), schedule()];
  second.follow({ age: 10, rows: 60 }, { age: 100, rows: 240 });
  expect([first.lastAge(1), second.firstAge(), second.lastAge(1)]).toEqual([40, 100, 140]);
  expect(second.factor(20, 1)).toBe(first.factor(20, 1));
});

it('a fleet that grows during a second file divides the rest of that file', () => {
  const second = schedule();
  second.follow({ age: 120, rows: 240 }, { age: 100, rows: 200 });
  expect(second.lastAge(2)).toBe(130);
});
