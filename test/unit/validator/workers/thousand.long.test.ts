import { expect, it } from 'vitest';
import { decodeReport } from '../../../../src/network/overlay/index.ts';
import { encodeFitting } from '../../../../src/validator/report/report-size.ts';
import { workersReportOf } from '../../../../src/validator/workers/report.ts';
import { digits } from '../flock.ts';
import { RESULTS, type Simulated, Simulation } from './simulation.ts';

it('a host trains on with a thousand workers, of which a quarter cheat and half vanish in one round', async () => {
  const simulation = new Simulation(16);
  const { host, time, merged } = simulation;
  const workers: Simulated[] = [];
  for (let nth = 0; nth < 50; nth++) {
    workers.push(...(await simulation.add(15, { slowness: 1 + (nth % 4) })));
    workers.push(...(await simulation.add(5, { result: RESULTS.lazy })));
  }
  const report = () => workersReportOf(host.states(), host.book, undefined);
  await simulation.train(45);
  expect(report().working).toBe(16);

  time.after(300, () => {
    for (const [nth, { session }] of workers.entries()) if (nth % 2 === 0) session.leave();
  });
  expect(await simulation.train(45)).toBeLessThan(1.05);
  expect(report().working).toBe(16);
  expect(merged.length).toBeGreaterThan(600);
  expect(new Set(merged)).toEqual(new Set([RESULTS.honest]));
  const dropped = workers.filter(({ peer }) => host.book.of(peer).dropped);
  expect(new Set(dropped.map(({ result }) => result))).toEqual(new Set([RESULTS.lazy]));

  const model = { uid: digits().uid, age: 1, loss: 1, accuracy: 1, divergence: 0, workers: report() };
  const sender = {
    v: 1,
    node: 'host',
    at: 0,
    charterSeq: 1,
    peers: 0,
    backend: '',
    disk: { usedBytes: 0, freeBytes: 0 },
  } as const;
  const sent = encodeFitting({ ...sender, models: Array(8).fill(model), reputation: [], held: [], problems: [] });
  expect(decodeReport(sent).models[7]?.workers?.dropped).toHaveLength(dropped.length);
});
