import { REASONS } from '../api/index.ts';
import { isVolumeFull } from '../disk/index.ts';
import type { ProblemReport } from '../overlay/index.ts';

/** Maximum length of a message, in characters. */
const MAX_LENGTH = 500;

/** Problems of this validator that its status shows, each under the place where it occurred; a success there clears it. */
export class Problems {
  readonly #by = new Map<string, ProblemReport>();

  set(where: string, problem: ProblemReport): void {
    this.#by.set(where, { reason: problem.reason, message: problem.message.slice(0, MAX_LENGTH) });
  }

  clear(where: string): void {
    this.#by.delete(where);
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
      return false;
    }
  }
}
