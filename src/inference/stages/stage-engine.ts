import type { Executor } from '../../graph/index.ts';
import { loadOptionsOf } from '../../learning/compute.ts';
import { StageError, type StageResult } from '../../pipeline/index.ts';
import { loadStage, openCheckpoint, type Stage, type StageSession } from '../../pretrained/index.ts';
import type { StageAnswer, StageCommand } from './protocol.ts';
import { Sessions } from './sessions.ts';

interface Loaded {
  readonly stage: Stage;
  readonly layers: number;
  readonly sessions: Sessions<StageSession>;
}

/** Runs the commands of the worker for stages, one at a time. */
export class StageEngine {
  readonly #executor: () => Promise<Executor>;
  readonly #now: () => number;
  readonly #stages = new Map<string, Loaded>();
  #sessionBytes = 0;

  /** @param now monotonic milliseconds */
  constructor(executor: () => Promise<Executor>, now: () => number) {
    this.#executor = executor;
    this.#now = now;
  }

  /** @throws StageError, PretrainedError, VolumeFullError */
  async handle(command: StageCommand): Promise<StageAnswer> {
    const start = this.#now();
    const result = command.kind === 'call' ? this.#call(command) : await this.#change(command);
    const sessions = ('stage' in command && this.#stages.get(command.stage)?.sessions.size) || 0;
    return { result, milliseconds: this.#now() - start, sessions };
  }

  async #change(command: Exclude<StageCommand, { kind: 'call' }>): Promise<StageResult> {
    if (command.kind === 'limit') {
      this.#sessionBytes = command.sessionBytes;
    } else {
      this.#stages.get(command.stage)?.stage.dispose();
      this.#stages.delete(command.stage);
    }
    if (command.kind === 'load') {
      const { base, quantize, ...use } = command.use;
      const options = { ...use, ...loadOptionsOf(await this.#executor(), base, quantize) };
      const stage = await loadStage(await openCheckpoint(base.folder), options);
      const layers = use.layers.to - use.layers.from;
      this.#stages.set(command.stage, { stage, layers, sessions: new Sessions(this.#now) });
    }
    const all = [...this.#stages.values()].reduce((sum, { layers }) => sum + layers, 0);
    for (const { layers, sessions } of this.#stages.values()) {
      sessions.maxBytes = (this.#sessionBytes * layers) / all;
      sessions.expire();
    }
    return [];
  }

  #call(command: Extract<StageCommand, { kind: 'call' }>): StageResult {
    const { call } = command;
    const loaded = this.#stages.get(command.stage);
    if (loaded === undefined) throw new StageError('not-here', 'The stage is not loaded.');
    const { stage, sessions } = loaded;
    if (call.kind === 'end') {
      sessions.delete(command);
      return [];
    }
    const isLater = call.kind === 'continue' || call.kind === 'backward';
    const session = isLater ? sessions.use(command) : stage.open(call);
    if (!isLater && session.bytes > 0) sessions.add(command, session);
    let isOpen = false;
    try {
      const result = session.run(call);
      isOpen = call.kind !== 'backward';
      return result;
    } finally {
      if (!isOpen) sessions.delete(command);
    }
  }
}
