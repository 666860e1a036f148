import { createHash } from 'node:crypto';
import { PRETRAINED_REASONS, REASONS } from '../../api/index.ts';
import type { ModelReport } from '../../overlay/index.ts';

const second = 1000;
/** A validator that has not reported for this long after the own start is away. */
const FIRST_REPORT_MS = 10 * second;
/** How long each validator that comes earlier may take to begin. */
const TURN_MS = 30 * second;
/** A download that gains less than {@link MIN_PROGRESS_BYTES} in this time is not waited for. */
const STALL_MS = 60 * second;
const MIN_PROGRESS_BYTES = 2 ** 20;
/** A slow disk cuts a finished download into chunks at this speed. */
const PACKED_BYTES_PER_MS = 20_000;

const BLOCKING: readonly string[] = [...PRETRAINED_REASONS, REASONS.VolumeFull];

/** What a validator last reported of the Models with these files; undefined if it is not reporting. */
export type PeerModels = readonly Pick<ModelReport, 'pretrained' | 'problem'>[] | undefined;

export interface TurnInput {
  readonly self: string;
  readonly validators: readonly string[];
  readonly reportsOf: (peer: string) => PeerModels;
  /** Milliseconds since this validator has started. */
  readonly uptime: number;
}

/** The order in which validators download. It differs between models, which spreads the work. */
export const downloadOrder = (key: string, validators: readonly string[]): readonly string[] =>
  validators
    .map((peer) => ({ peer, rank: createHash('sha256').update(`${key} ${peer}`).digest('hex') }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ peer }) => peer);

/** Decides from the reports of the others whether this validator asks the hub, so that a network downloads a model once. */
export class DownloadTurn {
  readonly #key: string;
  readonly #bytes: number;
  /** The last real progress of each validator that downloads. */
  readonly #progress = new Map<string, { readonly bytes: number; readonly at: number }>();
  /** Since when nobody downloads. */
  #idleSince: number | undefined;

  /** @param bytes size of the files */
  constructor(key: string, bytes: number) {
    this.#key = key;
    this.#bytes = bytes;
  }

  /** Call it regularly. */
  isMine({ self, validators, reportsOf, uptime: now }: TurnInput): boolean {
    // After a restart, any of the others may have the model or be downloading it.
    if (now < FIRST_REPORT_MS && validators.some((peer) => peer !== self && reportsOf(peer) === undefined))
      return false;
    const order = downloadOrder(this.#key, validators);
    let ahead = 0;
    for (const peer of order.filter((one) => one !== self)) {
      const models = reportsOf(peer);
      const download = models?.find(({ pretrained }) => pretrained?.download?.from === 'hub')?.pretrained?.download;
      if (download !== undefined && this.#isAdvancing(peer, download.bytes, now)) {
        this.#idleSince = undefined;
        return false;
      }
      const mayBegin =
        download === undefined &&
        models?.every(({ problem, pretrained }) => !pretrained?.base && !BLOCKING.includes(problem?.reason ?? ''));
      if (mayBegin && order.indexOf(peer) < order.indexOf(self)) ahead += 1;
    }
    this.#idleSince ??= now;
    return now - this.#idleSince >= ahead * TURN_MS;
  }

  #isAdvancing(peer: string, reported: number, now: number): boolean {
    const bytes = Math.min(reported, this.#bytes);
    let last = this.#progress.get(peer);
    if (last === undefined || (bytes > last.bytes && bytes >= Math.min(last.bytes + MIN_PROGRESS_BYTES, this.#bytes))) {
      last = { bytes, at: now };
      this.#progress.set(peer, last);
    }
    return now - last.at < STALL_MS + (bytes === this.#bytes ? bytes / PACKED_BYTES_PER_MS : 0);
  }
}
