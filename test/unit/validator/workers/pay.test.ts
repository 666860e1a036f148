import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import type { PayrollRequest } from '../../../../src/network/overlay/index.ts';
import { Payroll } from '../../../../src/validator/workers/payroll.ts';
import { type Behaviour, RESULTS, Simulation } from './simulation.ts';

/** A row pays 1. */
const terms: PayrollRequest = {
  contract: '0xc',
  price: 1000n,
  allowance: 10n ** 6n,
  validMs: 1e9,
  models: [],
  totals: { '0x0': 0n, '0x1': 0n },
};

async function hired(behaviours: Partial<Behaviour>[], { max = 16, amount = '100000' } = {}) {
  const sim = new Simulation(max);
  const workers = [];
  for (const behaviour of behaviours) workers.push(...(await sim.add(1, behaviour)));
  sim.invited = sim.invited.map((one, at) => ({ ...one, deposit: { key: `0x${at}`, owner: '0x', amount } }));
  const ask = (change: Partial<PayrollRequest> = {}) => sim.payroll.answer({ ...terms, models: [sim.uid], ...change });
  await ask();
  return { sim, workers, ask };
}

describe('a host of enlisted workers', () => {
  it('pays the same for each accepted row, whatever the size of its task', async () => {
    const { sim, workers, ask } = await hired([{ slowness: 0.25 }, { slowness: 6 }]);
    sim.replaySlowness = 0;
    await sim.train(12);
    await sim.time.until(sim.time.sleep(1));
    await sim.host.close();
    const [fast, slow] = workers.map(({ peer }) => BigInt(sim.host.book.of(peer).rows));
    expect(fast).toBeGreaterThan(10n * slow!);
    expect(await ask()).toEqual({ totals: { '0x0': fast, '0x1': slow }, reserved: 0n });
  });

  it('pays nothing for probation and late results', async () => {
    const { sim, workers, ask } = await hired([{ slowness: 24 }]);
    await sim.train(20);
    expect(new Set(workers[0]!.outcomes)).toEqual(new Set(['probation', 'late']));
    expect((await ask()).totals).toEqual({});
  });

  it.each(['notFinite', 'lazy'] as const)('never counts a %s result that fails its check', async (kind) => {
    const { sim, workers, ask } = await hired([{}]);
    await sim.train(8);
    workers[0]!.result = RESULTS[kind];
    while (sim.stateOf(workers[0]!) !== 'dropped') await sim.train(1);
    sim.follow();
    const { totals, reserved } = await ask();
    expect(totals['0x0']).toBeLessThan(sim.host.book.total.rows);
    expect(reserved).toBe(0n);
  });

  it.each<[string, (sim: Simulation) => unknown]>([
    ['a shutdown', (sim) => sim.host.close()],
    ['a new learner', (sim) => Object.assign(sim, { learner: {} }).follow()],
    ['its time limit', (sim) => sim.time.until(sim.time.sleep(250_000))],
  ])('does not pay a result whose replay is cancelled by %s', async (_, cancel) => {
    const { sim, ask } = await hired([{}]);
    await sim.train(8);
    sim.replaySlowness = 1000;
    while ((await ask()).reserved === 0n) await sim.train(1);
    const { totals } = await ask();
    await cancel(sim);
    expect(sim.kept).toContain(undefined);
    expect(await ask()).toEqual({ totals, reserved: 0n });
  });

  it('hands out exactly its allowance, and says why it stops', async () => {
    const { sim, workers, ask } = await hired([{}, {}]);
    await ask({ allowance: 333n });
    await sim.train(20);
    await ask({ allowance: 333n });
    await sim.train(3);
    expect([sim.host.book.total.rows, workers[0]!.lastWait]).toEqual([333, 'unfunded']);
  });

  it('gives no tasks once the operator is silent', async () => {
    const { sim, workers, ask } = await hired([{}]);
    await ask({ validMs: 500 });
    await sim.train(5);
    expect(workers[0]!.outcomes).toEqual([]);
  });

  it('gives no task that pays more than a hundredth of the deposit', async () => {
    const { sim } = await hired([{ slowness: 0.1 }], { amount: '5000' });
    await sim.train(10);
    expect(Math.max(...sim.plans.map(({ shares, updates }) => 100 * updates * shares[0]!))).toBe(50);
  });

  it('gives the place of the oldest deposit away when it keeps missing its tasks', async () => {
    const { sim, workers } = await hired([{ slowness: 24 }, {}], { max: 1 });
    await sim.train(35);
    expect(workers.map((one) => sim.stateOf(one))).toEqual(['waiting', 'working']);
  });

  it.each([
    ['on one connection', false],
    ['on ever new connections', true],
  ])('gives away the place of a deposit that never asks when a round begins, %s', async (_, reconnects) => {
    const { sim, workers } = await hired([{}, {}], { max: 1 });
    const join = () => sim.host.join(workers[0]!.peer, 'session', () => undefined);
    await sim.train(1);
    let session = join();
    const setup = await session.next(undefined, new AbortController().signal);
    for (let done = 0; done < 12; done++) {
      if (reconnects) session = join();
      await sim.time.until(session.next(setup.kind === 'setup' ? setup.digest : '', new AbortController().signal));
      await sim.train(2);
    }
    expect(workers.map((one) => sim.stateOf(one))).toEqual(['waiting', 'working']);
  });

  it('places invited workers first, then the oldest deposit that is connected', async () => {
    const { sim, workers } = await hired([{}, {}], { max: 2 });
    sim.invited.reverse();
    workers.push(...(await sim.add(1)));
    const waiting = () => workers.map((one) => sim.stateOf(one)).indexOf('waiting');
    await sim.train(6);
    expect(waiting()).toBe(0);
    workers[1]!.session.leave();
    await sim.train(6);
    expect(sim.stateOf(workers[0]!)).toBe('working');
  });
});

describe('a payroll', () => {
  const earning = async (amount: bigint) => {
    let saved: Uint8Array | undefined;
    const open = () => new Payroll(async (bytes) => (saved = bytes), systemClock, saved);
    const payroll = open();
    await payroll.answer(terms);
    payroll.reserve('0x0', amount)(true);
    await payroll.save();
    return async (counted: bigint, contract = terms.contract) =>
      (await open().answer({ ...terms, contract, totals: { '0x0': counted } })).totals['0x0'];
  };

  it('counts once through restarts and lost answers', async () => {
    const ask = await earning(7n);
    expect([await ask(0n), await ask(0n), await ask(7n)]).toEqual([7n, 7n, undefined]);
  });

  it('adds its work to what another host has counted meanwhile', async () => {
    expect(await (await earning(7n))(100n)).toBe(107n);
  });

  it('carries nothing over to another contract', async () => {
    expect(await (await earning(7n))(0n, '0xd')).toBeUndefined();
  });
});
