import type { CID } from 'multiformats/cid';
import type { HoldingsEvents, Swarm } from '../../network/chunks/index.ts';

/** Reports new chunks at once, but while a version is being fetched only when it is complete or the next report is due. */
export function reportChunks(
  swarm: Pick<Swarm, 'isFetching'>,
  reportNow: () => void,
): Pick<HoldingsEvents, 'onFollow' | 'onChunk'> {
  const report = (version: CID): void => {
    if (!swarm.isFetching(version)) reportNow();
  };
  return { onFollow: ({ cid }) => report(cid), onChunk: report };
}
