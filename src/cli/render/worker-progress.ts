/** What `murmur worker run` prints while it works. Pure. */
import { bytes, count, duration, plural } from '../../client/numbers.ts';
import type { Contribution, WorkerEvent } from '../../worker/index.ts';

const second = 1000;
/** The least time between two lines about the same thing. */
const EVERY_MS = { download: 5 * second, task: 30 * second, other: 600 * second } as const;
const MAX_TOPICS = 64;

const WAITING = {
  full: 'All places for workers are taken. Waiting for one.',
  idle: 'The model is not being trained now. Waiting.',
  unfunded: 'The host cannot pay for a task now, as when the budget of this period is spent. Waiting.',
  paused: 'Other workers have forged results, so the fleet trains alone for a while. Waiting.',
  unable: 'The host cannot use workers now. Its owner sees why in the condition WorkersReady. Waiting.',
  finished: 'Training has finished. The worker ends unless it resumes within 30 s.',
} as const;

export function contributionText({ accepted, rows, computeMs, probation, late }: Contribution): string {
  const others = Object.entries({ 'on probation': probation, late })
    .filter(([, tasks]) => tasks > 0)
    .map(([what, tasks]) => `${count(tasks)} ${what}`);
  const unused = others.length === 0 ? '' : ` Other tasks: ${others.join(', ')}.`;
  return `Contributed ${plural(accepted, 'task')} with ${plural(rows, 'row')}, in ${duration(computeMs)} of computing.${unused}`;
}

/** Leaves out repetitions, so that the log of a month stays readable. */
export class WorkerProgress {
  readonly #wantsGpu: boolean;
  readonly #saidAt = new Map<string, number>();
  #waitsFor: string | undefined;
  #isRedialing = false;

  constructor(wantsGpu: boolean) {
    this.#wantsGpu = wantsGpu;
  }

  /** @param now monotonic ms */
  lineFor(event: WorkerEvent, total: Contribution, now: number): string | undefined {
    if (this.#isRedial(event)) return undefined;
    const waitsFor = event.kind === 'waiting' ? event.reason : undefined;
    if (event.kind === 'connected' || waitsFor !== this.#waitsFor || this.#saidAt.size > MAX_TOPICS)
      this.#saidAt.clear();
    this.#waitsFor = waitsFor;
    const line = this.#textOf(event, total);
    const kind = event.kind === 'task' || event.kind === 'download' ? event.kind : 'other';
    const topic = event.kind === 'task' ? event.outcome : kind === 'other' ? line : kind;
    if (now - (this.#saidAt.get(topic) ?? Number.NEGATIVE_INFINITY) < EVERY_MS[kind]) return undefined;
    this.#saidAt.set(topic, now);
    return line;
  }

  /** A host without work disconnects its workers now and then, so that they can find another. That is news only if the next dial fails. */
  #isRedial({ kind }: WorkerEvent): boolean {
    const wasRedialing = this.#isRedialing;
    const isUnneeded = this.#waitsFor === 'idle' || this.#waitsFor === 'unable';
    if (kind !== 'connected') this.#isRedialing = isUnneeded && kind === 'disconnected' && !wasRedialing;
    return this.#isRedialing;
  }

  #textOf(event: WorkerEvent, total: Contribution): string {
    switch (event.kind) {
      case 'connected':
        return `Connected to ${event.host} at ${event.address}.`;
      case 'download':
        return `Downloading the base: ${bytes(event.bytes)} of ${bytes(event.total)}.`;
      case 'loading':
        return 'Loading the model.';
      case 'loaded': {
        const note = this.#wantsGpu && !event.backend.includes('gpu') ? ' The GPU is not used for this model.' : '';
        return `Training ${plural(event.weights, 'weight')} on ${event.backend}.${note}`;
      }
      case 'waiting':
        return WAITING[event.reason];
      case 'problem':
      case 'disconnected':
        return event.message;
      case 'task':
        return event.outcome === 'probation'
          ? 'On probation: the host checks the first tasks before it uses any.'
          : contributionText(total);
    }
  }
}
