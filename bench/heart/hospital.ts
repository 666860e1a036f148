import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Model } from '../../src/api/index.ts';
import type { Io } from '../../src/cli/io.ts';
import { endingOf, hasStopped } from '../../src/cli/train/ending.ts';
import { withConnection } from '../../src/client/cluster/connection.ts';
import { listedKinds } from '../../src/client/cluster/list.ts';

const MAIN = join(import.meta.dirname, '../../src/cli/main.ts');
const POLL_MS = 1000;

/** One owner, whose embedded cluster has a folder to itself. */
export class Hospital implements AsyncDisposable {
  readonly name: string;
  readonly #kubeconfig: string;
  readonly #io: Io;

  /** @param io its folder is where the commands of all hospitals run */
  constructor(name: string, io: Io) {
    this.name = name;
    this.#kubeconfig = join(io.folder, name, 'kubeconfig-murmuration');
    this.#io = io;
  }

  /** @returns the standard output */
  murmur(...words: readonly string[]): Promise<string> {
    return this.#run(words, this.#io.signal);
  }

  /** The Model at the moment when `murmur network train` would return. */
  trained(name: string): Promise<Model> {
    const { signal } = this.#io;
    return withConnection({ kubeconfig: this.#kubeconfig }, this.#io, async ({ client, namespace }) => {
      for (;;) {
        const model = await client.get(listedKinds.models, { namespace, name });
        if (hasStopped(model) && endingOf(model).is === 'served') return model;
        await sleep(POLL_MS, undefined, { signal });
      }
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#run(['down', '--yes']);
  }

  async #run(words: readonly string[], signal?: AbortSignal): Promise<string> {
    const cwd = this.#io.folder;
    const env = {
      PATH: process.env.PATH,
      HOME: join(cwd, this.name),
      MURMURATION_CACHE: join(cwd, this.name),
      KUBECONFIG: this.#kubeconfig,
      NODE_COMPILE_CACHE: join(cwd, 'compiled'),
    };
    return (await promisify(execFile)(process.execPath, [MAIN, ...words], { cwd, env, signal })).stdout;
  }
}
