/** Downloads blocks from several validators at once. It spreads the requests, and the verified fetch checks and retries each one. */
import type { CID } from 'multiformats/cid';
import { noteGarbage } from '../../lib/threads/index.ts';
import {
  type FetchFailure,
  type FetchSource,
  type FromPeerOptions,
  fetchFromAny,
  type Verified,
} from '../../network/chunks/index.ts';
import { reasonOf, withSource } from '../errors.ts';

/** Parallel requests: per validator, and in total. */
const MAX_REQUESTS_PER_SOURCE = 4;
const MAX_REQUESTS = 16;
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
  const rest = wanted[Symbol.iterator]();
  const worker = async (): Promise<void> => {
    for (let next = rest.next(); next.done !== true; next = rest.next()) {
      signal.throwIfAborted();
      await fetchOne(next.value, states, { ...options, signal });
    }
  };
  const workers = Math.max(1, Math.min(MAX_REQUESTS, MAX_REQUESTS_PER_SOURCE * states.size, wanted.length));
  try {
    await Promise.all(Array.from({ length: workers }, worker));
  } catch (error) {
    stop.abort(error);
    throw error;
  }
}

async function fetchOne(
  block: WantedBlock,
  states: ReadonlyMap<string, SourceState>,
  { protocol, onBlock, ...options }: BlockOptions,
): Promise<void> {
  const fetched = await fetchFromAny(protocol, block, {
    peers: () => rankSources(block, [...states.values()]),
    retry: RETRY,
    onRequest(peer) {
      const state = states.get(peer);
      if (state !== undefined) state.inFlight += 1;
    },
    onAttempt: (attempt) => record(attempt, states.get(attempt.peer)),
    ...options,
  });
  if (fetched.kind === 'verified') {
    await onBlock(block, fetched.bytes, fetched.peer);
    return noteGarbage(fetched.bytes.length);
  }
  const details = fetched.failures
    .slice(0, 4)
    .map(({ kind, peer, error }) =>
      withSource(peer, kind === 'wrong-bytes' ? 'sent data that does not match the CID' : reasonOf(error)),
    );
  throw new BlockMissing(
    `Block ${block.cid} could not be downloaded. ${details.length === 0 ? 'No validator is running' : details.join('; ')}.`,
  );
}

function record({ kind }: Verified | FetchFailure, state: SourceState | undefined): void {
  if (state === undefined) return;
  state.inFlight -= 1;
  if (kind === 'verified') state.served += 1;
  else if (kind === 'wrong-bytes') state.lied = true;
  else state.failures += 1;
}

/** The names of the sources to ask: first those reported to hold the block, and among them the least busy one. */
function rankSources({ index }: WantedBlock, states: readonly SourceState[]): readonly string[] {
  const unlikely = ({ ranges }: SourceState): number => {
    if (ranges === undefined || index === undefined) return 1;
    return ranges.some(([from, to]) => from <= index && index < to) ? 0 : 2;
  };
  return states
    .filter((source) => !source.lied)
    .sort(
      (a, b) => unlikely(a) - unlikely(b) || a.inFlight - b.inFlight || a.failures - b.failures || a.served - b.served,
    )
    .map(({ name }) => name);
}
