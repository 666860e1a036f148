import type { Logger } from 'pino';
import { REASONS } from '../../api/index.ts';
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
import { ResumeError } from '../learn/run/first-weights.ts';
import { askLatest } from './ask-latest.ts';

/** How long a starting validator waits for a certified version without any progress. */
const IDLE_TIMEOUT_MS = 8_000;
/** The same if the charter names a version. Connecting to its holders can take that long on a busy network. */
const VOUCHED_IDLE_TIMEOUT_MS = 60_000;
/** How long it waits for the manifest of a version without a certificate. A loss is confirmed sooner: see gone-versions.ts. */
const MANIFEST_TIMEOUT_MS = 20_000;
const POLL_MS = 200;
/** After this time, a failed fetch is not retried. */
const LAST_ATTEMPT_MS = 600_000;

type Version = Pick<Certificate, 'version' | 'age'>;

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
  /** See CertifierOptions.isOfEarlierSet. */
  readonly isOfEarlierSet?: ((certificate: Certificate, latest: Certificate | undefined) => boolean) | undefined;
  readonly peers: () => readonly string[];
  /** The version that the newest charter names, unless it calls it lost. The authority has signed that, so it needs no certificate. */
  readonly named: () => Version | undefined;
  /** Replicas fetches the manifest of the named version as soon as a peer has it. */
  readonly hasManifest: (version: string) => boolean;
  /** Whether a validator without weights may start although it cannot get the version. */
  readonly mayStartWithout: () => boolean;
  /** Whether it is known that nobody can send a version. */
  readonly isLost?: (version: string) => boolean;
  /** Fetches a version and assembles its weights; undefined if it is withdrawn. Rejects when nothing arrives any more. */
  readonly open: (version: Version, signal: AbortSignal) => Promise<Snapshot | undefined>;
  readonly sleep: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly log: Logger;
}

/**
 * Fetches the newest certified version whose age is above `age`; undefined where neighbours know none, or cannot send it. A
 * version can be deleted while it is fetched, because newer ones exist: then the newest is asked for again.
 * It waits as long as there is progress. A validator that is alone in its network waits for no certificate.
 * @throws ResumeError if the validator has no weights, and cannot get a version that may still exist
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
    const named = await namedAbove(Math.max(age, certificate?.age ?? 0), options, signal);
    const proven = certificate && options.isLost?.(certificate.version) ? undefined : certificate;
    const wanted = named !== undefined && options.hasManifest(named.version) ? named : (proven ?? named);
    if (wanted === undefined || wanted.age <= age) return undefined;
    const { version } = wanted;
    if (wanted !== certificate) {
      if (!options.hasManifest(version)) return giveUp(wanted, age, options);
      log.info({ version }, 'no neighbour has sent a valid certificate; using the version that the charter names');
    }
    try {
      return await open(wanted, signal);
    } catch (error) {
      if (signal.aborted) throw error;
      // Once for each version: the fetch was slow, or the fleet has deleted this version because it has a newer one.
      if (error instanceof FetchStalledError) idle.progress(`attempt to fetch ${version}`);
      if (idle.isOver || monotonic() >= lastAttempt) return giveUp(wanted, age, options, error);
      log.warn({ err: error, version }, 'could not fetch the certified version; asking for the newest one again');
    }
    await sleep(POLL_MS, signal);
  }
}

/** The version that the charter names, unless it is lost or not above `age`. It waits a while for its manifest, or for the news of its loss. */
async function namedAbove(age: number, options: CatchUpOptions, signal: AbortSignal): Promise<Version | undefined> {
  const { monotonic, sleep } = options;
  const end = monotonic() + MANIFEST_TIMEOUT_MS;
  for (;;) {
    const named = options.named();
    if (named === undefined || named.age <= age || options.isLost?.(named.version)) return undefined;
    if (options.hasManifest(named.version) || monotonic() >= end) return named;
    await sleep(POLL_MS, signal);
  }
}

/** Goes on without a version that could not be fetched. @throws if fresh weights would then take its place */
function giveUp({ version, age }: Version, ownAge: number, options: CatchUpOptions, error?: unknown): undefined {
  if (ownAge > 0 || options.isLost?.(version) || options.mayStartWithout()) {
    options.log.warn(
      { err: error, version },
      'could not fetch the certified version; learning from neighbours instead',
    );
    return undefined;
  }
  if (error !== undefined && !(error instanceof FetchStalledError)) throw error;
  throw new ResumeError(
    REASONS.VersionNotFound,
    `Training waits for version ${age}, which no connected validator sends. Start the validators that are down. ` +
      'If their volumes are gone, delete them: training then starts again from the beginning.',
  );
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
 * certified version; or all, where the charter names a version that has no certificate here, since half of the fleet may be new. A neighbour whose certificate needs a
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
      const isKnown = isVouchedFor(certificate, model) || options.isOfEarlierSet?.(certificate, best);
      if (isKnown || isTrusted(certificate, validators(), model.spec.versions, set)) best = certificate;
      else if (certificate.v === 2 && certificate.set !== set?.digest) answered.delete(answer.peer);
    }
    if (best !== undefined && best !== known) {
      onNewer(best);
      return best;
    }
    const lacksNamed = isVouched && (best?.age ?? 0) < (model.certified?.age ?? 0);
    const isEnough = lacksNamed ? answered.size >= others : answered.size * 2 > others;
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
