import { once } from 'node:events';
import type { LayerRange } from '../../api/index.ts';
import { systemClock as clock } from '../../lib/base/index.ts';
import { Driver, type Holder, Holders, layersText, type Pipeline, sameLayers } from '../../ml/pipeline/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Bases } from '../pretrained/bases.ts';
import { steadyBases } from '../pretrained/steady-bases.ts';
import type { Service } from '../service.ts';
import { isLeftToOthers, type OldDriversOptions } from './old-drivers.ts';
import { pipelineMetrics } from './pipeline-metrics.ts';
import { StageHost } from './stage-host.ts';
import { planStages, stagesOf } from './stage-plan.ts';
import { answerStageCalls, callStage } from './stage-protocol.ts';

/**
 * In float32, executors and processors differ by about a thousandth of this. Quantized results also depend on the size of a batch, and on
 * the kernel: honest logits of SmolLM2 differ by up to 0.16 from those of the product in blocks, which release 0.3.0 and GPUs use.
 */
const TOLERANCE = { float32: 0.005, int8: 0.25, int4: 0.25 } as const;
/** How long another holder has to show that it runs. */
const PROBE_MS = 5_000;

/** The stages that a validator runs, and its drivers. */
export interface Pipelines extends Service {
  /** The driver of a Model with `spec.pipeline`, by its uid. */
  readonly of: (uid: string) => Pipeline;
}

export interface PipelinesComponents
  extends Pick<
    ValidatorContext,
    'world' | 'log' | 'backend' | 'state' | 'overlay' | 'charter' | 'neighbours' | 'metrics' | 'events'
  > {
  readonly bases: Pick<Bases, 'state' | 'holds'>;
  readonly tasks: Tasks;
}

export function buildPipelines(components: PipelinesComponents): Pipelines {
  const { backend, overlay, charter, neighbours, state, world, log, bases, tasks, events } = components;
  const metrics = pipelineMetrics([components.metrics.registry]);
  const { reputation } = state;
  const self = overlay.peerId;
  const closed = new AbortController();
  const modelOf = (uid: string) => charter()?.models.find((one) => one.uid === uid);
  const labelsOf = (uid: string, { from, to }: LayerRange) => ({
    model: modelOf(uid)?.name ?? uid,
    layers: `${from}-${to - 1}`,
  });
  const host = new StageHost({
    startThread: () => world.startStageThread({ backend, clock, log }),
    clock,
    log,
    onChange: () => events.emit('news'),
    onComputed: (uid, layers, call, ms) =>
      metrics.stageComputeSeconds.observe({ ...labelsOf(uid, layers), call }, ms / 1000),
  });

  /** Only a validator that the charter names gets activations. The stages of split learning have no placement, and so stay here. */
  const holdersOf = (uid: string, layers: LayerRange): readonly Holder[] => {
    const placed = charter()?.placements.find(
      (one) => one.model === uid && one.layers && sameLayers(one.layers, layers),
    );
    return (placed?.holders ?? [self]).flatMap((peer) => {
      const stages =
        peer === self ? host.ready(uid) : neighbours.report(peer)?.models.find((one) => one.uid === uid)?.stages;
      const stage = stages?.find((one) => sameLayers(one, layers));
      if (stage === undefined || reputation.isConvicted(peer)) return [];
      return [{ peer, sessions: stage.sessions, reputation: peer === self ? 1 : reputation.of(peer).score }];
    });
  };

  const oldDrivers: OldDriversOptions = {
    self,
    specOf: (uid) => modelOf(uid)?.spec,
    isOld(peer) {
      const report = neighbours.report(peer);
      return report !== undefined && report.splits === undefined;
    },
    holdersOf: ({ model, layers }) => holdersOf(model, layers).map(({ peer }) => peer),
    send: (peer, request) => callStage(overlay, peer, request, AbortSignal.timeout(PROBE_MS)),
  };
  const answer: StageHost['call'] = async (driver, request) => {
    // Unlike a refusal, a failure costs no reputation.
    if (await isLeftToOthers(driver, request, oldDrivers))
      throw new Error('another holder answers this validator until it is upgraded from release 0.3.0');
    return host.call(driver, request);
  };
  answerStageCalls(overlay, { call: answer });

  const baseState = steadyBases(bases, () => charter()?.models ?? []);
  const drivers = new Map<string, Driver>();
  const driverOf = (uid: string): Driver =>
    new Driver({
      model: uid,
      self,
      clock,
      random: world.random,
      until: closed.signal,
      tolerance: TOLERANCE[modelOf(uid)?.spec.architecture.pretrained?.quantize ?? 'float32'],
      stages: () => stagesOf(charter(), uid),
      holders: new Holders({ list: (layers) => holdersOf(uid, layers), clock, random: world.random }),
      send: (peer, request, signal) =>
        peer === self ? host.call(self, request) : callStage(overlay, peer, request, signal),
      onAnswer: (layers, call, ms) => metrics.stageCallSeconds.observe({ ...labelsOf(uid, layers), call }, ms / 1000),
      onFailover: (layers) => metrics.stageFailovers.inc(labelsOf(uid, layers)),
      onVerdict: (layers, { outcome, right, wrong }) => {
        const labels = labelsOf(uid, layers);
        metrics.stageChecks.inc({ ...labels, outcome });
        for (const peer of [...right, ...wrong]) if (peer !== self) reputation.spotCheck(peer, right.includes(peer));
        if (outcome !== 'equal')
          log.warn({ ...labels, wrong }, `two holders of ${layersText(layers)} gave different results`);
      },
    });

  const describe = ({ uid, spec }: CharterModel): Pick<ModelReport, 'stages' | 'problem'> => {
    const problem = host.problem(uid);
    return spec.pipeline === undefined ? {} : { stages: host.ready(uid), ...(problem && { problem }) };
  };
  const sync = (): Promise<void> => {
    for (const uid of drivers.keys()) if (modelOf(uid) === undefined) drivers.delete(uid);
    const baseOf = (model: CharterModel) => {
      const found = baseState(model);
      return found?.kind === 'ready' ? found.base : undefined;
    };
    const holds = (model: CharterModel, layers: LayerRange) => bases.holds(model, [layers]);
    return host.sync(planStages({ charter: charter(), self, baseOf, holds, memoryLimit: world.memoryLimit }));
  };
  /** It cannot wait for `stop`: other loops wait for learners, and these for stages, whose holders may have stopped already. */
  const stopTasks = async (until: AbortSignal): Promise<void> => {
    await once(until, 'abort');
    await Promise.all(tasks.list().map((task) => task.model.spec.pipeline && task.stop()));
  };
  const of = (uid: string): Pipeline => {
    const driver = drivers.get(uid) ?? driverOf(uid);
    drivers.set(uid, driver);
    return driver;
  };

  return {
    of,
    learnerHooks: {
      create(init, next, stopped) {
        if (tasks.get(init.model.uid)?.model.spec.pipeline === undefined) return next(init);
        const driver = of(init.model.uid);
        // A step waits as long as a stage has no holder, and so would a task that stops.
        const train: Pipeline['train'] = (pass, signal) => driver.train(pass, AbortSignal.any([signal, stopped]));
        return next({ ...init, pipeline: { train } });
      },
    },
    loops: [
      { what: 'load the stages that the charter places here', everyMs: 500, run: sync },
      { what: 'stop training through pipelines', run: stopTasks },
    ],
    modelReport: describe,
    modelStatus: describe,
    stop() {
      closed.abort();
      return host.close();
    },
  };
}
