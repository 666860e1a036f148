/**
 * Returns a function that runs async tasks one after another. A task starts when all earlier ones have settled. An error reaches only the caller
 * of that task.
 */
export function oneAtATime(): <T>(act: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (act) => {
    const done = last.then(act);
    last = done.catch(() => undefined);
    return done;
  };
}
