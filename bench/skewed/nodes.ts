import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter } from 'node:path';
import { createInterface } from 'node:readline';
import { pythonPackageFolder } from '../../src/client/code/index.ts';

/** The functions of a Python script that ends with `serve` of calls.py. */
export type Calls<Own> = Own & {
  start_pods(urls: readonly string[], tokenFile: string): null;
  stop_pods(): null;
};

type Call<Handler> = Handler extends (...given: infer Given) => infer Result
  ? { readonly given: Given; readonly result: Result }
  : never;

export interface Nodes<Own> extends AsyncDisposable {
  call<Name extends keyof Calls<Own> & string>(
    name: Name,
    ...given: Call<Calls<Own>[Name]>['given']
  ): Promise<Call<Calls<Own>[Name]>['result']>;
}

/** Starts such a script. Make one call at a time. */
export function startNodes<Own>(python: string, script: string): Nodes<Own> {
  const PYTHONPATH = [pythonPackageFolder(), import.meta.dirname].join(delimiter);
  const threads = { OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  const env = { ...process.env, ...threads, PYTHONPATH, PYTHONDONTWRITEBYTECODE: '1' };
  const child = spawn(python, [script], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async call(name, ...given) {
      child.stdin.write(`${JSON.stringify([name, ...given])}\n`);
      const { value, done } = await answers.next();
      if (done) throw new Error(`${script} has ended in ${name}. Its error is above.`);
      return JSON.parse(value);
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await ended;
    },
  };
}
