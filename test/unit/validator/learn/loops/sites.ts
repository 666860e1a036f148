/** Runs any loop as a validator builds it, on a virtual clock. Each update of a site raises a quarter of the weights, which no other site moves. */
import { pino } from 'pino';
import { VirtualClock } from '../../../../../bench/learning/clock.ts';
import { mean } from '../../../../../bench/learning/mean.ts';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../../src/api/index.ts';
import { oneAtATime, seeded } from '../../../../../src/lib/base/index.ts';
import type { Disk } from '../../../../../src/lib/disk/index.ts';
import { Participant } from '../../../../../src/ml/learning/exchange/participant.ts';
import { createStrategy, packingOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import type { Learner } from '../../../../../src/ml/learning/index.ts';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';
import { createCodeEngine } from '../../../../../src/ml/learning/thread/code/code-engine.ts';
import type { CallCode } from '../../../../../src/ml/learning/thread/code/remote-code.ts';
import type { TrainingModel } from '../../../../../src/network/membership/index.ts';
import type { ModelReport } from '../../../../../src/network/overlay/index.ts';
import { createValidatorMetrics } from '../../../../../src/validator/context/metrics.ts';
import { buildLoop, type NeighbourOptions } from '../../../../../src/validator/learn/loops/build-loop.ts';
import { RoundFiles, readFrame } from '../../../../../src/validator/learn/loops/round-files.ts';
import type { TrainingLoop } from '../../../../../src/validator/learn/loops/training-loop.ts';

const IDS = ['0', '1', '2', '3'];
const UPDATE_MS = 100;
const ROUNDS = 60;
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
    engineOf(model, site, (weights) => {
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
      reportOf: (peer) => ({ generation: 1, age: ages[Number(peer)], rounds: ROUNDS }) as ModelReport,
      judged: () => undefined,
      // Such small frames stay in memory.
      roundFiles: () => new RoundFiles('', {} as Disk),
      async send(peer, _model, message, _signal, claimed, round) {
        await after(1);
        loops[Number(peer)]!.receive!(self, message.slice(), claim(claimed), round);
      },
      async sendRound(peer, { uid }, { message, rows: claimed }) {
        await after(1);
        const part = await readFrame(message.bytes);
        const head = { model: uid, round: message.age, id: String(message.age), rows: claim(claimed)! };
        return (await loops[Number(peer)]!.receivePart!(self, { ...head, bytes: part.length, offset: 0, part })).next;
      },
    };
    const updated = (age: number): void => {
      ages[site] = age;
    };
    return buildLoop(model, learnerOf(model, engines[site]!, rows[site]!, after), neighbours, {
      ...{ updated, merged: () => undefined, onSettled: ({ age }) => updated(age), firstAge: () => 0 },
      deliveries: { taken: () => undefined, failed: () => undefined },
      log: pino({ enabled: false }),
    });
  });
  clock.at(stopAtMs, () => stop.abort());
  await Promise.all([
    ...loops.map((loop) => after(0).then(() => loop.run(stop.signal))),
    clock.runUntil(stopAtMs + 2000),
  ]);
  const [first] = engines;
  const weights = first instanceof Participant ? first.own.flat : first!.snapshot().tensors[0]!.data;
  const moved = [...START].map((start, at) => (weights[at]! - start) / step);
  return {
    steps: IDS.map((_, site) => mean(moved.filter((_, at) => at % IDS.length === site))),
    updates: updatedAt.length / IDS.length,
    lastUpdateAtMs: Math.max(...updatedAt),
  };
}

type Engine = Participant | ReturnType<typeof createCodeEngine>;

/** What runs in the thread of a learner. Its loss never changes, so nothing is refused. */
function engineOf(model: TrainingModel, site: number, trained: (weights: Float32Array) => Float32Array): Engine {
  const { learning, code } = model.spec;
  if (code === undefined)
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
  let data: Float32Array = START.slice();
  const script = {
    start: () => ({ tensors: [{ ...TENSOR, data }], rounds: ROUNDS }),
    check: () => undefined,
    begin([given]: [{ readonly data: Float32Array }]) {
      data = trained(given.data);
    },
    trained: () => ({ tensors: [{ ...TENSOR, data }], loss: 1, isFinished: false }),
    evaluate: () => ({ loss: 1, metrics: {}, otherMetrics: {} }),
  };
  const call = (method: keyof typeof script, ...given: unknown[]) => Reflect.apply(script[method], script, given);
  return createCodeEngine(call as CallCode, { model, partition: { index: site, of: IDS.length } });
}

/** Like a thread, it answers one call at a time. */
function learnerOf(
  { spec }: TrainingModel,
  engine: Engine,
  rows: number,
  after: (ms: number) => Promise<void>,
): Learner {
  const inTurn = oneAtATime();
  const calls = ['message', 'merge', 'mergeAgain', 'beginRound'].map((name) => [
    name,
    (...given: unknown[]) => inTurn(async () => Reflect.apply(Reflect.get(engine, name), engine, given)),
  ]);
  const update = (leased?: number) =>
    inTurn(async () => {
      const result = engine.update(leased);
      if (leased !== 0) await after(UPDATE_MS);
      return { ...result, rows };
    });
  return { ...Object.fromEntries(calls), update, maxMessageBytes: 10_000, code: spec.code && { rounds: ROUNDS } };
}
