import type { Executor } from '../../graph/index.ts';
import { loadOptionsOf } from '../../learning/compute.ts';
import { StageError } from '../../pipeline/index.ts';
import { loadStage, openCheckpoint } from '../../pretrained/index.ts';
import type { StageAnswer, StageCommand } from './protocol.ts';
import { StageCalls, type StageCallsOptions } from './stage-calls.ts';

/** Runs the commands of the worker for stages. Those that are no calls must take turns. */
export class StageEngine {
  readonly #executor: () => Promise<Executor>;
  readonly #options: StageCallsOptions;
  readonly #stages = new Map<string, { readonly calls: StageCalls; readonly layers: number }>();
  #sessionBytes = 0;

  constructor(executor: () => Promise<Executor>, options: StageCallsOptions) {
    this.#executor = executor;
    this.#options = options;
  }

  /** @throws StageError, PretrainedError, VolumeFullError */
  async handle(command: StageCommand): Promise<StageAnswer> {
    if (command.kind !== 'call') {
      const start = this.#options.now();
      await this.#change(command);
      return { result: [], milliseconds: this.#options.now() - start, sessions: 0 };
    }
    const calls = this.#stages.get(command.stage)?.calls;
    if (calls === undefined) throw new StageError('not-here', 'The stage is not loaded.');
    return { ...(await calls.answer(command, command.call)), sessions: calls.sessions.size };
  }

  async #change(command: Exclude<StageCommand, { kind: 'call' }>): Promise<void> {
    if (command.kind === 'limit') {
      this.#sessionBytes = command.sessionBytes;
    } else {
      this.#stages.get(command.stage)?.calls.dispose();
      this.#stages.delete(command.stage);
    }
    if (command.kind === 'load') {
      const { base, quantize, ...use } = command.use;
      const options = { ...use, ...loadOptionsOf(await this.#executor(), base, quantize) };
      const stage = await loadStage(await openCheckpoint(base.folder), options);
      const layers = use.layers.to - use.layers.from;
      this.#stages.set(command.stage, { calls: new StageCalls(stage, this.#options), layers });
    }
    const all = [...this.#stages.values()].reduce((sum, { layers }) => sum + layers, 0);
    for (const { layers, calls } of this.#stages.values()) {
      calls.sessions.maxBytes = (this.#sessionBytes * layers) / all;
      calls.sessions.expire();
    }
  }
}
