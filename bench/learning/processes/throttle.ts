export const PERIOD_MS = 1000;
/** How long a throttled process runs in each period. */
export const RUNNING_MS = 100;

/** Makes a process ten times slower by stopping and continuing it, until the result is disposed. */
export function throttle(target: { kill(signal: 'SIGSTOP' | 'SIGCONT'): unknown }): Disposable {
  let timer = setTimeout(pause, RUNNING_MS);
  function pause(): void {
    target.kill('SIGSTOP');
    timer = setTimeout(resume, PERIOD_MS - RUNNING_MS);
  }
  function resume(): void {
    target.kill('SIGCONT');
    timer = setTimeout(pause, RUNNING_MS);
  }
  return {
    [Symbol.dispose]: () => {
      clearTimeout(timer);
      target.kill('SIGCONT');
    },
  };
}
