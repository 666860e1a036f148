import type { Executor } from '../../graph/index.ts';
import { type Backend, chooseExecutor, exactExecutorOf, loadBackend } from '../../learning/compute.ts';
import type { BackendName, LearnerLog } from '../../learning/index.ts';

/** All that this thread has loaded is gone with the GPU. Its owner starts another, once the open calls have their error. */
function endThread(error: Error): void {
  setImmediate(() => {
    throw error;
  });
}

/** The ordinary and the exact executor of this thread. Each is loaded when it is first needed. Calls must take turns. */
export function inferenceExecutors(
  wanted: BackendName | undefined,
  log: LearnerLog,
  choose: typeof chooseExecutor = chooseExecutor,
): (isExact: boolean) => Promise<Executor> {
  let exact: Promise<Executor> | undefined;
  let ordinary: Promise<Executor> | undefined;
  const loadExact = (): Promise<Executor> => {
    exact ??= loadBackend('wasm', log).then(exactExecutorOf);
    return exact;
  };
  const loadOrdinary = async (): Promise<Backend> => {
    // While wasm starts, TensorFlow.js refuses to compute with any backend. If it fails, only exact requests get the error.
    await Promise.allSettled([loadExact()]);
    return loadBackend(wanted, log);
  };
  return (isExact) => {
    if (isExact) return loadExact();
    ordinary ??= choose(wanted, loadOrdinary, log, endThread).then(
      ({ executor }) => executor,
      (error: unknown) => {
        // The next call tries again, since missing packages may have been installed by then.
        ordinary = undefined;
        throw error;
      },
    );
    return ordinary;
  };
}
