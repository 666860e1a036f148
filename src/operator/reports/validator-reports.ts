import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../lib/base/index.ts';
import type { ObjectKey } from '../../lib/kube/index.ts';
import { Wakeups } from '../../lib/kube/index.ts';
import {
  type Charter,
  type CharterModel,
  factorsOfHeight,
  type Member,
  trainersOf,
} from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import {
  cappedWeights,
  decodeVotesMessage,
  type RatedVoter,
  type VotingMember,
  type VotingSet,
} from '../../network/trust/index.ts';
import { networkKey, networkOfKey } from '../objects/network-key.ts';
import { BatchedWakeups } from './batched-wakeups.ts';
import type { CertifiedVersion } from './certified-versions.ts';
import type { Conviction } from './confirmed-convictions.ts';
import { hasPassedMilestone } from './milestones.ts';
import { type Moment, NetworkReports, type Stakes } from './network-reports.ts';
import type { DoubleVote } from './proven-evidence.ts';
import type { ReceivedReport } from './received-report.ts';

/** A validator that has not reported counts as silent only after the operator has listened for this long. */
export const LISTEN_MS = 30_000;
/** An object is enqueued at most this often. */
const WAKE_EVERY_MS = 2_000;

interface Network {
  readonly namespace: string;
  /** The shards of a network are reconciled together, under this key. */
  readonly key: ObjectKey;
  readonly reports: NetworkReports;
  /** Voting sets that the charter names, by digest. */
  sets: ReadonlyMap<string, VotingSet>;
  /** When the operator began to listen. Monotonic ms. */
  readonly since: number;
  /** All objects were enqueued when the first {@link LISTEN_MS} had passed. */
  isSettled: boolean;
  /** When the shards were last enqueued. Monotonic ms. */
  shardsWokenAt: number;
}

/** A report that was just accepted. */
export interface NewReport {
  /** Namespace and name of the network. */
  readonly network: ObjectKey;
  readonly reports: NetworkReports;
  readonly from: Member;
  readonly report: Report;
  readonly before: Report | undefined;
}

/**
 * What validators report to the operator over the overlays. New reports enqueue the objects that they concern, each at most
 * every two seconds. Nothing here waits for a peer.
 */
export class ValidatorReports {
  readonly nodes = new Wakeups();
  readonly models = new Wakeups();
  /** By network: the shards of a network are reconciled together. */
  readonly shards = new Wakeups();
  readonly networks = new Wakeups();
  readonly #clock: Clock;
  /** By `namespace/network`. */
  readonly #networks = new Map<string, Network>();
  readonly #wakeups = new BatchedWakeups();
  readonly #listeners: ((news: NewReport, wakeups: BatchedWakeups) => void)[] = [];
  #cancelTimer: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Begins to accept reports of a network, or applies its new charter.
   * @param network `namespace/network`
   * @param sets the voting sets that the charter names, by digest
   */
  join(network: string, charter: Charter, sets: ReadonlyMap<string, VotingSet> = new Map(), stakes?: Stakes): void {
    const present = this.#networks.get(network);
    if (present !== undefined) {
      present.sets = sets;
      const isNew = present.reports.charter.seq !== charter.seq;
      present.reports.adopt(charter, stakes);
      // The fault tolerance of models depends on the voting sets.
      if (isNew)
        for (const { name } of charter.models) this.#wakeups.add(this.models, { namespace: present.namespace, name });
      return;
    }
    const slash = network.indexOf('/');
    const namespace = network.slice(0, slash);
    this.#networks.set(network, {
      namespace,
      key: networkKey(namespace, network.slice(slash + 1)),
      reports: new NetworkReports(charter, stakes),
      sets,
      since: this.#clock.monotonic(),
      isSettled: false,
      shardsWokenAt: Number.NEGATIVE_INFINITY,
    });
    this.#startTimer();
  }

  /** Tells a feature of each report. It can add objects to the next batch of reconciles. */
  subscribe(listener: (news: NewReport, wakeups: BatchedWakeups) => void): void {
    this.#listeners.push(listener);
  }

  /** Undefined unless the operator listens to this network. */
  of(network: string): NetworkReports | undefined {
    return this.#networks.get(network)?.reports;
  }

  /** Forgets a network that the operator has left. */
  leave(network: string): void {
    this.#networks.delete(network);
  }

  /** Stops the timer and forgets every network. */
  stop(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#networks.clear();
  }

  /** Takes a message of topic `reports`. @param from peer id of the member that signed it */
  onReport(network: string, report: Report, from: string): void {
    const state = this.#networks.get(network);
    const before = state?.reports.reportOf(from);
    const received = state?.reports.add(from, report, this.#now(), WAKE_EVERY_MS);
    if (state === undefined || received === undefined) return;
    // The voting sets and factors in the charter depend on these.
    const isAboutVotes =
      before?.votes !== report.votes ||
      before?.countsFactors !== report.countsFactors ||
      !isDeepStrictEqual(before?.closed, report.closed);
    if (isAboutVotes) this.#wakeups.add(this.networks, state.key);
    const { namespace, key, reports } = state;
    const news = { network: { namespace, name: networkOfKey(key) }, reports, from: received.from, report, before };
    for (const listener of this.#listeners) listener(news, this.#wakeups);
    if (received.isDue) this.#wakeups.add(this.nodes, { namespace, name: received.from.name });
    for (const { name } of received.convicted) this.#wakeups.add(this.nodes, { namespace, name });
    const uids = new Set(report.models.map(({ uid }) => uid));
    const models = state.reports.charter.models.filter(({ uid }) => uids.has(uid));
    for (const model of models) {
      const [earlier, now] = [before, report].map((one) => one?.models.find(({ uid }) => uid === model.uid));
      if (hasPassedMilestone(model, earlier, now)) this.models.wake({ namespace, name: model.name });
      else this.#wakeups.add(this.models, { namespace, name: model.name });
    }
    if (models.length > 0 || report.held.length > 0) this.#wakeShards(state, received.hasChanged);
  }

  /** Takes a message of topic `votes`. Only certificates matter here; their signatures are checked. */
  onVotes(network: string, bytes: Uint8Array): void {
    const state = this.#networks.get(network);
    if (state === undefined) return;
    const message = decodeVotesMessage(bytes);
    if (message.kind !== 'certificate') return;
    const { versions, charter } = state.reports;
    const model = versions.add(message.certificate, charter, state.sets, this.#clock.now());
    if (model !== undefined) this.#wakeups.add(this.models, { namespace: state.namespace, name: model.name });
  }

  /** Unix ms since when the operator listens to a network; undefined if it does not. */
  listeningSince(network: string): number | undefined {
    const state = this.#networks.get(network);
    const { wall, monotonic } = this.#now();
    return state === undefined ? undefined : wall - monotonic + state.since;
  }

  /** Whether the operator has listened for long enough to call a validator silent. */
  isListening(network: string): boolean {
    const state = this.#networks.get(network);
    return state !== undefined && this.#clock.monotonic() - state.since >= LISTEN_MS;
  }

  /** The last report of a validator. @param node name of the ValidatorNode */
  received(network: string, node: string): ReceivedReport | undefined {
    return this.#networks.get(network)?.reports.received(node, this.#now());
  }

  /** The double vote of a stake key; undefined if there is no evidence of one. */
  evidenceAgainst(network: string, publicKey: string): DoubleVote | undefined {
    return this.#networks.get(network)?.reports.evidenceAgainst(publicKey);
  }

  /** The false claim or forged answer of a stake key, if enough validators have confirmed it. */
  convictionOf(network: string, publicKey: string): Conviction | undefined {
    return this.#networks.get(network)?.reports.convictionOf(publicKey);
  }

  /** The newest certified version of a model, if one was reported. @param uid of the Model */
  version(network: string, uid: string): CertifiedVersion | undefined {
    const state = this.#networks.get(network);
    return state?.reports.version(uid, state.sets, this.#now());
  }

  /**
   * Who votes on the newest heights of a model, with the weights that count in certificates; undefined if that is not known.
   * @param uid of the Model
   */
  voters(network: string, uid: string): readonly (VotingMember & RatedVoter)[] | undefined {
    const state = this.#networks.get(network);
    const model = state?.reports.charter.models.find((one) => one.uid === uid);
    if (state === undefined || model === undefined) return undefined;
    // While the next set is not decided, the last one counts.
    const digest = model.voting?.findLast(({ set }) => set !== '')?.set;
    if (digest === undefined) return trainersOf([...state.reports.validators], model);
    const voters = state.sets.get(digest)?.voters;
    return voters && withFactors(voters, state.reports.charter, model);
  }

  /**
   * Who votes as training goes on. Voting sets change only as heights pass, so the last one of a finished model can name validators that have
   * left, and lack their successors. Undefined while no validator runs.
   */
  nextVoters(network: string, uid: string): readonly RatedVoter[] | undefined {
    const [reports, voters] = [this.of(network), this.voters(network, uid)];
    const model = reports?.charter.models.find((one) => one.uid === uid);
    if (reports === undefined || model === undefined || voters === undefined) return undefined;
    // The agreement names the seats.
    if (reports.charter.joint !== undefined) return voters;
    const trainers = trainersOf([...reports.validators], model).filter(({ weight }) => weight > 0);
    if (trainers.length === 0) return undefined;
    const keys = new Set(voters.map(({ stakeKey }) => stakeKey));
    const next = trainers.filter(
      ({ stakeKey, peerId }) =>
        keys.has(stakeKey) || (reports.reportOf(peerId) !== undefined && !reports.isConvicted(peerId)),
    );
    const isSame = next.length === keys.size && next.every(({ stakeKey }) => keys.has(stakeKey));
    return isSame ? voters : withFactors(cappedWeights(next), reports.charter, model);
  }

  #now(): Moment {
    return { wall: this.#clock.now(), monotonic: this.#clock.monotonic() };
  }

  /** Also without a change, but less often: free disk space and reputations drift without being flagged. */
  #wakeShards(state: Network, hasChanged: boolean): void {
    const now = this.#clock.monotonic();
    const isDue = now - state.shardsWokenAt >= Math.max(WAKE_EVERY_MS, state.reports.count * 10);
    if (!hasChanged && !isDue) return;
    state.shardsWokenAt = now;
    this.#wakeups.add(this.shards, state.key);
  }

  #startTimer(): void {
    if (this.#cancelTimer !== undefined) return;
    this.#cancelTimer = this.#clock.after(WAKE_EVERY_MS, () => {
      this.#cancelTimer = undefined;
      for (const [network, state] of this.#networks) this.#wakeForSilence(state, this.isListening(network));
      this.#wakeups.flush();
      if (this.#networks.size > 0) this.#startTimer();
    });
  }

  /** Silence sends no message, so a timer checks for it. All objects are enqueued once, when silence begins to count. */
  #wakeForSilence(state: Network, isListening: boolean): void {
    const { namespace, key, reports } = state;
    const isFirst = isListening && !state.isSettled;
    const silent = reports.newlySilent(this.#now());
    for (const { name } of isFirst ? reports.reporters : silent) this.#wakeups.add(this.nodes, { namespace, name });
    // The copies of a silent validator do not count.
    if (!isFirst && silent.length === 0) return;
    this.#wakeups.add(this.shards, key);
    for (const { name } of reports.charter.models) this.#wakeups.add(this.models, { namespace, name });
    if (!isFirst) return;
    state.isSettled = true;
    this.#wakeups.add(this.networks, key);
  }
}

function withFactors(
  voters: readonly VotingMember[],
  charter: Charter,
  model: CharterModel,
): readonly (VotingMember & RatedVoter)[] {
  const [factors] = factorsOfHeight(charter, model, Number.POSITIVE_INFINITY);
  return factors === undefined ? voters : voters.map((one) => ({ ...one, factor: factors.get(one.stakeKey) }));
}
