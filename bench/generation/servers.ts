import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../test/free-port.ts';
import { complete, MOUNTED, modelOf, NAME, reportedByAll, startFleet } from '../models/stage.ts';
import { validatorOf } from '../pipeline/setting.ts';
import { CLIENTS } from './workloads.ts';

const TOKENS_PER_SLOT = 1280;

/** A server with OpenAI's API that has loaded its model. */
export interface Server extends AsyncDisposable {
  readonly name: string;
  readonly url: string;
  readonly process: { readonly pid?: number | undefined };
}

/** Pods run a bundle. With the sources, each thread would also hold the compiler that strips their types. */
function bundledValidator(): string {
  const inProject = (path: string): string => join(import.meta.dirname, '../..', path);
  const paths = ['tools/image/bundle.ts', '.work/bench-bundle', 'bench/learning/processes/validator.ts'];
  execFileSync(process.execPath, paths.map(inProject), { stdio: 'inherit' });
  return inProject('.work/bench-bundle/main.js');
}

/** A validator with 8-bit weights, and otherwise the defaults. @param folder an empty folder for its volume */
export async function startValidator(base: string, folder: string, signal: AbortSignal): Promise<Server> {
  const model = modelOf({ task: 'generation', architecture: { pretrained: { ...MOUNTED, quantize: 'int8' } } });
  await using starting = new AsyncDisposableStack();
  const fleet = starting.use(
    await startFleet(
      { folder: () => folder },
      { validators: 1, hasAllCores: true, script: () => [bundledValidator()], model, claims: { base }, signal },
    ),
  );
  await reportedByAll(fleet, signal, ({ serves }) => serves);
  await complete(validatorOf(fleet), signal);
  starting.move();
  return { ...validatorOf(fleet), name: 'validator', [Symbol.asyncDispose]: () => fleet.stop() };
}

/** Compiles llama.cpp if necessary, starts its server with a thread for each CPU, and prints the CPU features that it uses. */
export async function startLlamaCpp(gguf: string, settings: string, signal: AbortSignal): Promise<Server> {
  const script = join(import.meta.dirname, 'llama-cpp.sh');
  const program = execFileSync('bash', [script], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim();
  const port = await freePort();
  const flags = [
    `--offline --host 127.0.0.1 --port ${port} --alias ${NAME} --verbosity 4 --threads ${availableParallelism()}`,
    `--parallel ${CLIENTS} --ctx-size ${CLIENTS * TOKENS_PER_SLOT} ${settings}`,
  ].flatMap((line) => line.split(' '));
  const child = spawn(program, ['--model', gguf, ...flags], { stdio: ['ignore', 'ignore', 'pipe'] });
  process.once('exit', () => child.kill());
  const exited = once(child, 'exit');
  const log: Buffer[] = [];
  child.stderr.on('data', (piece: Buffer) => log.push(piece));
  const url = `http://127.0.0.1:${port}`;
  while (!(await fetch(`${url}/health`, { signal }).catch(() => undefined))?.ok) {
    if ((child.exitCode ?? child.signalCode) !== null) throw new Error(`llama.cpp did not start: ${log.join('')}`);
    await sleep(200, undefined, { signal });
  }
  console.error(`llama.cpp ${settings}: ${/system_info: (.*)/.exec(log.join(''))?.[1]}`);
  const stop = async (): Promise<void> => {
    child.kill();
    await exited;
  };
  return { name: settings, url, process: child, [Symbol.asyncDispose]: stop };
}
