import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pythonPackageFolder } from '../../src/client/code/index.ts';

/** The functions of nodes.py. */
interface Calls {
  with_flower(nodes: number, config: Readonly<Record<string, string>>): number;
  accuracy(weights: Readonly<Record<string, readonly number[]>>, seed: number): number;
  start_pods(urls: readonly string[], tokenFile: string): null;
  stop_pods(): null;
}

export interface Nodes extends AsyncDisposable {
  call<Name extends keyof Calls>(name: Name, ...given: Parameters<Calls[Name]>): Promise<ReturnType<Calls[Name]>>;
}

/** Starts nodes.py. Make one call at a time. */
export function startNodes(python: string): Nodes {
  const threads = { OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1' };
  const env = { ...process.env, ...threads, PYTHONPATH: pythonPackageFolder(), PYTHONDONTWRITEBYTECODE: '1' };
  const child = spawn(python, [join(import.meta.dirname, 'nodes.py')], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    async call(name, ...given) {
      child.stdin.write(`${JSON.stringify([name, ...given])}\n`);
      const { value, done } = await answers.next();
      if (done) throw new Error(`nodes.py has ended in ${name}. Its error is above.`);
      return JSON.parse(value);
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await ended;
    },
  };
}
