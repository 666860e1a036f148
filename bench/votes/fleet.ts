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
} from '../../src/network/trust/index.ts';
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
  /** The messages of all validators. */
  readonly published: readonly Uint8Array[];
}

export interface FleetOptions {
  /** The factor of each validator, in percent. Default: none. */
  readonly factors?: readonly number[];
  /** If false, votes have no real signatures, which take almost all of the time. */
  readonly isSigned?: boolean;
}

/** What goes wrong at one height. Validators are named by their index. */
export interface Trouble {
  readonly offline?: ReadonlySet<number>;
  /** These count the stake alone, as release 0.2.0 does. */
  readonly ignoring?: ReadonlySet<number>;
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
  #published: Uint8Array[] = [];
  #now = 0;
  #signatures = 0;
  #verifying = 0;
  #age = 0;
  #trouble: Trouble = {};

  constructor(count: number, { factors, isSigned = true }: FleetOptions = {}) {
    const keys = Array.from({ length: count }, (_, index) => {
      const secret = Buffer.alloc(32, 1);
      secret.writeUInt32BE(index + 1, 28);
      return new StakeKey(secret);
    });
    this.#members = keys.map(({ publicKey }, index) => ({ peerId: `peer-${index}`, stakeKey: publicKey, weight: 1 }));
    const set = votingSetOf(this.#members);
    if (set === undefined) throw new RangeError('a fleet needs at least one validator');
    const tables = factors ? [new Map(keys.map(({ publicKey }, index) => [publicKey, factors[index] ?? 100]))] : [];
    for (const [index, self] of this.#members.entries()) {
      const certifier = new Certifier({
        network: 'bench/default',
        self,
        members: () => this.#members,
        charterSeq: () => 1,
        rules: () => ({ everyAge: EVERY_AGE, quorum: '2/3', minimumVoters: 1 }),
        votingSet: () => ({ kind: 'set', digest: set.digest, set }),
        factors: () => (this.#trouble.ignoring?.has(index) ? [] : tables),
        sign: async (vote) =>
          this.#timed(
            'signatures',
            () => (isSigned ? keys[index]?.sign(voteDigest(vote)) : undefined) ?? new Uint8Array(64),
          ),
        publish: async (bytes) => {
          this.#published.push(bytes);
          this.#queue.push({ from: self.peerId, message: decodeVotesMessage(bytes) });
        },
        propose: async (_model, height) => versionOf(height * count + index),
        score: async () => 'accept',
        clock: { now: () => this.#now },
        onCertified: () => undefined,
        fetch: async (peer, model) => this.#certifiers.get(peer)?.latest(model),
        verify: (signed) => !isSigned || this.#verify(signed),
      });
      this.#certifiers.set(self.peerId, certifier);
    }
  }

  /** Advances the model to the next height, and waits until all that are online have a certificate. Undefined if they have none after two minutes. */
  async certifyNext(trouble: Trouble = {}): Promise<Height | undefined> {
    this.#trouble = trouble;
    const online = new Map([...this.#certifiers].filter((_, index) => trouble.offline?.has(index) !== true));
    this.#age += EVERY_AGE;
    const [start, before] = [this.#now, process.cpuUsage().user];
    this.#published = [];
    this.#signatures = 0;
    this.#verifying = 0;
    for (const certifier of online.values()) certifier.advance(MODEL, this.#age);
    while (![...online.values()].every((certifier) => certifier.latest(MODEL)?.age === this.#age)) {
      this.#now += GOSSIP_MS;
      if (this.#now - start > 120_000) return undefined;
      await this.#deliver(online);
      if (this.#now % 1_000 === 0) for (const certifier of online.values()) certifier.tick();
    }
    const certificate = [...online.values()][0]?.latest(MODEL);
    if (certificate === undefined) throw new Error('the first validator has no certificate');
    return {
      seconds: (this.#now - start) / 1_000,
      protocolMilliseconds: (process.cpuUsage().user - before) / 1_000 - this.#signatures - this.#verifying,
      verifyMilliseconds: this.#verifying,
      certificate,
      published: this.#published,
    };
  }

  async #deliver(online: ReadonlyMap<string, Certifier>): Promise<void> {
    for (const certifier of online.values()) await certifier.idle();
    const queue = this.#queue;
    this.#queue = [];
    for (const { from, message } of queue)
      for (const [peer, certifier] of online) if (peer !== from) certifier.receive(message, from);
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
