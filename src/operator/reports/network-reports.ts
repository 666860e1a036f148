import { isDeepStrictEqual } from 'node:util';
import { type Charter, localMembers, type Member } from '../../network/membership/index.ts';
import { type FullReport, ModelsInTurn, type Report } from '../../network/overlay/index.ts';
import { convicted, type Evidence, NEUTRAL, type VotingSet } from '../../network/trust/index.ts';
import { statusIntervalMs } from '../reconcile/numbers.ts';
import { type CertifiedVersion, CertifiedVersions } from './certified-versions.ts';
import { ConfirmedConvictions, type Conviction } from './confirmed-convictions.ts';
import { type DoubleVote, ProvenEvidence } from './proven-evidence.ts';
import { type ReceivedReport, type Reputation, STALE_MS } from './received-report.ts';
import { ReportGenerations, type SpecSince, specsOf } from './report-generations.ts';
import { Reputations } from './reputations.ts';

/** How long a model is kept after a validator last reported it. With 256 models, each is reported about once a minute. */
const KEPT_MS = 120_000;

/** Times are on the monotonic clock, so that a step of the wall clock does not make a validator look silent. */
interface StoredReport {
  readonly report: FullReport;
  readonly models: ModelsInTurn;
  readonly generations: ReportGenerations;
  readonly receivedAt: number;
  /** Since when it reports no peers; undefined if it has some. */
  readonly aloneSince: number | undefined;
  /** When the age of each model last grew, by the model's uid. */
  readonly trainedAt: ReadonlyMap<string, number>;
  /** When its ValidatorNode was last enqueued. */
  readonly wokenAt: number;
  isKnownSilent: boolean;
}

/** Both clocks at one moment, ms. */
export interface Moment {
  readonly wall: number;
  readonly monotonic: number;
}

/** What a report means for the controllers. */
export interface ReportOutcome {
  readonly from: Member;
  /** Something changed besides measured numbers. */
  readonly hasChanged: boolean;
  /** The ValidatorNode should be reconciled: after a change, and periodically for measurements. */
  readonly isDue: boolean;
  /** Validators against which it has evidence that is new. */
  readonly convicted: readonly Member[];
}

/** Stakes by peer id. A charter with a fixed voting set has other weights. */
export type Stakes = ReadonlyMap<string, number>;

/** The validators of a charter, without the seats of other owners, and with their stakes as weights. */
interface Members {
  readonly charter: Charter;
  /** By peer id. */
  readonly validators: ReadonlyMap<string, Member>;
  /** Those and the servers, by peer id. */
  readonly reporters: ReadonlyMap<string, Member>;
  /** By name. */
  readonly peerIds: ReadonlyMap<string, string>;
}

function membersOf(charter: Charter, stakes?: Stakes): Members {
  const validators = localMembers(charter)
    .filter(({ role }) => role === 'validator')
    .map((member) => (stakes === undefined ? member : { ...member, weight: stakes.get(member.peerId) ?? 1 }));
  const reporters = [...validators, ...charter.members.filter(({ role }) => role === 'server')];
  return {
    charter,
    validators: new Map(validators.map((member) => [member.peerId, member])),
    reporters: new Map(reporters.map((member) => [member.peerId, member])),
    peerIds: new Map(reporters.map(({ name, peerId }) => [name, peerId])),
  };
}

/**
 * The last report of each validator of one network. A report counts for the member whose key signed it, whatever name it
 * contains; reports of others are ignored.
 */
export class NetworkReports {
  readonly versions = new CertifiedVersions();
  readonly #reputations: Reputations;
  readonly #evidence = new ProvenEvidence();
  readonly #convictions = new ConfirmedConvictions();
  /** By peer id. */
  readonly #last = new Map<string, StoredReport>();
  #members: Members;
  #specs: ReadonlyMap<string, SpecSince>;

  constructor(charter: Charter, stakes?: Stakes) {
    this.#members = membersOf(charter, stakes);
    this.#specs = specsOf(charter);
    this.#reputations = new Reputations(this.#members.validators);
  }

  get charter(): Charter {
    return this.#members.charter;
  }

  get validators(): Iterable<Member> {
    return this.#members.validators.values();
  }

  get reporters(): Iterable<Member> {
    return this.#members.reporters.values();
  }

  /** Applies a new charter, and forgets the reports of validators that are not in it. */
  adopt(charter: Charter, stakes?: Stakes): void {
    this.versions.forgetLost(this.charter, charter);
    this.#specs = specsOf(charter, this.#specs);
    this.#members = membersOf(charter, stakes);
    this.#reputations.adopt(this.#members.validators);
    this.#evidence.adopt(charter);
    this.#convictions.adopt(this.#members.validators);
    for (const peerId of this.#last.keys()) if (!this.#members.reporters.has(peerId)) this.#last.delete(peerId);
  }

  /** Validators that have reported. */
  get count(): number {
    return this.#last.size;
  }

  /**
   * Takes a report, unless it is not from a validator or server of the charter.
   * @param everyMs minimum interval between reconciles that only measurements cause
   */
  add(peerId: string, sent: Report, now: Moment, everyMs: number): ReportOutcome | undefined {
    const from = this.#members.reporters.get(peerId);
    if (from === undefined) return undefined;
    const before = this.#last.get(peerId);
    const models = before?.models ?? new ModelsInTurn(KEPT_MS);
    const generations = before?.generations ?? new ReportGenerations();
    const report = generations.complete(models.complete(sent, now.monotonic), this.#specs, now.monotonic);
    const guilty = new Set([
      ...this.#evidence.add(report.evidence ?? [], this.charter),
      ...this.#convictions.add(peerId, report.convictions ?? [], this.#members, (one) => this.isConvicted(one)),
    ]);
    if (from.role === 'validator' && !this.isConvicted(peerId)) this.#reputations.add(peerId, report.reputation);
    const hasChanged =
      before === undefined ||
      before.isKnownSilent ||
      !isDeepStrictEqual(withoutNumbers(before.report), withoutNumbers(report));
    const isDue = hasChanged || now.monotonic - before.wokenAt >= statusIntervalMs(this.#last.size, everyMs);
    this.#last.set(peerId, {
      report,
      models,
      generations,
      receivedAt: now.monotonic,
      aloneSince: report.peers > 0 ? undefined : (before?.aloneSince ?? now.monotonic),
      trainedAt: growth(report, before, now.monotonic),
      wokenAt: isDue ? now.monotonic : before.wokenAt,
      isKnownSilent: false,
    });
    const convicted = guilty.size === 0 ? [] : [...this.validators].filter(({ stakeKey }) => guilty.has(stakeKey));
    for (const one of convicted) this.#reputations.forget(one.peerId);
    return { from, hasChanged, isDue, convicted };
  }

  reportOf(peerId: string): FullReport | undefined {
    return this.#last.get(peerId)?.report;
  }

  /**
   * The newest certified version of a model, if one was reported.
   * @param uid of the Model
   * @param sets the voting sets that the charter names, by digest
   */
  version(
    uid: string,
    sets: ReadonlyMap<string, VotingSet>,
    { wall, monotonic }: Moment,
  ): CertifiedVersion | undefined {
    return this.versions.newest(uid, { ...this.charter, members: [...this.validators] }, sets, (peerId) => {
      const last = this.#last.get(peerId);
      return last && { report: last.report, at: wall - monotonic + last.receivedAt };
    });
  }

  /** The last report of a validator, with its reputation. @param name of the ValidatorNode */
  received(name: string, now: Moment): ReceivedReport | undefined {
    const peerId = this.#members.peerIds.get(name);
    const last = peerId === undefined ? undefined : this.#last.get(peerId);
    if (peerId === undefined || last === undefined) return undefined;
    const wall = now.wall - now.monotonic;
    return {
      report: last.report,
      at: wall + last.receivedAt,
      aloneSince: last.aloneSince === undefined ? undefined : wall + last.aloneSince,
      trainedAt: new Map([...last.trainedAt].map(([uid, at]) => [uid, wall + at])),
      reputation: this.#reputationOf(peerId),
    };
  }

  /** The double vote of a stake key; undefined if there is no evidence of one. */
  evidenceAgainst(publicKey: string): DoubleVote | undefined {
    return this.#evidence.against(publicKey);
  }

  /** The proofs of all double votes of members, also of the seats of other owners. */
  get doubleVotes(): readonly Evidence[] {
    return this.#evidence.all;
  }

  convictionOf(publicKey: string): Conviction | undefined {
    return this.#convictions.against(publicKey);
  }

  /** Whether there is evidence of any kind against a validator. What it says about others does not count then. */
  isConvicted(peerId: string): boolean {
    const stakeKey = this.#members.validators.get(peerId)?.stakeKey ?? '';
    return (this.evidenceAgainst(stakeKey) ?? this.convictionOf(stakeKey)) !== undefined;
  }

  /** Evidence needs no majority: whatever the others say, it counts at once. */
  #reputationOf(peerId: string): Reputation | undefined {
    const rated = this.#reputations.of(peerId);
    if (!this.isConvicted(peerId)) return rated;
    return convicted(rated ?? { storage: NEUTRAL, learning: NEUTRAL, interactions: NEUTRAL });
  }

  isSilent(peerId: string): boolean {
    return this.#last.get(peerId)?.isKnownSilent ?? true;
  }

  /** Validators that have become silent since the last call. */
  newlySilent(now: Moment): readonly Member[] {
    return [...this.reporters].filter(({ peerId }) => {
      const last = this.#last.get(peerId);
      if (last === undefined || last.isKnownSilent || now.monotonic - last.receivedAt <= STALE_MS) return false;
      last.isKnownSilent = true;
      return true;
    });
  }
}

/** What controllers act on at once: all of a report but the numbers that change all the time. */
const withoutNumbers = ({ backend, peers, models, held, problems }: Report): unknown => [
  backend,
  peers > 0,
  models.map(({ uid, age, certified, problem, loading, unaudited, serves, heldBack, givenUp, upload, hasEnded }) => [
    uid,
    age > 0,
    certified,
    problem,
    loading,
    unaudited,
    serves,
    heldBack?.state,
    givenUp,
    upload,
    hasEnded,
  ]),
  models.map(({ awaitsCertificate, lacksOwnFile }) => [awaitsCertificate, lacksOwnFile]),
  held,
  problems,
];

/** When the age of each model last grew, or its code joined. In a first report, an age above zero counts as growth. */
function growth(report: Report, before: StoredReport | undefined, now: number): ReadonlyMap<string, number> {
  return new Map(
    report.models.flatMap((model) => {
      const { uid, age } = model;
      const earlier = before?.report.models.find((one) => one.uid === uid);
      const hasJoined = hasWorkingCode(model) && !hasWorkingCode(earlier);
      const at = hasJoined || age > (earlier?.age ?? 0) ? now : before?.trainedAt.get(uid);
      return at === undefined ? [] : [[uid, at] as const];
    }),
  );
}

const hasWorkingCode = (model: Report['models'][number] | undefined): boolean =>
  model?.firstAge !== undefined && model.problem === undefined;
