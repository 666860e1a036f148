/** A validator has memory for decoding one large image, but its threads for training and for serving both decode images. */
import { setTimeout as delay } from 'node:timers/promises';
import threads from 'node:worker_threads';

const LOCK = 'murmuration/image-decoder';
const RETRY_MS = 10;

let lastTurn: Promise<unknown> = Promise.resolve();

/** Runs `decode` while no other thread of the process does. The turn also ends if its thread is terminated. Calls must not be nested. */
export function inDecoderTurn<T>(decode: () => Promise<T>): Promise<T> {
  // Node has locks from version 24.5 on. Before that, only the calls of one thread take turns.
  const turn = lastTurn.then(() => (threads.locks === undefined ? decode() : withLock(decode)));
  // The next turn must not keep the pixels of this one alive, nor fail with it.
  lastTurn = Promise.allSettled([turn]).then(() => undefined);
  return turn;
}

/** Asks again and again, because Node does not wake a waiting thread when the holder of a lock is terminated. */
async function withLock<T>(decode: () => Promise<T>): Promise<T> {
  for (;;) {
    let result: Promise<T> | undefined;
    await threads.locks.request(LOCK, { ifAvailable: true }, async (lock) => {
      if (lock === null) return;
      result = decode();
      await Promise.allSettled([result]);
    });
    if (result !== undefined) return result;
    await delay(RETRY_MS);
  }
}
