import type { Logger } from 'pino';
import type { DataProgress, OnDataProgress } from '../../../ml/data/index.ts';

const EVERY_MS = 10_000;

/**
 * Logs every ten seconds how far the data of a model are read, and passes all progress on.
 * @param monotonic milliseconds, never going back
 */
export function progressLogger(log: Logger, monotonic: () => number, onProgress: OnDataProgress): OnDataProgress {
  let loggedAt = monotonic();
  return (progress) => {
    onProgress(progress);
    if (monotonic() - loggedAt < EVERY_MS) return;
    loggedAt = monotonic();
    log.info(progress, 'reading the data');
  };
}

/** Such as `reading train.csv, 40 %`. In steps of ten percent, so that a status that shows it rarely changes. */
export function progressText({ step, file, bytes, of }: DataProgress): string {
  const share = bytes === undefined || of === undefined || of === 0 ? undefined : Math.floor((10 * bytes) / of) * 10;
  return `${step} ${file.slice(0, 100)}${share === undefined ? '' : `, ${share} %`}`;
}
