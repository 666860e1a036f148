import type { Executor } from '../../graph/index.ts';
import { StageError, type StageResult } from '../../pipeline/index.ts';
import { loadStage, openCheckpoint, type Stage, type StageSession } from '../../pretrained/index.ts';
import { loadOptionsOf } from '../runtime/executor.ts';
import type { StageAnswer, StageCommand } from './protocol.ts';
import { Sessions } from './sessions.ts';

/** Runs the commands of the worker for stages, one at a time. */
export class StageEngine {
  readonly #executor: () => Promise<Executor>;
  readonly #now: () => number;
  readonly #stages = new Map<string, Stage>();
  readonly #sessions: Sessions<StageSession>;

  /** @param now monotonic milliseconds */
  constructor(executor: () => Promise<Executor>, now: () => number) {
    this.#executor = executor;
    this.#now = now;
    this.#sessions = new Sessions(now);
  }

  /** @throws StageError, PretrainedError, VolumeFullError */
  async handle(command: StageCommand): Promise<StageAnswer> {
    const start = this.#now();
    let result: StageResult = [];
    if (command.kind === 'call') result = this.#call(command);
    else if (command.kind === 'limit') {
      this.#sessions.maxBytes = command.sessionBytes;
      this.#sessions.expire();
    } else {
      this.#sessions.deleteAll(command.stage);
      this.#stages.get(command.stage)?.dispose();
      this.#stages.delete(command.stage);
      if (command.kind === 'load') {
        const { base, quantize, ...use } = command.use;
        const options = { ...use, ...loadOptionsOf(await this.#executor(), base, quantize) };
        this.#stages.set(command.stage, await loadStage(await openCheckpoint(base.folder), options));
      }
    }
    const sessions = 'stage' in command ? this.#sessions.countOf(command.stage) : 0;
    return { result, milliseconds: this.#now() - start, sessions };
  }

  #call(command: Extract<StageCommand, { kind: 'call' }>): StageResult {
    const { call } = command;
    const sessions = this.#sessions;
    const stage = this.#stages.get(command.stage);
    if (stage === undefined) throw new StageError('not-here', 'The stage is not loaded.');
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
