import { expect, it } from 'vitest';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { ReportGenerations } from '../../../../src/operator/reports/report-generations.ts';
import { reportOf } from '../cluster.ts';

/** Generation 2 has come with charter 5. */
function validator() {
  const generations = new ReportGenerations();
  return (second: number, charterSeq: number, more: Partial<ModelReport> = {}) => {
    const models = [{ uid: 'm', age: 9, loss: 0.2, accuracy: 0.97, divergence: null, ...more }];
    const specs = new Map([['m', { generation: 2, seq: 5 }]]);
    return generations.complete({ ...reportOf('a', 0), charterSeq, models }, specs, second * 1000).models[0];
  };
}

it('believes the generation that a validator names', () => {
  const says = validator();
  expect([says(0, 5, { generation: 1 }), says(60, 5, { generation: 1 })].map((one) => one?.generation)).toEqual([1, 1]);
});

it('takes a validator of release 0.2.0 to run a new spec once it has had the charter for a while', () => {
  const says = validator();
  expect([says(0, 4), says(60, 4), says(62, 5), says(72, 5)].map((one) => one?.generation)).toEqual([1, 1, 1, 2]);
});

it('does not wait for a validator of release 0.2.0 that has restarted the model', () => {
  const says = validator();
  expect([says(0, 5), says(2, 5, { loss: null }), says(4, 5)].map((one) => one?.generation)).toEqual([1, 2, 2]);
});

it('drops a measurement that is repeated after other data were read', () => {
  const says = validator();
  const read = (second: number, digest: string, loss: number) =>
    says(second, 5, { data: { generation: 2, digest }, loss })?.accuracy;
  expect([read(0, 'a', 0.2), read(2, 'b', 0.2), read(4, 'b', 0.2), read(6, 'b', 0.3)]).toEqual([
    0.97,
    null,
    null,
    0.97,
  ]);
});
