/** The entry of the training thread: runs an Engine for each of its learners. sharing.ts starts it; nothing imports it. */

import { oneAtATime } from '../../../lib/base/index.ts';
import { notify, serve, toWire } from '../../../lib/threads/index.ts';
import type { DataProgress, OnDataProgress } from '../../data/index.ts';
import { type Backend, loadBackend } from '../runtime/tensorflow/backend.ts';
import type { LearnerLog } from '../types.ts';
import { cpuSeconds } from './cpu-time.ts';
import type { Engine } from './engine.ts';
import { collectGarbage, freeStart } from './free-memory.ts';
import {
  type Answer,
  type Command,
  memoryOf,
  type Notice,
  OPERATIONS,
  type Request,
  type Started,
  type WorkerOptions,
} from './protocol.ts';
import { remoteKeeper } from './remote-keeper.ts';
import { isSmall, SMALL } from './sharing.ts';
import { stateBudget } from './state-budget.ts';
import { trainingBackend } from './training-backend.ts';

const PROGRESS_MS = 1000;

const engines = new Map<number, Engine>();
let backend: Promise<Backend> | undefined;
// Nothing may run during a start, which switches the backend of TensorFlow.js for a while.
const inTurn = oneAtATime();
serve(
  (command: Command) => inTurn(() => handle(command)),
  (result) => (Array.isArray(result) ? result.flatMap((one) => memoryOf('result' in one && one.result)) : []),
);

async function handle(command: Command): Promise<Started | Answer[]> {
  if (command.kind === 'start') return start(command.learner, command.options);
  if (command.kind === 'run') return command.requests.map((one) => answer(engines.get(command.learner) as Engine, one));
  engines.get(command.learner)?.dispose();
  if (engines.delete(command.learner)) collectGarbage();
  return undefined;
}

async function start(learner: number, init: WorkerOptions): Promise<Started> {
  const { createEngine } = await import('./engine.ts');
  const { name: model, spec } = init.model;
  const log: LearnerLog = (...entry) => notify<Notice>({ learner, log: entry });
  let isLarge = false;
  let began: number | undefined;
  const checkSize = (fits: boolean): void => {
    isLarge ||= !fits;
    if (isLarge && engines.size > 0) throw new RangeError('The model is too large to share a thread.');
    if (isLarge) notify<Notice>({ learner, isLarge });
  };
  const load = () => (backend ??= trainingBackend(spec, init.backend, (name) => loadBackend(name, log)));
  const engine = await createEngine(load, {
    ...init,
    wantedBackend: init.backend,
    embeddings: init.keeperPort && remoteKeeper(init.keeperPort),
    stateBudget: stateBudget(init.sharers),
    log,
    onSize: (size) => checkSize(isSmall(size)),
    onProgress: throttled((progress) => {
      if (engines.has(learner)) return;
      notify<Notice>({ learner, progress });
      began ??= cpuSeconds();
      checkSize(cpuSeconds() - began <= SMALL.cpuSeconds);
    }),
  }).catch((error: unknown) => {
    exitIfTrapped(error);
    // Readers wrap the error of `checkSize` in their own.
    if (!isLarge || engines.size === 0) throw error;
  });
  if (engine === undefined) return undefined;
  engines.set(learner, engine);
  init.keeperPort?.close();
  log('debug', 'runtime selected', { model, runtime: engine.runtime });
  const { notes = [], ownNotes = [] } = engine.inputWithNotes;
  for (const note of [...notes, ...ownNotes.map((own) => `Own data: ${own}`)]) log('info', note, { model });
  // Only the start needs the data files and the checkpoint, and they would stay in memory as long as the engine.
  freeStart(init.start);
  for (const field of Object.keys(init)) Reflect.deleteProperty(init, field);
  const { maxMessageBytes, input, misfits, audit, split, maxStateBytes } = engine;
  collectGarbage(maxMessageBytes);
  return { backend: engine.backend, maxMessageBytes, input, misfits, audit, split, maxStateBytes };
}

function answer(engine: Engine, request: Request): Answer {
  const before = cpuSeconds();
  try {
    return { result: perform(engine, request), cpuSeconds: cpuSeconds() - before };
  } catch (error) {
    exitIfTrapped(error, engines.size - 1);
    return { error: toWire(error), cpuSeconds: cpuSeconds() - before };
  } finally {
    collectGarbage(engine.maxMessageBytes);
  }
}

/** A trap of WebAssembly may have damaged the tensors of other models. In a worker, `exit` ends only the thread. */
function exitIfTrapped(error: unknown, others = engines.size): void {
  for (let one = error; one instanceof Error && others > 0; one = one.cause)
    if (one.name === 'RuntimeError') process.exit(1);
}

function perform(engine: Engine, request: Request): unknown {
  const started = performance.now();
  const result = Reflect.apply(engine[request.operation], engine, request.arguments);
  return OPERATIONS[request.operation].isTimed ? { ...result, milliseconds: performance.now() - started } : result;
}

/** Reports progress once a second at most: bytes and rows of a file come one by one and are reported together. */
function throttled(report: OnDataProgress): OnDataProgress {
  let reportedAt = Number.NEGATIVE_INFINITY;
  let known: DataProgress | undefined;
  return (progress) => {
    const isSameWork = known?.file === progress.file && known.step === progress.step;
    known = isSameWork ? { ...known, ...progress } : progress;
    const now = performance.now();
    if (now - reportedAt < PROGRESS_MS) return;
    reportedAt = now;
    report(known);
  };
}
