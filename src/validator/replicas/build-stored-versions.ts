import type { ValidatorContext } from '../context/context.ts';
import { sourcesOf } from '../topology.ts';
import type { Chunks } from './build-chunks.ts';
import { StoredVersions } from './stored-versions.ts';

export interface StoredVersionsComponents
  extends Pick<ValidatorContext, 'state' | 'charter' | 'roster' | 'neighbours' | 'topology'> {
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
}

export function buildStoredVersions(components: StoredVersionsComponents): StoredVersions {
  const { state, charter, roster, topology, neighbours, chunks } = components;
  return new StoredVersions({
    charter,
    certificates: state.certificates,
    history: state.history,
    store: state.chunks,
    holdings: chunks.holdings,
    fetcher: chunks.fetcher,
    peers: () => sourcesOf(topology(), roster),
    isFleetComplete: () => roster.others().every(({ peerId }) => neighbours.report(peerId) !== undefined),
  });
}
