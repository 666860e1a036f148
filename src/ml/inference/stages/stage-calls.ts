import { MAX_PIECE_TOKENS, type StageCall, StageError } from '../../pipeline/index.ts';
import type { Stage, StageSequence, StageSequences, StageSession, StepPiece } from '../../pretrained/index.ts';
import { stageBatch } from '../scheduler/stage-batch.ts';
import type { StageAnswer } from './protocol.ts';
import { type SessionKey, Sessions } from './sessions.ts';

type Answer = Omit<StageAnswer, 'sessions'>;
type SequenceCall = Extract<StageCall, { kind: 'start' | 'continue' }>;

interface Waiting extends PromiseWithResolvers<Answer> {
  readonly key: SessionKey;
  readonly sequence: StageSequence;
  readonly piece: StepPiece;
  readonly tokens: number;
}

export interface StageCallsOptions {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Runs a step after the calls that have arrived meanwhile. */
  readonly soon: (step: () => void) => void;
}

const wrongKind = (): StageError =>
  new StageError('malformed', 'The call is malformed: its stage or session takes calls of another kind.');

/** Answers the calls of one loaded stage. Those of sequences are computed in batches. */
export class StageCalls {
  readonly sessions: Sessions<StageSession | StageSequence>;
  readonly #stage: Stage;
  readonly #options: StageCallsOptions;
  readonly #waiting = new Map<StageSequence, Waiting>();
  #isScheduled = false;

  constructor(stage: Stage, options: StageCallsOptions) {
    this.#stage = stage;
    this.#options = options;
    this.sessions = new Sessions(options.now, (session) => {
      if ('run' in session) return;
      this.#cancel(session);
      session.free();
    });
  }

  /** A call that fails ends its session. @throws StageError, PretrainedError */
  answer(key: SessionKey, call: StageCall): Answer | Promise<Answer> {
    try {
      if (call.kind === 'start' || call.kind === 'continue') return this.#enqueue(key, call);
      return call.kind === 'end' ? this.#end(key, call.isKept === true) : this.#run(key, call);
    } catch (error) {
      this.sessions.delete(key);
      throw error;
    }
  }

  dispose(): void {
    this.sessions.clear();
    this.#stage.dispose();
  }

  #run(key: SessionKey, call: StageCall): Answer {
    const start = this.#options.now();
    const isLast = call.kind === 'backward';
    const session = isLast ? this.sessions.use(key) : this.#stage.open(call);
    if (!('run' in session)) throw wrongKind();
    if (!isLast && session.bytes > 0) this.sessions.add(key, session);
    const result = session.run(call);
    if (isLast) this.sessions.delete(key);
    else if (session.bytes > 0) this.sessions.awaitBackward(key);
    return { result, milliseconds: this.#options.now() - start };
  }

  #end(key: SessionKey, isKept: boolean): Answer {
    if (isKept) {
      const sequence = this.#sequence(key);
      this.#cancel(sequence);
      sequence.close();
      this.sessions.keep(key);
    } else this.sessions.delete(key);
    return { result: [], milliseconds: 0 };
  }

  #enqueue(key: SessionKey, call: SequenceCall): Promise<Answer> {
    const { sequences } = this.#stage;
    if (sequences === undefined) throw wrongKind();
    if (call.kind === 'start') this.sessions.add(key, sequences.start(call.adapter, call.maxTokens));
    else if (call.fork !== undefined) {
      const origin = this.#sequence({ driver: key.driver, session: call.fork.session });
      this.sessions.add(key, origin.fork(call.position, call.fork.maxTokens));
    }
    const sequence = this.#sequence(key);
    const piece = sequence.pieceOf(call.input, call.kind === 'start' ? 0 : call.position);
    const waiting = { ...Promise.withResolvers<Answer>(), key, sequence, piece, tokens: piece.tokens.length };
    this.#cancel(sequence);
    this.#waiting.set(sequence, waiting);
    this.#schedule(sequences);
    return waiting.promise;
  }

  #schedule(sequences: StageSequences): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    this.#options.soon(() => {
      this.#isScheduled = false;
      if (this.#waiting.size > 0) this.#step(sequences);
      this.#schedule(sequences);
    });
  }

  #step({ step, share }: StageSequences): void {
    const batch = stageBatch([...this.#waiting.values()], share * this.sessions.size, MAX_PIECE_TOKENS);
    for (const { sequence } of batch) this.#waiting.delete(sequence);
    const start = this.#options.now();
    try {
      const outputs = step(batch.map(({ piece }) => piece));
      const perToken = (this.#options.now() - start) / batch.reduce((sum, { tokens }) => sum + tokens, 0);
      // A view would take the outputs of the whole batch along to the other thread.
      for (const [index, { resolve, tokens }] of batch.entries())
        resolve({ result: [new Float32Array(outputs[index] ?? [])], milliseconds: perToken * tokens });
    } catch (error) {
      for (const { key, reject } of batch) {
        this.sessions.delete(key);
        reject(error);
      }
    }
  }

  #sequence(key: SessionKey): StageSequence {
    const session = this.sessions.use(key);
    if ('run' in session) throw wrongKind();
    return session;
  }

  #cancel(sequence: StageSequence): void {
    this.#waiting.get(sequence)?.reject(new StageError('no-session', 'The session has ended, or had a later call.'));
    this.#waiting.delete(sequence);
  }
}
