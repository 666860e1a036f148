import path from 'node:path';
import type { HubFetch } from '../../pretrained/index.ts';
import { reachOf } from '../downloads/reach.ts';
import { jobLimitsOf } from '../jobs/job-limits.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { ValidatorContext } from '../start/context.ts';
import { quotaOf } from '../start/volume.ts';
import { Bases } from './bases.ts';
import { hubFetcher, jobSourceOf, sourceOf } from './sources.ts';

/** @param onChange others wait for the next report */
export function buildBases(
  { options, state, overlay, roster, neighbours, metrics, world, log }: ValidatorContext,
  { fetcher }: Pick<Chunks, 'fetcher'>,
  onChange: () => void,
  opened: AsyncDisposableStack,
): Bases {
  const hubs = opened.use(hubFetcher(options.env));
  /** Folders and chunks share the requested size of the volume. */
  const limitChunks = (): void => {
    const storage = roster.validators().find(({ peerId }) => peerId === overlay.peerId)?.storage;
    state.chunks.maxBytes = Math.max(0, quotaOf(storage) - bases.reservedBytes);
  };
  const bases: Bases = new Bases({
    overlay,
    roster,
    neighbours,
    world,
    log,
    store: state.chunks,
    fetcher,
    folders: path.join(options.stateDir, 'bases'),
    // Not the system's temporary folder: what no Model names is deleted, and other validators may use that folder too.
    caches: path.join(options.scratch ?? options.stateDir, 'converted', options.name),
    source(pretrained, uid) {
      const limits = jobLimitsOf(overlay.charter, uid);
      const reach = reachOf(overlay.charter, uid);
      const fetch: HubFetch = (url, request) => hubs.fetch(url, request, reach);
      return limits
        ? jobSourceOf(pretrained, options.mounts, fetch, limits)
        : sourceOf(pretrained, options.mounts, fetch);
    },
    onReceived: (source, bytes) => metrics.pretrainedDownloadBytes.inc({ source }, bytes),
    onChange,
    onReserved: limitChunks,
  });
  overlay.onCharter(limitChunks);
  return bases;
}
