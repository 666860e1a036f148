/** Validators that decide on their histories, without processes: each round, all of them hear the last opinions of those that run. */
import type { Gate } from '../../../../src/api/index.ts';
import { nextHistory } from '../../../../src/validator/history/next-history.ts';
import type { HistoryWorld, Opinion } from '../../../../src/validator/history/types.ts';
import { opinionOf } from '../../../../src/validator/history/verdict.ts';
import { EMPTY_HISTORY, type History } from '../../../../src/validator/volume/history-store.ts';

interface Version {
  readonly age: number;
  readonly data: string;
  readonly accuracy: number;
  /** False if its data were replaced before anybody measured it. */
  readonly isMeasured?: boolean;
}

export interface Member {
  history: History;
  trains: boolean;
  isUp: boolean;
  opinion?: Omit<Opinion, 'weight'> | undefined;
  /** What it measures instead of the true accuracy, as with rows of its own. */
  accuracy?: number;
}

export class Fleet {
  readonly members: Member[];
  readonly lost = new Set<string>();
  gate: Gate | undefined;
  pinned: number | undefined;
  ownDataAge: number | undefined;
  chartered: HistoryWorld['chartered'];
  /** Data that the spec names, and that no version was trained on yet. */
  nextData: string | undefined;
  /** The served version on the rows of the newest one. */
  servedNow: ReturnType<HistoryWorld['presentScoreOf']> = 'none';
  length = 3;
  readonly #versions: Version[] = [];

  constructor(gate: Gate | undefined, trainers = 3, servers = 1) {
    this.gate = gate;
    this.members = Array.from({ length: trainers + servers }, (_, index) => ({
      history: EMPTY_HISTORY,
      trains: index < trainers,
      isUp: true,
    }));
  }

  /** Certifies the next best version, 100 updates after the last. @returns its number */
  certify(data: string, accuracy: number, isMeasured = true): number {
    this.nextData = undefined;
    const age = 100 * (this.#versions.length + 1);
    this.#versions.push({ age, data, accuracy, isMeasured });
    this.settle();
    return age;
  }

  /** Changes the spec. Reports about the earlier generation no longer count. */
  change(spec: Partial<Pick<Fleet, 'gate' | 'pinned' | 'nextData'>>): void {
    Object.assign(this, spec);
    for (const member of this.members) member.opinion = undefined;
    this.settle();
  }

  settle(rounds = 3): void {
    for (let round = 0; round < rounds; round++) for (const member of this.#running()) this.step(member);
  }

  step(member: Member, more: Partial<HistoryWorld> = {}): void {
    const world = { ...this.#worldOf(member), ...more };
    member.history = nextHistory(member.history, world);
    member.opinion = member.trains ? opinionOf(member.history, world) : undefined;
  }

  /** The numbers of the versions that running members have approved, each once. */
  get approved(): readonly (number | undefined)[] {
    return [...new Set(this.#running().map(({ history }) => history.approved?.age))];
  }

  get earlier(): readonly number[] {
    return this.members[0]!.history.earlier.map(({ age }) => age);
  }

  get heldBack(): Opinion['heldBack'] {
    return this.members[0]!.opinion?.heldBack;
  }

  #running(): readonly Member[] {
    return this.members.filter(({ isUp }) => isUp);
  }

  #worldOf(member: Member): HistoryWorld {
    const newest = this.#versions.at(-1)!;
    const value = member.accuracy ?? newest.accuracy;
    const isMeasured = member.trains && newest.isMeasured;
    return {
      gate: this.gate,
      length: this.length,
      candidate: {
        version: {
          cid: `v${newest.age}`,
          age: newest.age,
          ...(isMeasured && { lead: { metric: 'balancedAccuracy', value, baseline: 0.5 } }),
        },
        runDigest: newest.data,
        validationLoss: 1 - newest.accuracy,
        score: isMeasured ? { metrics: { balancedAccuracy: value }, baseline: { balancedAccuracy: 0.5 } } : undefined,
      },
      pinned: this.pinned === undefined ? undefined : { cid: `v${this.pinned}`, age: this.pinned },
      presentScoreOf: () => this.servedNow,
      isOfPresentData: (this.nextData ?? newest.data) === newest.data,
      newestAge: newest.age,
      isPinned: this.pinned !== undefined,
      ownDataAge: member.trains ? this.ownDataAge : undefined,
      otherOwnDataAges: this.ownDataAge === undefined ? [] : [this.ownDataAge],
      hasOwnProbe: this.ownDataAge !== undefined,
      opinions: this.#running().flatMap((one) => (one !== member && one.opinion ? { ...one.opinion, weight: 1 } : [])),
      ownWeight: member.trains ? 1n : 0n,
      totalWeight: BigInt(this.members.filter(({ trains }) => trains).length),
      isListening: false,
      chartered: this.chartered,
      runDigestOf: (cid) => this.#versions.find(({ age }) => `v${age}` === cid)?.data,
      isLost: (cid) => this.lost.has(cid),
      now: newest.age,
    };
  }
}
