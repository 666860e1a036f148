import { REASONS } from '../api/index.ts';
import { isVolumeFull, VolumeFullError } from '../lib/disk/index.ts';
import { type ProblemReport, reportLimits } from '../network/overlay/index.ts';

/** Maximum length of a message, in characters. */
const MAX_LENGTH = 500;
/** Writes of one place that wait for room. The oldest are given up. */
const MAX_OVERDUE = 16;

type Write = () => Promise<void>;

/** Problems of this validator that its status shows, each under the place where it occurred; a success there clears it. */
export class Problems {
  readonly #by = new Map<string, ProblemReport>();
  readonly #neededBytes = new Map<string, number>();
  readonly #overdue = new Map<string, readonly Write[]>();

  set(where: string, problem: ProblemReport): void {
    this.#by.set(where, { reason: problem.reason, message: problem.message.slice(0, MAX_LENGTH) });
  }

  clear(where: string): void {
    this.#by.delete(where);
    this.#neededBytes.delete(where);
  }

  list(): readonly ProblemReport[] {
    const distinct = new Map([...this.#by.values()].map((problem) => [problem.reason, problem]));
    return [...distinct.values()];
  }

  /**
   * Runs something that writes to the volume. Where the volume is full this sets a problem instead of throwing; the next write
   * that succeeds clears it. Other errors are thrown.
   * @returns whether it was written
   */
  async writing(where: string, write: () => Promise<void>): Promise<boolean> {
    try {
      await write();
      this.clear(where);
      return true;
    } catch (error) {
      if (!isVolumeFull(error)) throw error;
      this.set(where, { reason: REASONS.VolumeFull, message: error.message });
      if (error instanceof VolumeFullError) this.#neededBytes.set(where, error.neededBytes);
      return false;
    }
  }

  /** As {@link Problems.writing}, for what its caller writes only once. {@link Problems.writeOverdue} repeats it. */
  async keeping(where: string, write: Write): Promise<void> {
    if (await this.writing(where, write)) return;
    this.#overdue.set(where, [...(this.#overdue.get(where) ?? []), write].slice(-MAX_OVERDUE));
  }

  async writeOverdue(): Promise<void> {
    for (const where of [...this.#overdue.keys()]) {
      const writes = this.#overdue.get(where) ?? [];
      this.#overdue.delete(where);
      for (const write of writes) await this.keeping(where, write);
    }
  }

  /** The sizes of the writes that wait for room, where they are known. */
  refusedBytes(): readonly number[] {
    return [...this.#neededBytes.values()];
  }

  /** Clears the problem of a write that would fit now. */
  clearIfFits(where: string, freeBytes: number): void {
    if (freeBytes >= (this.#neededBytes.get(where) ?? 1)) this.clear(where);
  }
}

/** Cuts the message to the length that a report allows. */
export const fittingProblem = <P extends ProblemReport>(problem: P): P => ({
  ...problem,
  message: problem.message.slice(0, reportLimits.message),
});
