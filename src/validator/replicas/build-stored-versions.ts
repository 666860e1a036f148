import type { CID } from 'multiformats/cid';
import type { ValidatorContext } from '../context/context.ts';
import { sourcesOf } from '../topology.ts';
import type { Chunks } from './build-chunks.ts';
import type { GoneVersions } from './gone-versions.ts';
import { StoredVersions } from './stored-versions.ts';

export interface StoredVersionsComponents
  extends Pick<ValidatorContext, 'state' | 'charter' | 'roster' | 'neighbours' | 'topology'> {
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly gone: Pick<GoneVersions, 'has'>;
}

export function buildStoredVersions(components: StoredVersionsComponents): StoredVersions {
  const { state, charter, roster, topology, neighbours, chunks, gone } = components;
  // A volume that comes back has the manifest, before the operator knows of it.
  const isLostByCharter = (cid: CID): boolean =>
    charter()?.models.some(({ isLost, certified }) => isLost && certified?.version === cid.toString()) === true &&
    !state.chunks.has(cid);
  return new StoredVersions({
    charter,
    certificates: state.certificates,
    history: state.history,
    store: state.chunks,
    holdings: chunks.holdings,
    fetcher: chunks.fetcher,
    peers: () => sourcesOf(topology(), roster),
    isFleetComplete: () => roster.others().every(({ peerId }) => neighbours.report(peerId) !== undefined),
    isGone: (cid) => gone.has(cid.toString()) || isLostByCharter(cid),
  });
}
