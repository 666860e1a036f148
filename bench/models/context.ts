import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ENVIRONMENT } from '../learning/processes/flower.ts';
import { installPython } from '../learning/processes/install-python.ts';

const PEERS = {
  name: 'peft',
  version: '0.22.0',
  modules: 'peft, sklearn',
  more: ['torch==2.16.0', 'transformers==5.27.1', 'scikit-learn==1.9.1'],
} as const;

/** Repositories on the hub, and the models of the tests that replace them with --tiny. */
const MODELS = {
  minilm: ['sentence-transformers/all-MiniLM-L6-v2', 'bert'],
  smollm2: ['HuggingFaceTB/SmolLM2-135M-Instruct', 'llama'],
  distilgpt2: ['distilbert/distilgpt2', 'gpt2'],
  gpt2: ['openai-community/gpt2', 'gpt2'],
} as const;
export type ModelName = keyof typeof MODELS;

export interface ContextOptions {
  /** Folder for results. */
  readonly out: string;
  /** Folder that is deleted at the end. */
  readonly scratch: string;
  /** Folder of models. Those that it lacks are downloaded. */
  readonly models: string;
  readonly python: string | undefined;
  readonly isTiny: boolean;
  /** Names of the selected runs. Default: all. */
  readonly runs: readonly string[] | undefined;
  readonly log: (line: string) => void;
}

/** What all parts need: models, Python, folders, and the results so far. */
export class Context {
  readonly options: ContextOptions;
  readonly log: ContextOptions['log'];
  #python: string | undefined;

  constructor(options: ContextOptions) {
    this.options = options;
    this.log = options.log;
    this.#python = options.python;
    mkdirSync(options.out, { recursive: true });
  }

  get python(): string {
    this.#python ??= installPython(PEERS);
    return this.#python;
  }

  /** Runs a script of this folder with one thread, and parses the JSON in its last line. */
  script<Result>(name: string, given: unknown): Result {
    const output = execFileSync(this.python, [join(import.meta.dirname, name)], {
      input: JSON.stringify(given),
      encoding: 'utf8',
      env: { ...process.env, ...ENVIRONMENT, HF_HUB_DISABLE_TELEMETRY: '1', HF_HUB_ETAG_TIMEOUT: '600' },
      stdio: 'pipe',
      maxBuffer: 2 ** 26,
    });
    return JSON.parse(output.trim().split('\n').at(-1) ?? '') as Result;
  }

  /** The folder with the files of a model. */
  model(name: ModelName): string {
    const [repository, tiny] = MODELS[name];
    if (this.options.isTiny) return join(import.meta.dirname, '../../test/unit/ml/pretrained/models', tiny);
    const folder = join(this.options.models, basename(repository));
    if (!existsSync(join(folder, 'model.safetensors'))) this.script('download_model.py', { repository, folder });
    return folder;
  }

  /** A new, empty folder. */
  folder(): string {
    return mkdtempSync(join(this.options.scratch, 'run-'));
  }

  isWanted(run: string): boolean {
    return this.options.runs?.includes(run) ?? true;
  }

  /** Measures and saves a result. After a failure the other runs go on, and the exit code is 1. */
  async measure<Result>(key: string, measure: () => Result | Promise<Result>): Promise<void> {
    this.log(`${key} ...`);
    try {
      this.save(key, await measure());
    } catch (error) {
      process.exitCode = 1;
      this.log(`${key} failed: ${String(error)}`);
    }
  }

  save(key: string, result: unknown): void {
    writeFileSync(this.#file(key), `${JSON.stringify(result)}\n`);
    this.log(`${key}: ${JSON.stringify(result)}`);
  }

  /** A result of this or an earlier call of the benchmark. */
  saved<Result>(key: string): Result | undefined {
    return existsSync(this.#file(key)) ? (JSON.parse(readFileSync(this.#file(key), 'utf8')) as Result) : undefined;
  }

  #file(key: string): string {
    return join(this.options.out, `${key}.json`);
  }
}
