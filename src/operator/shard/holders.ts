import type { HolderState } from '../../api/index.ts';
import { type Holder, isWanted } from '../objects/shard.ts';

/** What is known about a validator's copy of a shard. */
export interface Copy {
  /** Number of chunks that it reports. */
  readonly chunks: number;
  /** Number of chunks of retained versions that others have, and it has not. Default: 0. */
  readonly lacking?: number;
  /** It is about to get the certificate of the version from a validator that leaves. */
  readonly lacksCertificate?: boolean;
  /** Its last report is recent, so others can fetch the copy now. */
  readonly live: boolean;
  /** It does not fail storage challenges, so its reports about chunks are trusted. */
  readonly trusted: boolean;
  /** Only for the stage of a pipeline: whether it has loaded it, and its time for a token. */
  readonly isLoaded?: boolean;
  readonly milliseconds?: number | undefined;
}

/** The node that a validator's pod runs on, and its zone. */
export interface Location {
  readonly machine: string;
  readonly zone: string | undefined;
}

export interface HoldersInput {
  /** Holders of the last status. */
  readonly before: readonly Holder[];
  /** Validators that should hold the shard now, best first. */
  readonly wanted: readonly string[];
  /** False if no validator can be assigned the shard. Existing copies stay where they are. */
  readonly isPlaced: boolean;
  readonly replicas: number;
  /** Number of chunks in the shard; undefined while no version is certified. */
  readonly chunks: number | undefined;
  /** By validator. Those that have not reported are missing. */
  readonly copies: ReadonlyMap<string, Copy>;
  /** Validators that exist, with or without a pod. Copies on others are lost. */
  readonly existing: ReadonlySet<string>;
  /** Validators whose copies no longer count, and why. */
  readonly failed: ReadonlyMap<string, 'Lost' | 'Corrupt'>;
  /** The operator has listened for long enough to call a validator silent. */
  readonly listening: boolean;
  /** A holder that has not reported yet may have the last copies of chunks of retained versions. */
  readonly isRetainedUnknown?: boolean;
  readonly locations: ReadonlyMap<string, Location>;
}

/**
 * The new holders of a shard. Chunks are copied first and removed last: a validator that should no longer hold the shard keeps it
 * until there are enough complete copies on others. (Invariant 4: test/unit/operator/shard/holders.test.ts.)
 */
export function nextHolders(input: HoldersInput): readonly Holder[] {
  // Validators keep the chunks of a shard without holders, and fetch no more of them.
  if (!input.isPlaced) return [];
  const wanted = input.wanted.map((node) => wantedHolder(node, input));
  const complete = wanted.filter((holder) => isWhole(holder, input) && hasRetained(holder.node, input));
  const isSafe = input.chunks === undefined || (complete.length >= input.replicas && input.isRetainedUnknown !== true);
  if (isSafe) return sorted(wanted);
  const waiting = input.before
    .filter(({ node }) => !input.wanted.includes(node) && input.existing.has(node))
    .map((holder): Holder => {
      const state = input.failed.get(holder.node) ?? 'Draining';
      return { ...located(holder.node, holder, input), state, chunks: chunksOf(holder.node, holder, input) };
    })
    .toSorted((a, b) => b.chunks - a.chunks)
    .slice(0, MAX_HOLDERS - wanted.length);
  return sorted([...wanted, ...waiting]);
}

/** Maximum number of holders that the schema of the status allows. */
const MAX_HOLDERS = 128;

/** Number of complete copies that others can fetch now. */
export function availableReplicas(holders: readonly Holder[], input: HoldersInput): number {
  return holders.filter((holder) => isWhole(holder, input)).length;
}

/** How many chunks have been copied, and how many there are in all copies. */
export function progressOf(
  holders: readonly Holder[],
  { replicas, chunks = 0 }: { readonly replicas: number; readonly chunks?: number | undefined },
): { readonly held: number; readonly wanted: number } {
  const wanted = chunks * replicas;
  const held = holders.filter(isWanted).reduce((sum, holder) => sum + holder.chunks, 0);
  return { held: Math.min(held, wanted), wanted };
}

function isWhole({ node, chunks }: Holder, input: HoldersInput): boolean {
  const copy = input.copies.get(node);
  return (
    input.chunks !== undefined &&
    chunks >= input.chunks &&
    copy?.live === true &&
    copy.trusted &&
    copy.isLoaded !== false
  );
}

function hasRetained(node: string, { copies }: HoldersInput): boolean {
  const { lacking = 0, lacksCertificate = false } = copies.get(node) ?? {};
  return lacking === 0 && !lacksCertificate;
}

function wantedHolder(node: string, input: HoldersInput): Holder {
  const before = input.before.find((holder) => holder.node === node);
  const chunks = chunksOf(node, before, input);
  return { ...located(node, before, input), state: stateOf(node, before, chunks, input), chunks };
}

function stateOf(node: string, before: Holder | undefined, chunks: number, input: HoldersInput): HolderState {
  if (input.chunks === undefined) return 'Assigned';
  const copy = input.copies.get(node);
  const silent = copy === undefined ? input.listening && chunks > 0 : !copy.live;
  if (silent) return 'Stale';
  // It has not reported since the operator started, so its last known state stays.
  if (copy === undefined && before?.state === 'Stale') return 'Stale';
  // Drains wait for Verified, so what is not known yet must not turn Fetching into that.
  const isUnsure = input.isRetainedUnknown === true && before?.state !== 'Verified';
  const isLacking = isUnsure || !hasRetained(node, input) || copy?.isLoaded === false;
  if (chunks >= input.chunks) return isLacking ? 'Fetching' : 'Verified';
  return chunks > 0 ? 'Fetching' : 'Assigned';
}

/** For a silent validator, the last known number of chunks. Whether these count is decided elsewhere. */
function chunksOf(node: string, before: Holder | undefined, { copies, chunks }: HoldersInput): number {
  if (chunks === undefined) return 0;
  return Math.min(chunks, copies.get(node)?.chunks ?? before?.chunks ?? 0);
}

/** The node of its pod, or the last one while the pod is restarted, so that a restart moves no chunks. */
function located(
  node: string,
  before: Holder | undefined,
  { locations }: HoldersInput,
): Pick<Holder, 'node' | 'machine' | 'zone'> {
  const { machine, zone } = locations.get(node) ?? before ?? {};
  return { node, ...(machine === undefined ? {} : { machine }), ...(zone === undefined ? {} : { zone }) };
}

const sorted = (holders: readonly Holder[]): readonly Holder[] =>
  [...holders].sort((a, b) => (a.node < b.node ? -1 : 1));
