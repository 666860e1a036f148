import { open } from 'node:fs/promises';
import { z } from 'zod';
import { oneAtATime } from '../../../lib/base/index.ts';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';

/** Kubernetes limits a termination message to 4096 bytes, so only the models with the most recent votes are listed. */
const MAX_MODELS = 50;
const MAX_BYTES = 4096;

const schema = z.strictObject({
  v: z.literal(1),
  /** The last height that was voted on, by uid of the model. */
  votes: z.record(z.string().max(64), z.int().nonnegative()),
});

/**
 * The signer's termination message, also after a crash: the last height of each model that it has voted on. Kubernetes puts the content of the
 * file into the status of the pod. The operator needs it to change a voting set whose members have stopped.
 *
 * It names only votes of this process. A signer that has lost its volume does not know the earlier ones, but they were for lower heights.
 */
export class LastVotes {
  readonly #file: string;
  readonly #votes = new Map<string, number>();
  readonly #inTurn = oneAtATime();

  /** @param file must exist, otherwise nothing is written */
  constructor(file: string) {
    this.#file = file;
  }

  /** To be called for each vote before its signature is returned. @throws the file system's error */
  async add(model: string, height: number): Promise<void> {
    await this.#inTurn(async () => {
      const last = Math.max(height, this.#votes.get(model) ?? 0);
      this.#votes.delete(model);
      this.#votes.set(model, last);
      const votes = Object.fromEntries([...this.#votes].slice(-MAX_MODELS));
      await overwrite(this.#file, JSON.stringify({ v: 1, votes } satisfies z.infer<typeof schema>));
    });
  }
}

/** Outside of a pod, the file does not exist, or is not writable. */
const IGNORED_ERRORS: readonly unknown[] = ['ENOENT', 'EACCES', 'EPERM', 'EROFS'];

async function overwrite(path: string, text: string): Promise<void> {
  const file = await open(path, 'r+').catch((error: unknown) => {
    if (IGNORED_ERRORS.includes(errorCode(error))) return undefined;
    throw error;
  });
  if (file === undefined) return;
  try {
    await file.truncate();
    await file.write(text, 0);
  } finally {
    await file.close();
  }
}

/** Parses a signer's termination message. @returns the last heights by uid of the model; undefined for any other text */
export function readLastVotes(text: string): ReadonlyMap<string, number> | undefined {
  if (text.length > MAX_BYTES) return undefined;
  // A signer of an earlier release leaves no valid text, nor does one that was killed during the write.
  const read = jsonIfValid(text, schema);
  return read && new Map(Object.entries(read.votes));
}
