import { describe, expect, it } from 'vitest';
import { nextSpeed, planRound } from '../../../../src/validator/workers/plan.ts';
import { RESULTS, Simulation } from './simulation.ts';

/** A host whose workers have passed their probation, as far as they have a place. */
async function working(count: number, max?: number) {
  const simulation = new Simulation(max);
  const workers = await simulation.add(count);
  await simulation.train(10);
  return { simulation, workers, first: workers[0] };
}

describe('rounds', () => {
  it('do not exist without workers', async () => {
    const simulation = new Simulation();
    expect([await simulation.train(5), simulation.plans, simulation.openReplayers]).toEqual([1, [], 0]);
  });

  it('give slow and fast workers what they finish in time', async () => {
    const simulation = new Simulation();
    const [[slow], [fast]] = [await simulation.add(1, { slowness: 4 }), await simulation.add(1, { slowness: 0.5 })];
    expect(await simulation.train(12)).toBe(1);
    expect(simulation.plans.at(-1)?.shares).toEqual([expect.closeTo(0.25, 1), expect.closeTo(2, 0)]);
    for (const { outcomes } of [slow, fast]) expect(new Set(outcomes.slice(3))).toEqual(new Set(['accepted']));
  });

  it('grow for slow links, and shrink after an unstable task, which drops nobody', async () => {
    const simulation = new Simulation();
    const [far] = await simulation.add(1, { transferMs: 2000 });
    await simulation.train(40);
    expect(simulation.plans.at(-1)?.updates).toBeGreaterThan(4);
    expect(new Set(far.outcomes.slice(3))).toEqual(new Set(['accepted']));
    simulation.verdictOf = () => 'unstable';
    const [fresh] = await simulation.add(1);
    await simulation.train(30);
    expect([simulation.plans.at(-1)?.updates, simulation.stateOf(fresh)]).toEqual([1, 'probation']);
  });

  it('wait for a silent worker once, at most their own time, and its place is given away', async () => {
    const { simulation, first, workers } = await working(2, 1);
    expect(workers[1]?.lastWait).toBe('full');
    first.slowness = Number.POSITIVE_INFINITY;
    expect(await simulation.train(1)).toSatisfy((time: number) => time > 1 && time <= 2);
    expect(await simulation.train(70)).toBe(1);
    expect(simulation.stateOf(workers[1]!)).toBe('working');
  });

  it('leave out late results, and three of them cost the place', async () => {
    const { simulation, first } = await working(2, 1);
    first.slowness = 20;
    first.result = RESULTS.lazy;
    await simulation.train(40);
    expect(first.outcomes.slice(-4)).toEqual(['accepted', 'late', 'late', 'late']);
    expect([simulation.stateOf(first), simulation.merged.includes(RESULTS.lazy)]).toEqual(['waiting', false]);
  });

  it.each([
    [80, 1],
    [10, 5],
  ])('with updates of %d ms have %d of them', (updateMs, updates) => {
    const candidates = [{ speed: { updateMs, transferMs: 10 }, passed: 3, pending: 0 }];
    const limits = { maxUpdates: Number.POSITIVE_INFINITY, replayLagMs: 0, probationReplays: 0 };
    expect(planRound({ candidates, updateMs, stepsPerUpdate: 8, ...limits }).updates).toBe(updates);
  });

  it('let workers compute until the host is done, and wait for the way back', () => {
    const candidates = [{ speed: { updateMs: 1000, transferMs: 200 }, passed: 3, pending: 0 }];
    const limits = { maxUpdates: Number.POSITIVE_INFINITY, replayLagMs: 0, probationReplays: 0 };
    expect(planRound({ candidates, updateMs: 1000, stepsPerUpdate: 8, ...limits })).toMatchObject({
      returnMs: 100,
      tasks: [{ share: expect.closeTo((0.95 * 1100 - 200) / 1000) }],
    });
  });

  it('send their tasks before the host trains', async () => {
    const { simulation, first } = await working(1);
    const order: string[] = [];
    Object.defineProperty(first, 'result', {
      get: () => {
        order.push('sent');
        return RESULTS.honest;
      },
    });
    const own = async () => {
      order.push('trained');
      return { age: 0, loss: 1 };
    };
    await simulation.time.until(simulation.host.update(own));
    expect(order).toEqual(['sent', 'trained']);
  });

  it('do not grow for the time in which rows are sent', () => {
    const speed = nextSpeed(undefined, { work: 10, elapsedMs: 5000, computeMs: 1000, rowsPart: 0.75 });
    expect(speed).toEqual({ updateMs: 400, transferMs: 1000 });
  });

  it('go on with the next learner', async () => {
    const { simulation } = await working(1);
    const before = simulation.merged.length;
    simulation.learner = {};
    await simulation.train(8);
    expect(simulation.merged.length).toBeGreaterThan(before + 2);
    expect(simulation.openReplayers).toBe(1);
  });

  it.each([
    [false, 'idle'],
    [true, 'finished'],
  ])('pause, and with isDone %s workers hear %s', async (isDone, reason) => {
    const { simulation, first } = await working(1);
    simulation.isDone = isDone;
    await simulation.time.until(simulation.time.sleep(20_000));
    expect(first.lastWait).toBe(reason);
  });
});

describe('replays', () => {
  it('drop a lazy worker before any of its results is merged', async () => {
    const simulation = new Simulation();
    const [lazy] = await simulation.add(1, { result: RESULTS.lazy });
    await simulation.train(6);
    expect([lazy.refusal, simulation.merged]).toEqual(['dropped', []]);
    expect(() => simulation.host.join(lazy.peer, 'new', () => undefined)).toThrow('differed from its replay');
  });

  it('find a worker that turns lazy, and the momentum is cleared', async () => {
    const { simulation, first } = await working(1);
    first.result = RESULTS.lazy;
    await simulation.train(60);
    expect([first.refusal, simulation.clearedMomentum]).toEqual(['dropped', 1]);
  });

  it('that lag lead to fewer tasks, and not to fewer checks', async () => {
    const { simulation, workers } = await working(8);
    simulation.replaySlowness = 8;
    await simulation.train(120);
    const { tasks, replays } = simulation.host.book.total;
    expect(Math.min(...workers.map(({ outcomes }) => outcomes.length))).toBeGreaterThan(tasks / 8 - 3);
    expect(tasks).toBeLessThan(300);
    expect((replays - 3 * 8) / tasks).toBeCloseTo(0.1, 1);
  });

  it('that fail stop the tasks for a while, but not training', async () => {
    const simulation = new Simulation();
    const { verdictOf } = simulation;
    simulation.verdictOf = () => {
      throw new Error('the thread has crashed');
    };
    const [worker] = await simulation.add(1);
    expect([await simulation.train(20), simulation.host.problem, simulation.merged]).toEqual([
      1,
      'the thread has crashed',
      [],
    ]);
    simulation.verdictOf = verdictOf;
    await simulation.train(5);
    expect(simulation.stateOf(worker)).toBe('away');
    const [next] = await simulation.add(1);
    await simulation.train(20);
    expect([simulation.stateOf(next), simulation.host.problem]).toEqual(['working', undefined]);
  });

  it('free their memory a minute after the last worker has left', async () => {
    const { simulation, first } = await working(1);
    first.session.leave();
    await simulation.train(65);
    expect(simulation.openReplayers).toBe(0);
  });
});

describe('a host', () => {
  it('lets its workers dial again while it has no learner', async () => {
    const { simulation, first } = await working(1);
    simulation.learner = undefined;
    await simulation.train(22);
    expect(simulation.stateOf(first)).toBe('away');
  });

  it('sends its workers away when the charter names another host', async () => {
    const { simulation, first } = await working(1);
    simulation.workersHost = 'other';
    await simulation.train(3);
    expect([first.refusal, simulation.stateOf(first)]).toEqual(['not-host', 'away']);
    expect(() => simulation.host.join(first.peer, 'copy', () => undefined)).toThrow('not the host');
  });

  it('keeps a problem after its workers have left, until the next learner', async () => {
    const simulation = new Simulation();
    simulation.prepareError = new Error('broken');
    const [worker] = await simulation.add(1);
    await simulation.train(120);
    expect([simulation.host.problem, worker.lastWait]).toEqual(['broken', 'unable']);
    simulation.learner = {};
    simulation.follow();
    expect(simulation.host.problem).toBeUndefined();
  });

  it.each([
    ['of another size', { result: Uint8Array.of(1) }],
    ['that is not finite', { result: RESULTS.notFinite }],
    ['that is signed for another host', { signsFor: 'other' }],
  ])('drops a worker for a result %s', async (_, change) => {
    const { simulation, first } = await working(1);
    Object.assign(first, change);
    await simulation.train(2);
    expect([first.refusal, simulation.host.book.of(first.peer).dropped]).toEqual(['dropped', 'malformed']);
  });

  it('keeps every result that is not finite as evidence', async () => {
    const { simulation, workers } = await working(2);
    for (const worker of workers) worker.result = RESULTS.notFinite;
    await simulation.train(10);
    expect(simulation.kept.filter((verdict) => verdict === 'forged')).toHaveLength(workers.length);
    expect(simulation.merged).not.toContain(RESULTS.notFinite);
  });

  it('hands on the results that it has not replayed when it drops their worker, or stops', async () => {
    const simulation = new Simulation();
    simulation.replaySlowness = 200;
    const [first] = await simulation.add(1, { result: RESULTS.lazy });
    await simulation.train(8);
    simulation.host.drop(first.peer, 'malformed');
    await simulation.host.close();
    expect(first.outcomes.length).toBeGreaterThan(1);
    expect(simulation.kept).toEqual(first.outcomes.map(() => undefined));
  });

  it.each([
    ['not-invited', { peerId: 'other' }],
    ['expired', { notAfter: 11 }],
    ['dropped', { dropped: true as const }],
  ])('ends a session when the charter says %s', async (code, change) => {
    const { simulation, first } = await working(1);
    simulation.invited = [{ ...simulation.invited[0]!, ...change }];
    await simulation.train(3);
    expect(first.refusal).toBe(code);
  });

  it('refuses a copy of an invitation, but lets a worker replace its own connection', async () => {
    const { simulation, first } = await working(1);
    expect(() => simulation.host.join(first.peer, 'copy', () => undefined)).toThrow('Each computer needs its own');
    simulation.host.join(first.peer, 'session', () => undefined);
    first.session.leave();
    expect(simulation.stateOf(first)).toBe('loading');
  });
});
