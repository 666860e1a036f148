import { type Credit, creditOf, type Tally } from '../../network/audit/index.ts';
import { type Charter, isSeat, type Member } from '../../network/membership/index.ts';
import {
  finalResultsIn,
  type ModelReport,
  type Overlay,
  type OwnerReport,
  type Report,
  reportLimits,
} from '../../network/overlay/index.ts';
import { isQuorum, weightOf } from '../../network/trust/index.ts';
import { Neighbours } from '../neighbours.ts';
import type { SeatRoster } from './seat-roster.ts';

export interface OtherOwnersOptions {
  readonly overlay: Pick<Overlay, 'peerId' | 'foreignSeats'>;
  readonly charter: () => Charter | undefined;
  readonly roster: Pick<SeatRoster, 'foreign'>;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
}

/**
 * What the seats of other owners report. It is kept apart from the reports of the own fleet, which decide about data, formats, chunks and
 * serving: another owner has no say in those.
 */
export class OtherOwners {
  readonly #options: OtherOwnersOptions;
  readonly #reports: Neighbours;
  /** The work of this seat, by auditor and model. Tallies take turns in reports. */
  readonly #tallies = new Map<string, Map<string, Tally>>();

  constructor(options: OtherOwnersOptions) {
    this.#options = options;
    this.#reports = new Neighbours(options.monotonic);
  }

  /** @returns whether it has the final figures of a result that the last one lacked */
  onReport(from: string, report: Report): boolean {
    const known = finalResultsIn(this.report(from));
    const self = this.#options.overlay.peerId;
    const charter = this.#options.charter();
    this.#reports.onReport(from, report);
    for (const { peerId, model, ...tally } of report.audits ?? []) {
      if (peerId !== self || !charter?.models.some(({ uid }) => uid === model)) continue;
      this.#tallies.set(from, (this.#tallies.get(from) ?? new Map()).set(model, tally));
    }
    return finalResultsIn(this.report(from)).some((cid) => !known.includes(cid));
  }

  /** The work of this seat on a model, as the foreign seats that report have seen it; undefined if none audits it. */
  credit(uid: string): Credit | undefined {
    const tallies = this.#options.roster.foreign().flatMap(({ peerId, weight }) => {
      const tally = this.report(peerId) && this.#tallies.get(peerId)?.get(uid);
      return tally === undefined ? [] : [{ ...tally, weight }];
    });
    return tallies.length === 0 ? undefined : creditOf(tallies);
  }

  /** Forgets seats that have left. */
  follow(): void {
    const { roster, charter } = this.#options;
    const seats = new Set(roster.foreign().map(({ peerId }) => peerId));
    this.#reports.keepOnly(seats);
    for (const [seat, tallies] of this.#tallies) {
      if (!seats.has(seat)) this.#tallies.delete(seat);
      for (const uid of tallies.keys()) if (!charter()?.models.some((one) => one.uid === uid)) tallies.delete(uid);
    }
  }

  /** The last report of a foreign seat, unless it is stale. */
  report(peer: string): Report | undefined {
    return this.#reports.report(peer);
  }

  /**
   * The highest age of a model that more owners report than can be lying: one, or less than a third. So it is 0 with two owners, except
   * for one that has just joined. That one must reach the certified heights, and cannot check the certificates of earlier agreements.
   * @param certified age of the newest version that is known to be certified, or 0
   */
  provenAge(uid: string, certified: number): number {
    const owners = [...this.#owners().values()].map((seats) => this.#reportsOf(seats, uid));
    const hasJoined = certified === 0 && owners.length === 1 && (this.#options.charter()?.joint?.number ?? 1) > 1;
    if (hasJoined) return Math.max(0, ...owners.flat().map((model) => model.certified?.age ?? 0));
    const ages = owners.map((models) => Math.max(0, ...models.map(({ age }) => age))).sort((a, b) => b - a);
    return Math.max(certified, ages[Math.max(1, Math.floor(owners.length / 3))] ?? 0);
  }

  /** See Neighbours.knowSplits. */
  knowSplits(): boolean {
    return this.#reports.knowSplits();
  }

  /** See Neighbours.allVetRows. */
  allVetRows(): boolean {
    return this.#reports.allVetRows();
  }

  /** Whether a seat of another owner reports, and is not done with a model. */
  isTraining(uid: string): boolean {
    return this.#reportsOf(this.#options.roster.foreign(), uid).some(({ isDone }) => isDone !== true);
  }

  /** See ModelReport.awaitedOwners. */
  awaitedFor(uid: string): readonly string[] {
    const { models = [], members = [] } = this.#options.charter() ?? {};
    const spec = models.find((model) => model.uid === uid)?.spec;
    if (spec?.code === undefined) return [];
    const absent = [...this.#owners()].flatMap(([name, seats]) =>
      this.#reportsOf(seats, uid).some(({ problem }) => problem === undefined) ? [] : name,
    );
    const seats = members.filter(isSeat);
    const present = seats.filter(({ owner = '' }) => !absent.includes(owner));
    return isQuorum({ weight: weightOf(present), voters: present.length }, weightOf(seats), spec.versions)
      ? []
      : absent;
  }

  /** For the own operator: how each owner is connected, and what it says of the models of the charter. */
  describe(): readonly OwnerReport[] {
    const { overlay, charter } = this.#options;
    const links = Map.groupBy(overlay.foreignSeats(), ({ owner }) => owner);
    const uids = (charter()?.models ?? []).slice(0, reportLimits.models).map(({ uid }) => uid);
    return [...this.#owners()].map(([name, seats]) => {
      const ofOwner = links.get(name) ?? [];
      const connected = ofOwner.filter(({ isConnected }) => isConnected).length;
      const lastContact = Math.floor(Math.max(0, ...ofOwner.map((seat) => seat.lastContact ?? 0)));
      const problem = connected === 0 ? ofOwner.find((seat) => seat.problem !== undefined)?.problem : undefined;
      const models = uids.flatMap((uid) => {
        const reports = this.#reportsOf(seats, uid);
        // Each seat has its own test rows, so all figures come from one.
        const measured = reports.filter((model) => (model.metrics ?? model.result) !== undefined);
        const { metrics, alone, result } = measured.find((model) => model.result !== undefined) ?? measured[0] ?? {};
        return (metrics ?? result) === undefined
          ? []
          : [{ uid, ...(metrics && { metrics }), ...(alone && { alone }), ...(result && { result }) }];
      });
      return {
        name,
        connected,
        ...(lastContact === 0 ? {} : { lastContact }),
        ...(problem === undefined ? {} : { problem: problem.slice(0, reportLimits.ownerProblem) }),
        models,
      };
    });
  }

  #owners(): ReadonlyMap<string, readonly Member[]> {
    return Map.groupBy(this.#options.roster.foreign(), ({ owner = '' }) => owner);
  }

  #reportsOf(seats: readonly Member[], uid: string): readonly ModelReport[] {
    return seats.flatMap(({ peerId }) => this.report(peerId)?.models.find((model) => model.uid === uid) ?? []);
  }
}
