/** Downloads blocks from several validators at once. It spreads the requests, and the verified fetch checks and retries each one. */
import type { CID } from 'multiformats/cid';
import { noteGarbage } from '../../lib/threads/index.ts';
import {
  type FetchFailure,
  type FetchSource,
  type FromPeerOptions,
  fetchFromAny,
  fetchFromPeer,
  type Verified,
} from '../../network/chunks/index.ts';
import { reasonOf, withSource } from '../errors.ts';

/** Parallel requests: per validator, and in total. */
const MAX_REQUESTS_PER_SOURCE = 4;
const MAX_REQUESTS = 16;
/** Limits of one request for several blocks. A port forward has no flow control, so each answer may wait in memory as a whole. */
const MAX_BATCH_BLOCKS = 64;
const MAX_BATCH_BYTES = 4 * 1024 * 1024;
/** How often all validators are tried, with a pause in between. One that was busy may answer later. */
const RETRY = { rounds: 3, pauseMs: 1_000 } as const;

/** A validator that may have blocks. */
export interface Source {
  /** Name of its pod. */
  readonly name: string;
  /** Chunks that it is reported to hold, as ranges `[from, to)`. Undefined if unknown. */
  readonly ranges?: readonly (readonly [from: number, to: number])[] | undefined;
}

/** A block to download. */
export interface WantedBlock {
  readonly cid: CID;
  /** Exact size in bytes, if known. */
  readonly bytes?: number;
  /** Index of the chunk in the version. Undefined for the manifest. */
  readonly index?: number;
}

export interface BlockOptions extends Pick<FromPeerOptions, 'giveUpMs'> {
  /** How a validator is asked for a block. */
  readonly protocol: FetchSource<WantedBlock>;
  /**
   * How a validator is asked for several blocks in one request, which `signal` ends. The returned source is asked for each of them in
   * order, until it fails.
   */
  readonly askTogether?: (blocks: readonly WantedBlock[], signal: AbortSignal) => FetchSource<WantedBlock>;
  /** Called with each block after its CID was checked. If it throws, the download ends. */
  readonly onBlock: (block: WantedBlock, bytes: Uint8Array, source: string) => Promise<void>;
  readonly wait: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  readonly signal: AbortSignal;
}

/** No validator could provide a block. */
export class BlockMissing extends Error {
  override readonly name = 'BlockMissing';
}

interface SourceState extends Source {
  inFlight: number;
  served: number;
  failures: number;
  /** It sent wrong bytes, so it is not asked again. */
  lied: boolean;
}

/** Downloads all blocks. @throws BlockMissing for the first one that no validator provides */
export async function fetchBlocks(
  wanted: readonly WantedBlock[],
  sources: readonly Source[],
  options: BlockOptions,
): Promise<void> {
  const states = new Map<string, SourceState>(
    sources.map((source) => [source.name, { ...source, inFlight: 0, served: 0, failures: 0, lied: false }]),
  );
  const stop = new AbortController();
  const signal = AbortSignal.any([options.signal, stop.signal]);
  const workers = Math.max(1, Math.min(MAX_REQUESTS, MAX_REQUESTS_PER_SOURCE * states.size, wanted.length));
  const batchBlocks = options.askTogether ? Math.min(MAX_BATCH_BLOCKS, Math.ceil(wanted.length / workers)) : 1;
  const batches = batchesOf(wanted, sources, batchBlocks);
  const worker = async (): Promise<void> => {
    for (const batch of batches) {
      signal.throwIfAborted();
      await fetchBatch(batch, states, { ...options, signal });
    }
  };
  try {
    await Promise.all(Array.from({ length: workers }, worker));
  } catch (error) {
    stop.abort(error);
    throw error;
  }
}

/** Groups blocks that the same validators are reported to hold. The groups take turns, so that all holders are busy. */
function batchesOf(
  wanted: readonly WantedBlock[],
  sources: readonly Source[],
  maxBlocks: number,
): ArrayIterator<readonly WantedBlock[]> {
  const groups = Map.groupBy(wanted, (block) => sources.map((source) => unlikely(source, block)).join(''));
  const batches = [...groups.values()].flatMap((blocks) => {
    const largest = blocks.reduce((most, { bytes = MAX_BATCH_BYTES }) => Math.max(most, bytes), 1);
    const size = Math.max(1, Math.min(maxBlocks, Math.floor(MAX_BATCH_BYTES / largest)));
    return Array.from({ length: Math.ceil(blocks.length / size) }, (_, turn) => ({
      turn,
      blocks: blocks.slice(turn * size, (turn + 1) * size),
    }));
  });
  return batches
    .sort((a, b) => a.turn - b.turn)
    .map(({ blocks }) => blocks)
    .values();
}

/** Asks each validator once for what is left of a batch. The rest is fetched singly, with retries and the reason of each refusal. */
async function fetchBatch(
  batch: readonly WantedBlock[],
  states: ReadonlyMap<string, SourceState>,
  options: BlockOptions,
): Promise<void> {
  const left = new Set(batch);
  const unasked = new Set(states.values());
  for (let blocks = batch; blocks.length > 1; blocks = [...left]) {
    const [source] = rankSources(blocks[0] ?? {}, [...unasked]);
    if (source === undefined) break;
    unasked.delete(source);
    for await (const [block, bytes] of askFor(blocks, source, options)) {
      left.delete(block);
      await options.onBlock(block, bytes, source.name);
      noteGarbage(bytes.length);
    }
  }
  for (const block of left) await fetchOne(block, states, options);
}

/** The checked blocks of one answer. It ends at the first failure, other than a block that the validator lacks. */
async function* askFor(
  blocks: readonly WantedBlock[],
  source: SourceState,
  { askTogether, protocol, signal, giveUpMs }: BlockOptions,
): AsyncIterable<readonly [WantedBlock, Uint8Array]> {
  const over = new AbortController();
  const answer = askTogether?.(blocks, over.signal) ?? protocol;
  source.inFlight += 1;
  try {
    for (const block of blocks) {
      const attempt = await fetchFromPeer(answer, source.name, block, { signal, giveUpMs });
      signal.throwIfAborted();
      record(attempt, source);
      if (attempt.kind === 'verified') yield [block, attempt.bytes];
      else if (attempt.kind !== 'absent') return;
    }
  } finally {
    source.inFlight -= 1;
    over.abort();
  }
}

async function fetchOne(
  block: WantedBlock,
  states: ReadonlyMap<string, SourceState>,
  { protocol, onBlock, ...options }: BlockOptions,
): Promise<void> {
  const fetched = await fetchFromAny(protocol, block, {
    peers: () => rankSources(block, [...states.values()]).map(({ name }) => name),
    retry: RETRY,
    onRequest(peer) {
      const state = states.get(peer);
      if (state !== undefined) state.inFlight += 1;
    },
    onAttempt(attempt) {
      const state = states.get(attempt.peer);
      if (state === undefined) return;
      state.inFlight -= 1;
      record(attempt, state);
    },
    ...options,
  });
  if (fetched.kind === 'verified') {
    await onBlock(block, fetched.bytes, fetched.peer);
    return noteGarbage(fetched.bytes.length);
  }
  // Those who lied about an earlier block were not asked for this one.
  const liars = [...states.values()].filter(({ lied }) => lied).map(({ name }) => name);
  const details = [
    ...liars.map((peer) => withSource(peer, 'sent data that does not match the CID')),
    ...fetched.failures
      .filter(({ peer }) => !liars.includes(peer))
      .map(({ peer, error }) => withSource(peer, reasonOf(error))),
  ].slice(0, 4);
  throw new BlockMissing(
    `Block ${block.cid} could not be downloaded. ${details.length === 0 ? 'No validator is running' : details.join('; ')}.`,
  );
}

function record({ kind }: Verified | FetchFailure, state: SourceState): void {
  if (kind === 'verified') state.served += 1;
  else if (kind === 'wrong-bytes') state.lied = true;
  else state.failures += 1;
}

/** 0 if a source is reported to hold a block, 2 if it is reported not to, and 1 if that is unknown. */
function unlikely({ ranges }: Source, { index }: Pick<WantedBlock, 'index'>): number {
  if (ranges === undefined || index === undefined) return 1;
  return ranges.some(([from, to]) => from <= index && index < to) ? 0 : 2;
}

/** The sources to ask: first those reported to hold the block, and among them the least busy one. */
function rankSources(block: Pick<WantedBlock, 'index'>, states: readonly SourceState[]): readonly SourceState[] {
  return states
    .filter((source) => !source.lied)
    .sort(
      (a, b) =>
        unlikely(a, block) - unlikely(b, block) ||
        a.inFlight - b.inFlight ||
        a.failures - b.failures ||
        a.served - b.served,
    );
}
