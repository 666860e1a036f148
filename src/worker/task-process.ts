/** Computes tasks in a child process, which is given no key and no connection, and is killed when it passes a limit. */
import { fork } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { availableParallelism } from 'node:os';
import { extname } from 'node:path';
import { deadline, untilAborted } from '../lib/base/index.ts';
import { Thread, type WireError, type WorkerHandle } from '../lib/threads/index.ts';
import type { startTaskThread, WorkerTask } from '../ml/learning/index.ts';
import { shown } from '../network/joint/index.ts';
import { mebibytes, TaskError, TELL_OWNER, WorkerError } from './errors.ts';
import type { TaskProcess, TaskProcessOptions } from './types.ts';

/** For a task, and for loading a model. */
const MAX_CALL_MS = 3_600_000;
/** The plan of a model's memory leaves this to the parent, which holds the connection. */
const PARENT_BYTES = 192 * 2 ** 20;
/** The variables of Node, onnxruntime, TensorFlow and the drivers of GPUs. Others may hold the lender's secrets. */
const PASSED_ON =
  /^(PATH|HOME|TMPDIR|SYSTEMROOT|XDG_\w+|LD_LIBRARY_PATH|NODE_(OPTIONS|COMPILE_CACHE)|MALLOC_\w+|MURMURATION_WEBGPU|(VK|MESA)_(DRIVER|ICD|LOADER|SHADER|VK)_\w+|CUDA_VISIBLE_DEVICES|TF_(CPP|FORCE)_\w+)$/i;

type Request =
  | { readonly kind: 'start'; readonly options: Omit<Parameters<typeof startTaskThread>[0], 'log'> }
  | { readonly kind: 'compute'; readonly task: WorkerTask };

/** `maxBytes` is the memory that the parent leaves. */
export type ChildCommand = Request & { readonly maxBytes: number };

export type ChildNotice =
  | { readonly kind: 'cpu'; readonly ms: number }
  | { readonly kind: 'memory' }
  | { readonly kind: 'warning'; readonly message: string };

class DivergedError extends Error {}

/** Loads the model of a setup. @throws WorkerError, or the signal's reason */
export async function startTaskProcess(options: TaskProcessOptions): Promise<TaskProcess> {
  const { setup, base, limits, clock, signal, onEvent, onCpu } = options;
  const threads = Math.min(Math.ceil(limits.cpus), availableParallelism());
  const overLimit = new AbortController();
  const child = forkChild(options.env, threads);
  const thread = new Thread<ChildCommand, ChildNotice>(child, {
    clock,
    errors: {
      classes: { TrainingDivergedError: DivergedError },
      translate: (error) => errorForLender(error, limits.memory),
    },
    stoppedError: (what) =>
      new TaskError(`The process that computes tasks ${what}.`, 'Check that this computer has enough free memory.'),
    onNotice(notice) {
      if (notice.kind === 'cpu') return onCpu(notice.ms);
      if (notice.kind === 'warning') return onEvent({ kind: 'problem', message: shown(notice.message, 400) });
      overLimit.abort(new TaskError(tooLarge(limits.memory), 'Raise --memory.'));
      void child.terminate();
    },
  });
  const call = <Result>(request: Request, ms: number): Promise<Result> => {
    const tooSlow = (): Error =>
      new TaskError(`The work was not done within ${Math.ceil(ms / 1000)} s.`, 'Raise --cpus, or add --gpu.');
    const limit = deadline(clock, [signal, overLimit.signal], ms, tooSlow);
    const maxBytes = limits.memory - process.memoryUsage.rss();
    return untilAborted(thread.call<Result>({ ...request, maxBytes }), limit.signal).finally(limit.done);
  };
  try {
    const start = { setup, base, threads, memoryLimit: limits.memory - PARENT_BYTES };
    return {
      ...(await call<Pick<TaskProcess, 'backend' | 'maxStartBytes'>>({ kind: 'start', options: start }, MAX_CALL_MS)),
      compute: (task, timeoutMs) =>
        call<Uint8Array>({ kind: 'compute', task }, Math.min(timeoutMs, MAX_CALL_MS)).catch((error: unknown) => {
          if (error instanceof DivergedError) return undefined;
          throw error;
        }),
      close: () => thread.close(),
    };
  } catch (error) {
    await thread.close();
    throw error;
  }
}

const tooLarge = (memory: number): string => `The model needs more memory than the limit of ${mebibytes(memory)}.`;

/** The fixes in messages about memory and volumes are meant for validators. */
function errorForLender({ reason, message }: WireError, memory: number): Error {
  if (reason === 'InsufficientMemory' || message.endsWith('Raise --memory.')) {
    const needed = Number(/at least (\d{1,9})Mi/.exec(message)?.[1]) * 2 ** 20 + PARENT_BYTES;
    return new WorkerError(tooLarge(memory), needed ? `Set --memory ${mebibytes(needed)} or more.` : 'Raise --memory.');
  }
  if (reason === 'VolumeFull')
    return new WorkerError('The disk is full.', 'Free some space, or set MURMURATION_CACHE to another disk.');
  return new TaskError(shown(message, 400), TELL_OWNER);
}

/** A child process in the shape of a worker thread. */
function forkChild(env: TaskProcessOptions['env'], threads: number): WorkerHandle {
  const child = fork(new URL(`./child-worker${extname(import.meta.url)}`, import.meta.url), {
    env: {
      // Without it, glibc keeps the memory of freed tensors.
      MALLOC_MMAP_THRESHOLD_: '262144',
      ...Object.fromEntries(Object.entries(env).filter(([name]) => PASSED_ON.test(name))),
      TF_NUM_INTRAOP_THREADS: `${threads}`,
      TF_NUM_INTEROP_THREADS: '1',
    },
    execArgv: [],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  });
  const events = new EventEmitter();
  const closed = Promise.withResolvers<number>();
  let log = '';
  child.stderr?.on('data', (bytes: Buffer) => {
    log = (log + bytes).slice(-300);
  });
  child.on('message', (message) => events.emit('message', message));
  child.on('error', (error) => {
    log ||= error.message;
  });
  child.on('close', (code, signal) => {
    events.emit('error', shown(`${signal ?? `exit code ${code}`} ${log.replaceAll(/\s+/g, ' ')}`.trim(), 400));
    events.emit('exit', code);
    closed.resolve(code ?? 1);
  });
  return Object.assign(events, {
    postMessage: (message: object) => void child.send(message),
    terminate() {
      child.kill('SIGKILL');
      return closed.promise;
    },
  });
}
