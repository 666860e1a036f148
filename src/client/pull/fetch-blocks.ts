/** Downloads blocks from several validators at once. Checks each against its CID, and tries other validators if one fails. */
import type { CID } from 'multiformats/cid';
import { matches } from '../../network/chunks/index.ts';
import { reasonOf, withSource } from '../errors.ts';

/** Parallel requests: per validator, and in total. */
const MAX_REQUESTS_PER_SOURCE = 4;
const MAX_REQUESTS = 16;
/** How often all validators are tried, with a pause in between. One that was busy may answer later. */
const MAX_ROUNDS = 3;
const RETRY_MS = 1_000;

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

export interface BlockOptions {
  /** Requests a block from a source. Rejects if the source does not have it, cannot answer, or sends too much. */
  readonly ask: (source: string, block: WantedBlock, signal: AbortSignal) => Promise<Uint8Array>;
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
  const states = sources.map((source) => ({ ...source, inFlight: 0, served: 0, failures: 0, lied: false }));
  const stop = new AbortController();
  const signal = AbortSignal.any([options.signal, stop.signal]);
  const rest = wanted[Symbol.iterator]();
  const worker = async (): Promise<void> => {
    for (let next = rest.next(); next.done !== true; next = rest.next()) {
      signal.throwIfAborted();
      await fetchOne(next.value, states, { ...options, signal });
    }
  };
  const workers = Math.max(1, Math.min(MAX_REQUESTS, MAX_REQUESTS_PER_SOURCE * states.length, wanted.length));
  try {
    await Promise.all(Array.from({ length: workers }, worker));
  } catch (error) {
    stop.abort(error);
    throw error;
  }
}

async function fetchOne(block: WantedBlock, states: readonly SourceState[], options: BlockOptions): Promise<void> {
  const { onBlock, wait, signal } = options;
  const reasons = new Map<string, string>();
  for (let round = 0; round < MAX_ROUNDS; round++) {
    if (round > 0) await wait(RETRY_MS, signal);
    const tried = new Set<SourceState>();
    for (
      let source = pickSource(block, states, tried);
      source !== undefined;
      source = pickSource(block, states, tried)
    ) {
      tried.add(source);
      const taken = await requestBlock(block, source, options);
      if (typeof taken !== 'string') return onBlock(block, taken, source.name);
      reasons.set(source.name, taken);
    }
  }
  const details = [...reasons].slice(0, 4).map(([source, reason]) => withSource(source, reason));
  throw new BlockMissing(
    `Block ${block.cid} could not be downloaded. ${details.length === 0 ? 'No validator is running' : details.join('; ')}.`,
  );
}

/** Requests a block from one source. Returns the checked bytes, or the reason why it failed. */
async function requestBlock(
  block: WantedBlock,
  source: SourceState,
  { ask, signal }: BlockOptions,
): Promise<Uint8Array | string> {
  source.inFlight += 1;
  try {
    const bytes = await ask(source.name, block, signal);
    const isRight = (block.bytes === undefined || bytes.byteLength === block.bytes) && matches(block.cid, bytes);
    source.lied ||= !isRight;
    if (!isRight) return 'sent data that does not match the CID';
    source.served += 1;
    return bytes;
  } catch (error) {
    signal.throwIfAborted();
    source.failures += 1;
    return reasonOf(error);
  } finally {
    source.inFlight -= 1;
  }
}

/** Picks the next source: first those reported to hold the block, then the least busy one. */
function pickSource(
  { index }: WantedBlock,
  states: readonly SourceState[],
  tried: ReadonlySet<SourceState>,
): SourceState | undefined {
  const unlikely = ({ ranges }: SourceState): number => {
    if (ranges === undefined || index === undefined) return 1;
    return ranges.some(([from, to]) => from <= index && index < to) ? 0 : 2;
  };
  const [first] = states
    .filter((source) => !source.lied && !tried.has(source))
    .sort(
      (a, b) => unlikely(a) - unlikely(b) || a.inFlight - b.inFlight || a.failures - b.failures || a.served - b.served,
    );
  return first;
}
