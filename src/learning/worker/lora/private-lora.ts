import type { Dataset, Rows } from '../../../data/index.ts';
import type { EngineOptions } from '../prepared.ts';
import type { RowClippingOptions } from './row-clipping.ts';

const HEAD_ROWS = 16;
const PROGRESS_MS = 30_000;

export type PrivateLora = Pick<RowClippingOptions, 'headRows' | 'onProgress'>;

/** What an adapter needs for `learning.privacy`; undefined without it. @param rows the training rows of the public table */
export function privateLoraOf(options: EngineOptions, shared: Dataset, rows: Rows): PrivateLora | undefined {
  const { model, log, now = () => performance.now() } = options;
  if (model.spec.learning.privacy === undefined) return undefined;
  const some = rows.slice(0, HEAD_ROWS);
  const labels = Float32Array.from(some, (row) => shared.labels[row] as number);
  let loggedAt = now();
  return {
    headRows: model.spec.task === 'generation' ? undefined : { features: shared.read(some), labels },
    // A step takes a share of all rows, however long that is. A silent worker would be stopped as hung, and lose its leased steps.
    onProgress() {
      if (now() - loggedAt < PROGRESS_MS) return;
      loggedAt = now();
      log?.('debug', 'computing a private step', { model: model.name });
    },
  };
}
