import { randomUUID } from 'node:crypto';
import { aborted, type Clock, deadline, dropOldest, toError, untilAborted } from '../../lib/base/index.ts';
import type { SizedStream } from '../../lib/disk/index.ts';
import { CodeFailedError, CodeGoneError, type ReceivedWeights } from '../../ml/learning/index.ts';
import type { Result } from './messages.ts';
import { type Body, BrokenBodyError, type Place, receiveBody } from './weights-body.ts';

/** A request without a task is answered after this time. */
const POLL_MS = 30_000;
/** Code that has no task and does not ask for one for this time has gone. */
const GONE_MS = 15_000;
const MAX_DISMISSED = 64;
/** Code is stopped after this many learners in a row have ended with the same problem. Its GPU is free until its pod is replaced. */
const MAX_ATTEMPTS = 5;

export interface Task {
  readonly fields: {
    readonly do: 'start' | 'train' | 'evaluate' | 'score' | 'finish' | 'stop';
    readonly [field: string]: unknown;
  };
  readonly body?: SizedStream;
  /** Present if the result has weights. */
  readonly place?: Place;
}

export interface Answer {
  readonly result: Result;
  /** Absent if the task asks for no weights, or the code has sent none. The caller disposes of them. */
  readonly weights?: ReceivedWeights;
}

/** What a request brings. */
export interface Delivery {
  readonly result: Result;
  readonly body: Body;
}

/** The way of one learner to the code. It breaks for good when the code that has answered `start` fails or goes. */
export interface Link {
  /** One task at a time. The time runs from when the code takes it. @throws CodeFailedError, CodeGoneError */
  ask(task: Task, timeoutMs: number): Promise<Answer>;
  /** Its reason is what `ask` throws. */
  readonly broken: AbortSignal;
  close(): void;
}

interface OpenTask {
  readonly id: string;
  readonly task: Task;
  readonly timeoutMs: number;
  readonly resolve: (answer: Answer) => void;
  /** Present while the code has the task. */
  cancelTimeout?: (() => void) | undefined;
  /** The last request that has begun to deliver the weights of its result. */
  reading?: Body;
}

/** The code of one Model, which asks this validator for tasks. It outlives learners, and processes of the code. */
export class TrainingPod {
  readonly #clock: Clock;
  #session: string | undefined;
  /** Sessions that get only `stop`. */
  readonly #dismissed = new Set<string>();
  #link: AbortController | undefined;
  #hasJoined = false;
  /** The connection that shows the presence of the session has ended, and the session has not asked since. */
  #isMissing = false;
  #failed: { readonly problem: string; readonly attempts: number } | undefined;
  #open: OpenTask | undefined;
  /** Ends the request that waits for a task. */
  #endPoll: (() => void) | undefined;
  #cancelGone: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether running code has answered `start` for the present learner. */
  get hasJoined(): boolean {
    return this.#hasJoined && !this.#isMissing;
  }

  /** Takes the place of the earlier link. @param problem with which the earlier learner has ended */
  connect(problem?: string): Link {
    this.#break(new CodeGoneError('Another learner has taken the code.'));
    this.#countAttempt(problem);
    const link = new AbortController();
    this.#link = link;
    return {
      broken: link.signal,
      ask: async (task, timeoutMs) => {
        link.signal.throwIfAborted();
        const { promise, resolve } = Promise.withResolvers<Answer>();
        this.#open = { id: randomUUID(), task, timeoutMs, resolve };
        this.#endPoll?.();
        return untilAborted(promise, link.signal);
      },
      close: () => {
        if (this.#link === link) this.#break(new CodeGoneError('Training was stopped.'));
      },
    };
  }

  /** Takes a result, and waits for the next task; undefined if there is none in time. @param left aborted when the request ends */
  async next(session: string, delivery: Delivery, left: AbortSignal): Promise<Task | undefined> {
    if (this.#dismissed.has(session)) return stop();
    const { id, error } = delivery.result;
    if (error !== undefined && id === undefined) this.fail(`The code has failed: ${error}`);
    if (session !== this.#session) this.dismiss();
    this.#session = session;
    this.#isMissing = false;
    this.#endPoll?.();
    this.#cancelGone?.();
    const answer = await this.#read(delivery);
    // Code whose request has broken off sends its result again.
    if (answer === undefined)
      return session === this.#session && this.#open === undefined ? this.#withoutTask() : undefined;
    const isTaken = this.#take(answer);
    if (!isTaken) answer.weights?.[Symbol.dispose]();
    const isNew = isTaken || id === undefined;
    if (this.#open?.reading !== undefined && this.#open.task.body !== undefined)
      this.#break(new CodeGoneError('The code has sent only a part of its weights, and then asked for a task.'));
    // Code that has failed may want to end, and is not kept waiting.
    if (error !== undefined && isNew) return this.#withoutTask();
    if (this.#open === undefined) {
      const poll = deadline(this.#clock, [left], POLL_MS);
      const end = (): void => poll.abort(undefined);
      this.#endPoll = end;
      await aborted(poll.signal);
      poll.done();
      if (this.#dismissed.has(session)) return stop();
      // A later request of the same session has taken over.
      if (this.#endPoll !== end) return undefined;
    }
    this.#endPoll = undefined;
    return this.#open === undefined || left.aborted ? this.#withoutTask() : this.#handOut(this.#open);
  }

  /** A process seems to have gone, so partners need not wait for it. Its task stays open: a proxy may only have cut the idle connection. */
  miss(session: string): void {
    if (session === this.#session) this.#isMissing = true;
  }

  isDismissed(session: string): boolean {
    return this.#dismissed.has(session);
  }

  /** Ends the present learner with this message. */
  fail(message: string): void {
    this.#break(new CodeFailedError(message));
  }

  /** Tells the present process of the code to stop. */
  dismiss(): void {
    if (this.#session !== undefined) dropOldest(this.#dismissed.add(this.#session), MAX_DISMISSED);
    this.#lose();
    this.#endPoll?.();
  }

  /** Ends all waits and timers, but does not stop the code. */
  close(): void {
    this.#break(new CodeGoneError('The validator stops.'));
    this.#lose();
    this.#endPoll?.();
    this.#endPoll = undefined;
  }

  /** Reads the weights of the open task, and skips any other body. @returns undefined if that has failed, or is no longer wanted */
  async #read({ result, body }: Delivery): Promise<Answer | undefined> {
    const open = this.#open;
    const isWanted = open?.cancelTimeout !== undefined && open.id === result.id && result.error === undefined;
    const place = isWanted && body.bytes > 0 ? open.task.place : undefined;
    if (open === undefined || place === undefined) {
      body.skip();
      return { result };
    }
    open.reading = body;
    const isCurrent = (): boolean => this.#open === open && open.reading === body && open.cancelTimeout !== undefined;
    try {
      const weights = await receiveBody(body, place, isCurrent);
      if (isCurrent()) return { result, weights };
      weights[Symbol.dispose]();
      return undefined;
    } catch (error) {
      if (!(error instanceof BrokenBodyError) && isCurrent()) this.#break(toError(error));
      return undefined;
    } finally {
      body.skip();
    }
  }

  #countAttempt(problem: string | undefined): void {
    const attempts = 1 + (this.#failed !== undefined && this.#failed.problem === problem ? this.#failed.attempts : 0);
    this.#failed = problem === undefined ? undefined : { problem, attempts };
    if (attempts >= MAX_ATTEMPTS) this.dismiss();
  }

  /** @returns whether it is the result of the open task */
  #take(answer: Answer): boolean {
    const open = this.#open;
    if (open?.cancelTimeout === undefined || open.id !== answer.result.id) return false;
    open.cancelTimeout();
    this.#open = undefined;
    if (open.task.fields.do === 'start' && answer.weights !== undefined) this.#hasJoined = true;
    open.resolve(answer);
    return true;
  }

  /** Code that asks again without the result has not got the task, and gets it again. */
  #handOut(open: OpenTask): Task {
    const { id, task, timeoutMs } = open;
    open.cancelTimeout ??= this.#clock.after(timeoutMs, () => {
      const message = `The code has not finished the task ${task.fields.do} within ${timeoutMs / 1000} s. See its log, or raise code.timeoutSeconds.`;
      if (!this.#isMissing) this.fail(message);
      this.dismiss();
    });
    return { ...task, fields: { id, timeoutSeconds: timeoutMs / 1000, ...task.fields } };
  }

  #withoutTask(): undefined {
    this.#cancelGone?.();
    if (this.#session !== undefined) this.#cancelGone = this.#clock.after(GONE_MS, () => this.#lose());
    return undefined;
  }

  #lose(): void {
    this.#session = undefined;
    this.#failed = undefined;
    this.#cancelGone?.();
    if (this.#hasJoined) this.#break(new CodeGoneError('The training pod has gone. Waiting for the next one.'));
    // An open `start` waits for the next process.
    this.#open?.cancelTimeout?.();
    if (this.#open !== undefined) this.#open.cancelTimeout = undefined;
  }

  #break(error: Error): void {
    this.#open?.cancelTimeout?.();
    this.#open = undefined;
    this.#hasJoined = false;
    this.#link?.abort(error);
    this.#link = undefined;
  }
}

const stop = (): Task => ({ fields: { id: randomUUID(), do: 'stop' } });
