import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import type { Learner, Snapshot } from '../../../src/ml/learning/index.ts';

const FILE = 'recording.bin';

/** How a validator learned. Its weights are evaluated afterwards, so that this takes no time from training. */
export interface Recording {
  /** When each update ended, in milliseconds of CLOCK_MONOTONIC. */
  readonly times: readonly number[];
  /** The served weights after the chosen updates. */
  readonly snapshots: readonly Snapshot[];
}

/** Records the updates of a learner. */
export class Recorder {
  readonly #chosen: ReadonlySet<number>;
  readonly #now: () => number;
  readonly #times: number[] = [];
  readonly #snapshots: Promise<Snapshot>[] = [];

  /** @param chosen the updates after which the weights are kept, counted from 1 */
  constructor(chosen: readonly number[], now: () => number) {
    this.#chosen = new Set(chosen);
    this.#now = now;
  }

  watch(learner: Pick<Learner, 'update' | 'snapshot'>): void {
    const update = learner.update.bind(learner);
    learner.update = async () => {
      const result = await update();
      this.#times.push(this.#now());
      if (this.#chosen.has(this.#times.length)) this.#snapshots.push(learner.snapshot());
      return result;
    };
  }

  async save(folder: string): Promise<void> {
    const recording: Recording = { times: this.#times, snapshots: await Promise.all(this.#snapshots) };
    writeFileSync(join(folder, FILE), serialize(recording));
  }
}

/** Each tensor is copied out of the file's buffer, since a learner transfers the buffers that it is given. */
export function readRecording(folder: string): Recording {
  const { times, snapshots } = deserialize(readFileSync(join(folder, FILE))) as Recording;
  const copy = ({ age, tensors }: Snapshot): Snapshot => ({
    age,
    tensors: tensors.map((tensor) => ({ ...tensor, data: tensor.data.slice() })),
  });
  return { times, snapshots: snapshots.map(copy) };
}
