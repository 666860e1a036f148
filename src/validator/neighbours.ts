import { SPLIT_FORMAT } from '../api/index.ts';
import { unlessMalformed } from '../lib/codec/index.ts';
import { BufferMap, MANIFEST_FORMAT } from '../network/chunks/index.ts';
import { type HeldReport, type ModelReport, ModelsInTurn, type Report } from '../network/overlay/index.ts';

/** Reports that are older than this are ignored. */
const STALE_MS = 20_000;
/** Jobs can fill a charter, and each model is then reported only about once a minute. */
const MODEL_KEPT_MS = 120_000;

/** The last report of each other member, until it is stale. */
export class Neighbours {
  readonly #reports = new Map<
    string,
    { readonly report: Report; readonly models: ModelsInTurn; readonly at: number }
  >();
  readonly #clock: () => number;
  readonly #trains: (peer: string, uid: string) => boolean;

  /** @param clock monotonic milliseconds */
  constructor(clock: () => number, trains: (peer: string, uid: string) => boolean = () => true) {
    this.#trains = trains;
    this.#clock = clock;
  }

  onReport(from: string, report: Report): void {
    const at = this.#clock();
    const models = this.#reports.get(from)?.models ?? new ModelsInTurn(MODEL_KEPT_MS);
    this.#reports.set(from, { report: models.complete(report, at), models, at });
  }

  /** Deletes the reports of peers that are no longer members. */
  keepOnly(members: ReadonlySet<string>): void {
    for (const peer of this.#reports.keys()) if (!members.has(peer)) this.#reports.delete(peer);
  }

  report(peer: string): Report | undefined {
    const heard = this.#reports.get(peer);
    return heard !== undefined && this.#clock() - heard.at <= STALE_MS ? heard.report : undefined;
  }

  /** The newest format of manifests that all members can read. A member counts by its last report, however old that is. */
  manifestFormat(): number {
    return Math.min(MANIFEST_FORMAT, ...[...this.#reports.values()].map(({ report }) => report.manifests ?? 1));
  }

  /** Whether all members can split rows by content, by their last reports. */
  knowSplits(): boolean {
    return [...this.#reports.values()].every(({ report }) => (report.splits ?? 1) >= SPLIT_FORMAT);
  }

  /** Whether all members leave the values of few people out of versions, by their last reports. */
  allVetRows(): boolean {
    return [...this.#reports.values()].every(({ report }) => report.vetsRows === true);
  }

  /** The recent reports about a model by those that train it. */
  reportsOf(uid: string): readonly ModelReport[] {
    return [...this.#reports.keys()]
      .filter((peer) => this.#trains(peer, uid))
      .flatMap((peer) => this.report(peer)?.models.find((one) => one.uid === uid) ?? []);
  }

  /** Ages of a model, from those reports. */
  agesOf(uid: string): readonly number[] {
    return this.reportsOf(uid).map(({ age }) => age);
  }

  /** The chunks of a version that a peer reported to hold. */
  held(peer: string, version: string): HeldReport | undefined {
    return this.report(peer)?.held.find((held) => held.cid === version);
  }

  /** The same as a buffer map of a version of `chunks` chunks; undefined if the peer reported none, or an invalid one. */
  map(peer: string, version: string, chunks: number): BufferMap | undefined {
    const held = this.held(peer, version);
    if (held?.chunks !== chunks) return undefined;
    return unlessMalformed(() => BufferMap.fromBits(chunks, held.bitmap)); // it may have bits beyond the end
  }
}
