/** Runs any loop as a validator builds it, on a virtual clock. Each update of a site raises a quarter of the weights, which no other site moves. */
import { pino } from 'pino';
import { VirtualClock } from '../../../../../bench/learning/clock.ts';
import { mean } from '../../../../../bench/learning/mean.ts';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../../src/api/index.ts';
import { oneAtATime, seeded } from '../../../../../src/lib/base/index.ts';
import { Participant } from '../../../../../src/ml/learning/exchange/participant.ts';
import { createStrategy, packingOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import type { Learner } from '../../../../../src/ml/learning/index.ts';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';
import type { TrainingModel } from '../../../../../src/network/membership/index.ts';
import { createValidatorMetrics } from '../../../../../src/validator/context/metrics.ts';
import { buildLoop, type NeighbourOptions } from '../../../../../src/validator/learn/loops/build-loop.ts';
import type { TrainingLoop } from '../../../../../src/validator/learn/loops/training-loop.ts';

const IDS = ['0', '1', '2', '3'];
const UPDATE_MS = 100;
/** The first weights differ, so that eight bits cannot hold them exactly. */
const START = Float32Array.from({ length: 300 }, (_, at) => Math.sin(at + 1));
const TENSOR = { name: 'w', shape: [START.length] };

export interface SitesOptions {
  /** How far an update moves these weights. */
  readonly step?: number;
  /** The rows of each site. */
  readonly rows?: readonly number[];
  /** What the last site says about its rows instead. */
  readonly claimedRows?: number;
  /** What the others think of the last site. */
  readonly trust?: number;
  readonly isConvicted?: boolean;
  /** When a gate closes, and when the loops are stopped. */
  readonly pauseAtMs?: number;
  readonly stopAtMs?: number;
}

export interface Outcome {
  /** For each site, how many of its steps are in the weights of the first one. */
  readonly steps: readonly number[];
  /** The mean number of updates of a site. */
  readonly updates: number;
  readonly lastUpdateAtMs: number;
}

/** @param written the spec of a Model, which chooses the loop */
export async function runSites(written: object, options: SitesOptions = {}): Promise<Outcome> {
  const {
    step = 0.1,
    rows = [100, 100, 100, 100],
    trust = 1,
    stopAtMs = 7000,
    pauseAtMs = stopAtMs + 10_000,
  } = options;
  const spec = TrainingSpec.parse(completeSpec(WrittenSpec.parse(written)));
  const model = { uid: 'model', name: 'model', generation: 1, probeSeed: 1, spec };
  const [clock, stop, metrics] = [new VirtualClock(), new AbortController(), createValidatorMetrics()];
  const after = (ms: number) => new Promise<void>((resolve) => clock.at(clock.now + ms, resolve));
  const ages = IDS.map(() => 0);
  const updatedAt: number[] = [];
  const engines = IDS.map((_, site) =>
    engineOf(model, (weights) => {
      updatedAt.push(clock.now);
      return weights.map((weight, at) => (at % IDS.length === site ? weight + step : weight));
    }),
  );
  const loops: readonly TrainingLoop[] = IDS.map((self, site) => {
    const claim = (real: number | undefined) => (self === '3' ? (options.claimedRows ?? real) : real);
    const neighbours: NeighbourOptions = {
      ...{
        self,
        metrics,
        random: seeded(site + 1),
        sleep: clock.sleep,
        monotonic: () => clock.now,
        now: () => clock.now,
      },
      members: () => IDS,
      neighbours: () => IDS.filter((peer) => peer !== self),
      trust: (peer) => (peer === '3' ? trust : 1),
      isConvicted: (peer) => peer === '3' && options.isConvicted === true,
      gate: { state: () => (clock.now < pauseAtMs ? 'train' : 'paused'), isDone: () => false },
      ages: () => ages.toSpliced(site, 1),
      reports: () => [],
      judged: () => undefined,
      async send(peer, _model, message, _signal, claimed) {
        await after(1);
        loops[Number(peer)]!.receive!(self, message.slice(), claim(claimed));
      },
    };
    const updated = (age: number): void => {
      ages[site] = age;
    };
    return buildLoop(model, learnerOf(engines[site]!, rows[site]!, after), neighbours, {
      ...{ updated, merged: () => undefined },
      deliveries: { taken: () => undefined, failed: () => undefined },
      log: pino({ enabled: false }),
    });
  });
  clock.at(stopAtMs, () => stop.abort());
  await Promise.all([
    ...loops.map((loop) => after(0).then(() => loop.run(stop.signal))),
    clock.runUntil(stopAtMs + 2000),
  ]);
  const weights = engines[0]!.own.flat;
  const moved = [...START].map((start, at) => (weights[at]! - start) / step);
  return {
    steps: IDS.map((_, site) => mean(moved.filter((_, at) => at % IDS.length === site))),
    updates: updatedAt.length / IDS.length,
    lastUpdateAtMs: Math.max(...updatedAt),
  };
}

/** What runs in the thread of a learner. Its loss never changes, so nothing is refused. */
function engineOf(model: TrainingModel, trained: (weights: Float32Array) => Float32Array): Participant {
  const { learning } = model.spec;
  return new Participant({
    uid: model.uid,
    start: START.slice(),
    strategy: createStrategy(learning, START.length),
    packing: packingOf(learning.compression),
    guard: { judge: (_own, _received, _share, _isWhole, trust) => ({ distance: 0, gain: 0, strength: trust }) },
    isDrifting: () => false,
    trainee: {
      ...{ layout: layoutOf([TENSOR]), baselineLoss: 1, referenceLoss: () => 1 },
      train(weights) {
        weights.set(trained(weights));
        return { steps: 1, loss: 1 };
      },
    },
  });
}

/** Like a thread, it answers one call at a time. */
function learnerOf(engine: Participant, rows: number, after: (ms: number) => Promise<void>): Learner {
  const inTurn = oneAtATime();
  const calls = ['message', 'merge'].map((name) => [
    name,
    (...given: unknown[]) => inTurn(async () => Reflect.apply(Reflect.get(engine, name), engine, given)),
  ]);
  const update = () =>
    inTurn(async () => {
      const result = engine.update();
      await after(UPDATE_MS);
      return { ...result, rows };
    });
  return { ...Object.fromEntries(calls), update, maxMessageBytes: 10_000 };
}
