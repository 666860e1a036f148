import type { ClientIo } from '../io.ts';
import { count, measure } from '../numbers.ts';
import type { Receiver } from './predict.ts';

export const PROGRESS_INTERVAL_MS = 10_000;

/** A receiver that also says every ten seconds how many rows were answered. The length of a file is not known before its end. */
export function withProgress(receiver: Receiver, { now, note }: Pick<ClientIo, 'now' | 'note'>): Receiver {
  let [rows, startedAt, saidAt] = [0, 0, 0];
  return {
    get isCommitted() {
      return receiver.isCommitted === true;
    },
    start(description) {
      [rows, startedAt] = [0, now()];
      return receiver.start(description);
    },
    add(part, records) {
      // The first batch may have waited for the model to be loaded.
      if (rows === 0) saidAt = now();
      rows += records.length;
      if (now() - saidAt >= PROGRESS_INTERVAL_MS) {
        saidAt = now();
        note(`${count(rows)} rows are answered, ${measure((1000 * rows) / (saidAt - startedAt))} each second.`);
      }
      return receiver.add(part, records);
    },
  };
}
