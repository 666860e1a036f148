import { systemClock } from '../../lib/base/index.ts';
import {
  CHUNKS_PROTOCOL,
  ChunkFetcher,
  type Holdings,
  MAX_CHUNKS_FRAME_BYTES,
  Swarm,
} from '../../network/chunks/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { reportChunks } from './report-chunks.ts';

const second = 1000;
const mib = 1024 * 1024;

/** Limits for the channel of chunks with one peer: what it may send, and what may wait here to be sent to it. Three times that must exceed a chunk. */
const CHANNEL = { frameTimeoutMs: 60 * second, maxFramesPerSecond: 20_000, maxBufferedBytes: 3 * mib };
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
    channels: (listeners) =>
      overlay.channels(
        CHUNKS_PROTOCOL,
        { ...CHANNEL, maxFrameBytes: MAX_CHUNKS_FRAME_BYTES, isJoint: true },
        listeners,
      ),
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
