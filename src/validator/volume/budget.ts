import type { Space } from '../../lib/disk/index.ts';

// The arithmetic of a validator's volume; see docs/operations/volumes.md. All numbers are bytes.

const MIB = 2 ** 20;
/** A file system keeps up to an eighth of a volume for itself, and the placement of shards leaves a margin. */
const SIZE_FACTOR = 1.25;
const SIZE_STEP = 64 * MIB;

/** What a pretrained model takes on a volume. */
export interface Footprint {
  readonly files: number;
  readonly converted: number;
  readonly chunks: number;
  /** Checkpoints and versions of its adapters. */
  readonly adapters: number;
  readonly embeddings?: number;
  /** The chunks of an upload. */
  readonly data?: number;
}

export const NO_FOOTPRINT: Footprint = { files: 0, converted: 0, chunks: 0, adapters: 0 };

/** When thrown, work was refused before it began. The message is that of {@link refusalOf}. */
export class NoRoomError extends Error {
  override readonly name = 'NoRoomError';
}

const REFUSED = {
  base: (parts: string) => `The pretrained model (${parts}) does not fit on the volume, and is not downloaded.`,
  use: (parts: string) =>
    `What this Model adds to the stored pretrained model (${parts}) does not fit on the volume, so it is not loaded.`,
  embeddings: (parts: string) => `What the rows still need (${parts}) does not fit on the volume, and is not computed.`,
  upload: (parts: string) => `The upload (${parts}) does not fit on the volume.`,
} as const;

/** What has room on the volume, or wants it: a pretrained model, a further use of one, the embeddings of a Model, or an upload. */
export interface Demand {
  readonly kind: keyof typeof REFUSED;
  readonly key: string;
  readonly peak: Footprint;
  readonly present: Footprint;
  /** Number of Models that name it. */
  readonly models: number;
  readonly isGranted: boolean;
}

export interface Budget {
  /** `storage.size`; infinite until a charter names it. */
  readonly size: number;
  /** Of the file system, which may be that of the whole Kubernetes node. */
  readonly space: Space;
  /** All that is on the volume, in whole blocks. */
  readonly used: number;
  /** The length of all chunks that are not inside the files of a pretrained model. */
  readonly chunks: number;
  /** The part of `used` that earlier versions take. They give way to all else. Default: 0. */
  readonly history?: number;
  readonly demands: readonly Demand[];
  /** The volume is from a release that held only chunks and pretrained files to `size`, so it may be above that and work. */
  readonly isLegacy: boolean;
}

/**
 * Bytes of a volume that chunks leave free for checkpoints, certificates, evidence and reputation: 5 %, at least 64 MiB and at
 * most 4 GiB (three of the largest checkpoints), but never more than half.
 */
export const reservedBytes = (totalBytes: number): number =>
  Math.floor(Math.min(Math.max(totalBytes / 20, 64 * MIB), 4096 * MIB, totalBytes / 2));

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const granted = ({ demands }: Budget): readonly Demand[] => demands.filter(({ isGranted }) => isGranted);
const mebibytes = (bytes: number): string => `${Math.ceil(bytes / MIB)}Mi`;

const unwritten = (
  demands: readonly Demand[],
  parts: readonly (keyof Footprint)[] = ['files', 'converted', 'chunks', 'adapters', 'embeddings', 'data'],
): number =>
  sum(
    demands.flatMap(({ peak, present }) => parts.map((part) => Math.max(0, (peak[part] ?? 0) - (present[part] ?? 0)))),
  );

const room = ({ size, space, used }: Budget): number =>
  Math.min(size - used - reservedBytes(size), space.freeBytes - reservedBytes(space.totalBytes));

/** What is held free for the files and converted weights of pretrained models. */
export const promisedBytes = (budget: Budget): number => unwritten(granted(budget), ['files', 'converted']);

/** How much more chunks may take. Negative if they take too much. */
export function roomForChunks(budget: Budget): number {
  if (!budget.isLegacy) return room(budget) - promisedBytes(budget);
  const files = granted(budget).map(({ peak, present }) => Math.max(peak.files, present.files));
  return room({ ...budget, used: budget.chunks + sum(files) });
}

/** How much earlier versions may take together, when all that has room is written. */
export const roomForHistory = (budget: Budget): number =>
  roomForChunks(budget) +
  (budget.history ?? 0) -
  unwritten(granted(budget), ['chunks', 'adapters', 'embeddings', 'data']);

/** A `storage.size` for what is on the volume, and for all demands at once. */
export function neededSize({ used, demands }: Pick<Budget, 'used' | 'demands'>): number {
  // Models with the same files share their chunks, but the placement counts them for each.
  const placed = sum(demands.map(({ peak, models }) => Math.max(0, models - 1) * peak.chunks));
  const content = used + unwritten(demands) + placed;
  const size = SIZE_FACTOR * (content + reservedBytes(2 * content));
  return Math.ceil(size / SIZE_STEP) * SIZE_STEP;
}

/** Why a demand does not fit beside those that have room; undefined if it fits. */
export function refusalOf(budget: Budget, key: string): string | undefined {
  const own = budget.demands.find((demand) => demand.key === key);
  if (own === undefined || fits(own, budget)) return undefined;
  const parts = Object.entries(own.peak).filter(([, bytes]) => bytes > 0);
  const shown = parts.map(([part, bytes]) => `${part} ${mebibytes(bytes)}`).join(', ');
  return `${REFUSED[own.kind](shown)} ${adviceOn(budget)}`;
}

function fits(own: Demand, budget: Budget): boolean {
  if (unwritten([own]) === 0) return true;
  const { history = 0 } = budget;
  // Changed data must not stop a Model that works above the size.
  if (budget.isLegacy && (own.kind === 'embeddings' || own.kind === 'upload'))
    return unwritten([own]) <= roomForChunks(budget) + history;
  return unwritten([...new Set([own, ...granted(budget)])]) <= room(budget) + history;
}

/** Why the volume is full; undefined if it is not. */
export function overflowOf(budget: Budget): string | undefined {
  const { size, space, used, history = 0, isLegacy } = budget;
  const promised = promisedBytes(budget);
  if ((isLegacy ? space.freeBytes : Math.min(size - used, space.freeBytes) - promised) + history > 0) return undefined;
  const more = promised > 0 ? `, and pretrained models need ${mebibytes(promised)} more` : '';
  return `The volume is full: it holds ${mebibytes(used)}${more}. ${adviceOn(budget)}`;
}

function adviceOn(budget: Budget): string {
  const needed = neededSize(budget);
  if (needed > budget.size) return `Set storage.size of the validators to at least ${mebibytes(needed)}.`;
  return (
    `A storage.size of ${mebibytes(needed)} is enough, but the file system has less room. ` +
    'Check that the volume was resized (condition VolumeSized), or free the disk that it is on.'
  );
}
