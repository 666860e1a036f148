import { systemClock } from '../../lib/base/index.ts';
import { CHUNKS_PROTOCOL, ChunkFetcher, type Holdings, Swarm } from '../../network/chunks/index.ts';
import { serveChannels } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { reportChunks } from './report-chunks.ts';

const second = 1000;

/** A transfer without progress for this long is aborted. */
const STALL_MS = 10 * second;

/** The parts that fetch and send the chunks of versions. */
export interface Chunks {
  readonly holdings: Holdings;
  readonly swarm: Swarm;
  readonly fetcher: ChunkFetcher;
}

export interface ChunksComponents
  extends Pick<ValidatorContext, 'world' | 'log' | 'state' | 'overlay' | 'roster' | 'topology' | 'events'> {
  readonly holdings: Holdings;
}

export function buildChunks(components: ChunksComponents, opened: AsyncDisposableStack): Chunks {
  const { state, overlay, roster, topology, events, world, log, holdings } = components;
  const { chunks: store, reputation } = state;
  const { random } = world;
  const onNews = (): void => void events.emit('news');
  const swarm = new Swarm({
    store,
    holdings,
    channels: (listeners) => serveChannels(overlay, CHUNKS_PROTOCOL, listeners),
    allowed: (peer, cid, version) => topology().mayRead(peer, { kind: 'chunk', cid, version }),
    isOutsider: roster.isOutsider,
    clock: systemClock,
    random,
    weight: (peer) => reputation.of(peer).score,
    stallMs: STALL_MS,
    onOutcome: (peer, outcome) => reputation.interaction(peer, outcome),
    onMisbehaviour: (peer, why, detail) => log.warn({ peer, why, detail }, 'a peer sent wrong bytes and is avoided'),
  });
  opened.defer(() => swarm.stop());
  opened.defer(holdings.listen(reportChunks(swarm, onNews)));
  const fetcher = new ChunkFetcher({
    store,
    holdings,
    swarm,
    network: overlay,
    random,
    stallMs: STALL_MS,
    onFetched: onNews,
  });
  return { holdings, swarm, fetcher };
}
