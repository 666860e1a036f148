/** Which validator downloads which chunks of a base. Pure. */
import { createHash } from 'node:crypto';
import { PRETRAINED_REASONS, REASONS } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';

/** A validator that has not reported for this long after the own start is away. */
const FIRST_REPORT_MS = 10_000;
const BLOCKING: readonly string[] = [...PRETRAINED_REASONS, REASONS.VolumeFull];

/** Those that keep a base. */
export interface Keepers {
  readonly self: string;
  readonly validators: readonly string[];
  /** What a validator last reported of the Models with these files; undefined if it is not reporting. */
  readonly reportsOf: (peer: string) => readonly Pick<ModelReport, 'pretrained' | 'problem'>[] | undefined;
  /** Milliseconds since this validator has started. */
  readonly uptime: number;
}

/** The order of the shares. It differs between models. */
export const downloadOrder = (key: string, validators: readonly string[]): readonly string[] =>
  validators
    .map((peer) => ({ peer, rank: createHash('sha256').update(`${key} ${peer}`).digest('hex') }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ peer }) => peer);

/** After a restart, those that have not reported yet may have the model. */
export const awaitsReports = ({ self, validators, reportsOf, uptime }: Keepers): boolean =>
  uptime < FIRST_REPORT_MS && validators.some((peer) => peer !== self && reportsOf(peer) === undefined);

/** Whether a peer can be expected to download its share. */
export const mayDownload = ({ reportsOf }: Keepers, peer: string): boolean =>
  reportsOf(peer)?.every(({ problem }) => !BLOCKING.includes(problem?.reason ?? '')) === true;

const partOf = (chunks: readonly number[], peers: readonly string[], peer: string): readonly number[] => {
  const cut = (at: number): number => Math.floor((chunks.length * at) / peers.length);
  return peers.includes(peer) ? chunks.slice(cut(peers.indexOf(peer)), cut(peers.indexOf(peer) + 1)) : [];
};

/**
 * The chunks that each active validator has to download next: those of its own share, and then a part of the share of each that has failed.
 * Shares are contiguous, like stages, and a failure does not move them.
 * @param isDone by chunk
 */
export function dueChunks(
  isDone: readonly boolean[],
  order: readonly string[],
  active: readonly string[],
): ReadonlyMap<string, readonly number[]> {
  const all = [...isDone.keys()];
  const abandoned = order.filter((peer) => !active.includes(peer)).map((peer) => partOf(all, order, peer));
  const open = (chunks: readonly number[]): readonly number[] => chunks.filter((index) => !isDone[index]);
  return new Map(
    active.map((peer) => {
      const own = open(partOf(all, order, peer));
      return [peer, own.length > 0 ? own : open(abandoned.flatMap((share) => partOf(share, active, peer)))];
    }),
  );
}
