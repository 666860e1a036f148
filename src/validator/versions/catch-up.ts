import type { Logger } from 'pino';
import type { Snapshot } from '../../ml/learning/index.ts';
import { FetchStalledError } from '../../network/chunks/index.ts';
import { type CharterModel, isVouchedFor } from '../../network/membership/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import {
  type Certificate,
  type CertifyingMember,
  cappedWeights,
  type QuorumRules,
  type VotingSet,
  verifyCertificate,
  weightOf,
} from '../../network/trust/index.ts';
import { askLatest } from './ask-latest.ts';

/** How long a starting validator waits for a certified version without any progress. */
const IDLE_TIMEOUT_MS = 8_000;
/** The same if the charter names a version. Connecting to its holders can take that long on a busy network. */
const VOUCHED_IDLE_TIMEOUT_MS = 60_000;
const POLL_MS = 200;
/** After this time, a failed fetch is not retried. */
const LAST_ATTEMPT_MS = 600_000;

export interface CatchUpOptions {
  readonly overlay: Pick<Overlay, 'peerId' | 'request'>;
  /** The newest certificate of a model that is known here. */
  readonly latest: (uid: string) => Certificate | undefined;
  /** Called with a newer certificate. It is good enough to start from; the certifier decides whether it counts as certified. */
  readonly onNewer: (certificate: Certificate) => void;
  readonly validators: () => readonly CertifyingMember[];
  /** All that may know a certificate, although they do not vote. Default: the validators. */
  readonly keepers?: (() => readonly Pick<CertifyingMember, 'peerId'>[]) | undefined;
  /** The voting set of a height of a model, where the charter names one and it is known here. */
  readonly votingSet: (uid: string, height: number) => VotingSet | undefined;
  readonly peers: () => readonly string[];
  /** Whether it is known that nobody can send a version. */
  readonly isLost?: (version: string) => boolean;
  /** Fetches a version and assembles its weights; undefined if it is withdrawn. Rejects when nothing arrives any more. */
  readonly open: (certificate: Certificate, signal: AbortSignal) => Promise<Snapshot | undefined>;
  readonly sleep: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly log: Logger;
}

/**
 * Fetches the newest certified version whose age is above `age`; undefined where neighbours know none, or cannot send it. A
 * version can be deleted while it is fetched, because newer ones exist: then the newest is asked for again.
 * It waits as long as there is progress. A validator that is alone in its network does not wait.
 */
export async function catchUp(
  model: CharterModel,
  age: number,
  options: CatchUpOptions,
  signal: AbortSignal,
): Promise<Snapshot | undefined> {
  const { monotonic, sleep, open, log } = options;
  const isVouched = (model.certified?.age ?? 0) > age && model.isLost !== true;
  const lastAttempt = monotonic() + LAST_ATTEMPT_MS;
  const idle = new IdleTimeout(isVouched ? VOUCHED_IDLE_TIMEOUT_MS : IDLE_TIMEOUT_MS, monotonic);
  for (let known = options.latest(model.uid); ; known = undefined) {
    const certificate = await newest(model, { idle, isVouched, known }, options, signal);
    if (certificate === undefined && isVouched)
      log.warn('no neighbour has sent a valid certificate; learning from neighbours instead');
    if (certificate === undefined || certificate.age <= age || options.isLost?.(certificate.version)) return undefined;
    try {
      return await open(certificate, signal);
    } catch (error) {
      if (signal.aborted) throw error;
      // Once for each version: the fetch was slow, or the fleet has deleted this version because it has a newer one.
      if (error instanceof FetchStalledError) idle.progress(`attempt to fetch ${certificate.version}`);
      const [isOver, { version }] = [idle.isOver || monotonic() >= lastAttempt, certificate];
      const then = isOver ? 'learning from neighbours instead' : 'asking for the newest one again';
      log.warn({ err: error, version }, `could not fetch the certified version; ${then}`);
      if (isOver) return undefined;
    }
    await sleep(POLL_MS, signal);
  }
}

/** A timeout that restarts whenever there is progress. */
class IdleTimeout {
  readonly #milliseconds: number;
  readonly #monotonic: () => number;
  readonly #seen = new Set<string>();
  #end: number;

  constructor(milliseconds: number, monotonic: () => number) {
    this.#milliseconds = milliseconds;
    this.#monotonic = monotonic;
    this.#end = monotonic() + milliseconds;
  }

  get isOver(): boolean {
    return this.#monotonic() >= this.#end;
  }

  /** Records an event. Each distinct event counts as progress once. */
  progress(what: string): void {
    if (this.#seen.has(what)) return;
    this.#seen.add(what);
    this.#end = this.#monotonic() + this.#milliseconds;
  }
}

interface Search {
  readonly idle: IdleTimeout;
  /** Whether the charter names a newer version. */
  readonly isVouched: boolean;
  /** Only newer certificates than this count; undefined: any. */
  readonly known: Certificate | undefined;
}

/**
 * The newest certificate that can be trusted. Asks neighbours until one knows a newer certificate, or enough of them know none, or
 * the timeout expires: the first neighbours of a new validator may be new too. Enough are more than half, because two thirds know a
 * certified version; or all, where the charter names a version and half of the fleet may be new. A neighbour whose certificate needs a
 * voting set that is not known yet is asked again: the arrival of this validator changes the sets, and closes heights meanwhile.
 */
async function newest(
  model: CharterModel,
  { idle, isVouched, known }: Search,
  options: CatchUpOptions,
  signal: AbortSignal,
): Promise<Certificate | undefined> {
  const { overlay, peers, validators, keepers = validators, votingSet, latest, onNewer, sleep } = options;
  const answered = new Set<string>();
  for (;;) {
    const others = keepers().filter(({ peerId }) => peerId !== overlay.peerId).length;
    const connected = peers();
    for (const peer of connected) idle.progress(`connection to ${peer}`);
    const asked = connected.filter((peer) => !answered.has(peer));
    let best = latest(model.uid);
    for (const answer of await Promise.all(asked.map((peer) => ask(peer, model, options, signal)))) {
      if (answer === undefined) continue;
      answered.add(answer.peer);
      idle.progress(`answer of ${answer.peer}`);
      const { certificate } = answer;
      if (certificate === undefined || certificate.model !== model.uid || certificate.age <= (best?.age ?? 0)) continue;
      const set = votingSet(certificate.model, certificate.age);
      if (isVouchedFor(certificate, model) || isTrusted(certificate, validators(), model.spec.versions, set))
        best = certificate;
      else if (certificate.v === 2 && certificate.set !== set?.digest) answered.delete(answer.peer);
    }
    if (best !== undefined && best !== known) {
      onNewer(best);
      return best;
    }
    const isEnough = isVouched ? answered.size >= others : answered.size * 2 > others;
    if (others === 0 || isEnough || idle.isOver) return best;
    await sleep(POLL_MS, signal);
  }
}

/**
 * Whether a validator may start from this version: the quorum signed it, or, after the fleet has grown, validators with more than
 * a third of today's weight did. Then at least one honest validator has evaluated it, as long as less than a third are dishonest.
 * A certificate of version 2 does not depend on today's members.
 */
function isTrusted(
  certificate: Certificate,
  members: readonly CertifyingMember[],
  rules: QuorumRules,
  set: VotingSet | undefined,
): boolean {
  // Votes of version 1 count with the whole stake, but only for heights without a voting set.
  if (certificate.v === 1 && set !== undefined) return false;
  if (verifyCertificate(certificate, members, rules, { set }).ok) return true;
  if (certificate.v === 2) return false;
  const voters = new Set(certificate.signatures.map(({ voter }) => voter));
  const all = cappedWeights(members);
  const signers = all.filter(({ stakeKey }) => voters.has(stakeKey));
  return (
    weightOf(signers) * 3n > weightOf(all) && verifyCertificate(certificate, signers, { ...rules, quorum: '1/1' }).ok
  );
}

/** The newest certificate of a neighbour; undefined where it does not answer and may be asked again. */
async function ask(
  peer: string,
  model: CharterModel,
  { overlay, log }: CatchUpOptions,
  signal: AbortSignal,
): Promise<{ readonly peer: string; readonly certificate: Certificate | undefined } | undefined> {
  try {
    return { peer, certificate: await askLatest(overlay, peer, model.uid, signal) };
  } catch (error) {
    log.debug({ err: error, peer }, 'a neighbour did not answer which version is the newest');
    return undefined;
  }
}
