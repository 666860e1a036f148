/** What reports prove about the versions that their senders do not have. `held` alone proves nothing, since it is cut to fit. Pure. */
import { type HeldReport, type Report, reportLimits } from './messages.ts';

type Reported = Pick<Report, 'models' | 'held'>;
type Chunks = Pick<HeldReport, 'chunks' | 'bitmap'>;

/** What one validator or server has of a version. `unknown`: it is silent, is still checking its volume, or has not said. */
export type Stock = Chunks | 'nothing' | 'unknown';

/** How `ModelReport.inventory` names a version. If two versions share a tag, a loss is not noticed; none is made up. */
export const inventoryTag = (cid: string): string => cid.slice(-reportLimits.inventoryTag);

/** What the sender of a report has of a version. */
export function stockOf(report: Reported | undefined, uid: string, cid: string): Stock {
  const inventory = report?.models.find((model) => model.uid === uid)?.inventory;
  // Where models take turns, the inventory may be from an earlier report than `held`.
  if (report === undefined || inventory === undefined || report.models.length > reportLimits.models) return 'unknown';
  const held = report.held.find((one) => one.cid === cid);
  return held ?? (inventory.includes(inventoryTag(cid)) ? 'unknown' : 'nothing');
}

/** Whether the stocks of all who could have a version add up to all of its chunks. */
export function completenessOf(stocks: readonly Stock[]): 'complete' | 'incomplete' | 'unknown' {
  const parts = stocks.filter((stock) => typeof stock === 'object');
  // A wrong number of chunks from one peer must not spoil the maps of the others.
  const isComplete = [...Map.groupBy(parts, ({ chunks }) => chunks)].some(([chunks, maps]) => coverAll(maps, chunks));
  if (isComplete) return 'complete';
  return stocks.includes('unknown') ? 'unknown' : 'incomplete';
}

function coverAll(maps: readonly Chunks[], chunks: number): boolean {
  for (let index = 0; index < chunks; index++) {
    if (!maps.some(({ bitmap }) => ((bitmap[index >> 3] ?? 0) >> (index & 7)) & 1)) return false;
  }
  return true;
}
