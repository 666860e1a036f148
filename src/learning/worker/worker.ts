import { parentPort, workerData } from 'node:worker_threads';
import type { DataProgress, OnDataProgress } from '../../data/index.ts';
import { loadBackend } from '../runtime/tensorflow/backend.ts';
import type { Evaluation, LearnerLog, TimedEvaluation } from '../types.ts';
import { cpuSeconds } from './cpu-time.ts';
import { Engine } from './engine.ts';
import { garbageCollector } from './free-memory.ts';
import { memoryOf, type Operations, type Report, type Request, toWire, type WorkerOptions } from './protocol.ts';
import { remoteKeeper } from './remote-keeper.ts';
import { stateBudget } from './state-budget.ts';
import { trainingBackend } from './training-backend.ts';

const PROGRESS_MS = 1000;

/** The training worker: runs an Engine and answers messages. learner.ts starts it; nothing imports it. */
const port = parentPort;
if (port === null) throw new Error('worker.ts runs as a worker thread only: use createLearner.');

const report = (...what: readonly Report[]): void => port.postMessage(what);
const log: LearnerLog = (...entry) => report({ kind: 'log', entry });

function perform(engine: Operations, request: Request): unknown {
  if (request.operation === 'evaluate') return timed(() => engine.evaluate(...request.arguments));
  return Reflect.apply(engine[request.operation], engine, request.arguments);
}

function answer(engine: Engine, request: Request): Report {
  const { id } = request;
  const before = cpuSeconds();
  try {
    const result = perform(engine, request);
    return { kind: 'done', id, cpuSeconds: cpuSeconds() - before, result };
  } catch (error) {
    return { kind: 'failed', id, cpuSeconds: cpuSeconds() - before, error: toWire(error) };
  }
}

function timed(evaluate: () => Evaluation): TimedEvaluation {
  const started = performance.now();
  return { ...evaluate(), milliseconds: performance.now() - started };
}

/** Reports progress once a second at most: bytes and rows of a file come one by one and are reported together. */
function progressReporter(): OnDataProgress {
  let reportedAt = Number.NEGATIVE_INFINITY;
  let known: DataProgress | undefined;
  return (progress) => {
    const isSameWork = known?.file === progress.file && known.step === progress.step;
    known = isSameWork ? { ...known, ...progress } : progress;
    const now = performance.now();
    if (now - reportedAt < PROGRESS_MS) return;
    reportedAt = now;
    report({ kind: 'progress', progress: known });
  };
}

try {
  const init = workerData as WorkerOptions;
  const engine = await Engine.create(
    () => trainingBackend(init.model.spec, init.backend, (name) => loadBackend(name, log)),
    {
      ...init,
      wantedBackend: init.backend,
      embeddings: init.keeperPort && remoteKeeper(init.keeperPort),
      stateBudget: stateBudget(init.sharers),
      log,
      onProgress: progressReporter(),
    },
  );
  init.keeperPort?.close();
  log('debug', 'runtime selected', { model: init.model.name, runtime: engine.runtime });
  const { notes = [], ownNotes = [] } = engine.inputWithNotes;
  for (const note of [...notes, ...ownNotes.map((own) => `Own data: ${own}`)]) {
    log('info', note, { model: init.model.name });
  }
  // Only the start needs the data files and the checkpoint, and they would stay in memory as long as the worker runs.
  for (const field of Object.keys(init)) Reflect.deleteProperty(init, field);
  const collect = garbageCollector(engine.maxMessageBytes);
  collect?.();
  // Earlier messages have waited in the port.
  port.on('message', (requests: readonly Request[]) => {
    const answers = requests.map((request) => {
      const given = answer(engine, request);
      collect?.();
      return given;
    });
    port.postMessage(
      answers,
      answers.flatMap((given) => (given.kind === 'done' ? memoryOf(given.result) : [])),
    );
  });
  const { backend, maxMessageBytes, input, misfits, audit, split, maxStateBytes } = engine;
  report({ kind: 'ready', backend, maxMessageBytes, input, misfits, audit, split, maxStateBytes });
} catch (error) {
  report({ kind: 'unready', error: toWire(error) });
  port.close();
}
