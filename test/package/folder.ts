import { type ExecFileException, execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { patient } from '../time-limits.ts';

/** Folder of the checkout. */
export const root = fileURLToPath(new URL('../../', import.meta.url));

/** Exit code and output of a program. */
export interface End {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** A temporary folder outside the checkout in which commands are run, with separate clusters and keys. */
export class Folder implements AsyncDisposable {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  static make = async (): Promise<Folder> => new Folder(await mkdtemp(join(tmpdir(), 'murmur-package-')));

  /** Runs a program and returns its exit code and output. */
  run(program: string, ...words: readonly string[]): Promise<End> {
    const { KUBECONFIG: _, CLUSTER: __, IMAGE: ___, ...env } = process.env;
    const options = {
      cwd: this.path,
      // Installing from git fetches all packages twice and compiles, beside the builds of images.
      timeout: patient(program === 'npm' ? 900_000 : 240_000),
      maxBuffer: 64 * 1024 * 1024,
      env: {
        ...env,
        // Use the npm of this Node.
        PATH: [dirname(process.execPath), env.PATH].join(delimiter),
        MURMURATION_CACHE: join(this.path, 'cache'),
        XDG_CONFIG_HOME: join(this.path, 'config'),
        // As in docs/operations/install.md.
        ONNXRUNTIME_NODE_INSTALL: 'skip',
        // Remove the variables that `npm run` sets for the checkout.
        ...Object.fromEntries(
          Object.keys(env).flatMap((name) => (/^npm_(?!config_cache)/.test(name) ? [[name, undefined]] : [])),
        ),
      },
    };
    return new Promise((resolve) => {
      execFile(program, words, options, (error: ExecFileException | null, out, err) => {
        resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : -1, out, err });
      });
    });
  }

  /** Runs a program and returns its output. @throws Error with its output if it fails */
  async printed(program: string, ...words: readonly string[]): Promise<string> {
    const { code, out, err } = await this.run(program, ...words);
    if (code === 0) return out;
    throw new Error(`${[program, ...words].join(' ')} ended with code ${code}: ${err.slice(-4000)}`);
  }

  /** Installs a package with npm. */
  async install(source: string): Promise<void> {
    await this.printed('npm', 'install', source, '--no-audit', '--no-fund', '--prefer-offline');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Processes that have just ended may still write their compile cache.
    await rm(this.path, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}
