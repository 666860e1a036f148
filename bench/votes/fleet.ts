import {
  type Certificate,
  Certifier,
  type CertifyingMember,
  decodeVotesMessage,
  type SignedVote,
  StakeKey,
  type VotesMessage,
  verifyVote,
  voteDigest,
  votingSetOf,
} from '../../src/trust/index.ts';
import { versionOf } from './versions.ts';

const MODEL = 'model';
const EVERY_AGE = 100;
/** Time that a message takes to all validators, in simulated milliseconds. */
const GOSSIP_MS = 500;

/** The cost of certifying one version. */
export interface Height {
  /** Simulated time from the proposal until all validators had the certificate. */
  readonly seconds: number;
  /** CPU time of all validators, without signing and verifying signatures. */
  readonly protocolMilliseconds: number;
  /** CPU time for verifying all votes once, as each validator does. */
  readonly verifyMilliseconds: number;
  readonly certificate: Certificate;
}

interface Envelope {
  readonly from: string;
  readonly message: VotesMessage;
}

/**
 * Validators with real certifiers and real signatures in one process, and a network that delivers each message to everyone. Each signature is checked
 * once, and not by each validator again.
 */
export class VotingFleet {
  readonly #members: readonly CertifyingMember[];
  readonly #certifiers = new Map<string, Certifier>();
  readonly #checked = new Map<string, boolean>();
  #queue: Envelope[] = [];
  #now = 0;
  #signatures = 0;
  #verifying = 0;
  #age = 0;

  constructor(count: number) {
    const keys = Array.from({ length: count }, (_, index) => {
      const secret = Buffer.alloc(32, 1);
      secret.writeUInt32BE(index + 1, 28);
      return new StakeKey(secret);
    });
    this.#members = keys.map(({ publicKey }, index) => ({ peerId: `peer-${index}`, stakeKey: publicKey, weight: 1 }));
    const set = votingSetOf(this.#members);
    if (set === undefined) throw new RangeError('a fleet needs at least one validator');
    for (const [index, self] of this.#members.entries()) {
      const certifier = new Certifier({
        network: 'bench/default',
        self,
        members: () => this.#members,
        charterSeq: () => 1,
        rules: () => ({ everyAge: EVERY_AGE, quorum: '2/3', minimumVoters: 1 }),
        votingSet: () => ({ kind: 'set', digest: set.digest, set }),
        sign: async (vote) =>
          this.#timed('signatures', () => keys[index]?.sign(voteDigest(vote)) ?? new Uint8Array(64)),
        publish: async (bytes) => void this.#queue.push({ from: self.peerId, message: decodeVotesMessage(bytes) }),
        propose: async (_model, height) => versionOf(height),
        score: async () => 'accept',
        clock: { now: () => this.#now },
        onCertified: () => undefined,
        fetch: async (peer, model) => this.#certifiers.get(peer)?.latest(model),
        verify: (signed) => this.#verify(signed),
      });
      this.#certifiers.set(self.peerId, certifier);
    }
  }

  /** Advances the model to the next height, and waits until all validators have a certificate for it. */
  async certifyNext(): Promise<Height> {
    this.#age += EVERY_AGE;
    const [start, before] = [this.#now, process.cpuUsage().user];
    this.#signatures = 0;
    this.#verifying = 0;
    for (const certifier of this.#certifiers.values()) certifier.advance(MODEL, this.#age);
    while (!this.#isCertified()) {
      this.#now += GOSSIP_MS;
      if (this.#now - start > 120_000)
        throw new Error(`no certificate for age ${this.#age} after two simulated minutes`);
      await this.#deliver();
      if (this.#now % 1_000 === 0) for (const certifier of this.#certifiers.values()) certifier.tick();
    }
    const certificate = [...this.#certifiers.values()][0]?.latest(MODEL);
    if (certificate === undefined) throw new Error('the first validator has no certificate');
    return {
      seconds: (this.#now - start) / 1_000,
      protocolMilliseconds: (process.cpuUsage().user - before) / 1_000 - this.#signatures - this.#verifying,
      verifyMilliseconds: this.#verifying,
      certificate,
    };
  }

  #isCertified(): boolean {
    return [...this.#certifiers.values()].every((certifier) => certifier.latest(MODEL)?.age === this.#age);
  }

  async #deliver(): Promise<void> {
    for (const certifier of this.#certifiers.values()) await certifier.idle();
    const queue = this.#queue;
    this.#queue = [];
    for (const { from, message } of queue)
      for (const [peer, certifier] of this.#certifiers) if (peer !== from) certifier.receive(message, from);
  }

  #verify(signed: SignedVote): boolean {
    const id = `${signed.vote.voter} ${signed.vote.age} ${signed.vote.version} ${signed.signature[0]} ${signed.signature[63]}`;
    let isValid = this.#checked.get(id);
    if (isValid === undefined) {
      isValid = this.#timed('verifying', () => verifyVote(signed));
      this.#checked.set(id, isValid);
    }
    return isValid;
  }

  #timed<T>(what: 'signatures' | 'verifying', run: () => T): T {
    const start = process.cpuUsage().user;
    const result = run();
    const took = (process.cpuUsage().user - start) / 1_000;
    if (what === 'signatures') this.#signatures += took;
    else this.#verifying += took;
    return result;
  }
}
