import { seeded } from '../../../../../src/lib/base/random.ts';
import {
  type Certificate,
  Certifier,
  type CertifierOptions,
  decodeVotesMessage,
  type Evidence,
  encodeVotesMessage,
  proposerOrder,
  type Vote,
  voteDigest,
} from '../../../../../src/network/trust/index.ts';
import { key, versionCid } from '../fixtures.ts';

export const MODEL = 'm';
export const RULES = { everyAge: 100, quorum: '2/3', minimumVoters: 1 };

interface FleetOptions {
  readonly count?: number;
  /** Share of messages that get lost, per receiver. */
  readonly loss?: number;
  readonly random?: () => number;
  /** Change the components of one validator. */
  readonly change?: (index: number, components: CertifierOptions) => Partial<CertifierOptions>;
  /** These neither hear nor speak. */
  readonly dead?: readonly number[];
}

export interface Validator {
  readonly certifier: Certifier;
  readonly certified: Certificate[];
  readonly evidence: Evidence[];
}

/** Validators on one bus, with time and loss in the test's hand. */
export class Fleet {
  readonly validators: Validator[] = [];
  readonly members;
  readonly sent: Uint8Array[] = [];
  time = 0;
  network = 'testnet';
  loss: number;
  readonly #random: () => number;
  readonly #dead: readonly number[];
  #mail: { readonly from: number; readonly to: number; readonly bytes: Uint8Array }[] = [];
  #versions = 0;

  constructor({ count = 4, loss = 0, random = seeded(1), change = () => ({}), dead = [] }: FleetOptions = {}) {
    this.loss = loss;
    this.#random = random;
    this.#dead = dead;
    this.members = Array.from({ length: count }, (_, index) => ({
      peerId: `peer-${index}`,
      stakeKey: key(index).publicKey,
      weight: 1,
    }));
    for (let index = 0; index < count; index++) {
      const certified: Certificate[] = [];
      const evidence: Evidence[] = [];
      const base: CertifierOptions = {
        network: 'testnet',
        self: this.members[index]!,
        members: () => this.members,
        charterSeq: () => 1,
        rules: (model) => (model === MODEL ? RULES : undefined),
        sign: protectedSigner(index),
        publish: async (bytes) => {
          this.sent.push(bytes);
          for (let to = 0; to < count; to++) if (to !== index) this.#mail.push({ from: index, to, bytes });
        },
        propose: async () => versionCid(++this.#versions),
        score: async () => 'accept',
        clock: { now: () => this.time },
        onCertified: (certificate) => certified.push(certificate),
        onEvidence: (one) => evidence.push(one),
      };
      const options = Object.defineProperty({ ...base, ...change(index, base) }, 'network', {
        get: () => this.network,
      });
      this.validators.push({ certifier: new Certifier(options), certified, evidence });
    }
  }

  get alive(): readonly Validator[] {
    return this.validators.filter((_, index) => !this.#dead.includes(index));
  }

  advance(age: number): void {
    for (const { certifier } of this.alive) certifier.advance(MODEL, age);
  }

  /** Deliver what was sent, in some order, until all is quiet. */
  async settle(): Promise<void> {
    for (;;) {
      await Promise.all(this.validators.map(({ certifier }) => certifier.idle()));
      const mail = this.#mail;
      if (mail.length === 0) return;
      this.#mail = [];
      for (const { from, to, bytes } of mail.sort(() => this.#random() - 0.5)) {
        if (this.#dead.includes(from) || this.#dead.includes(to) || this.#random() < this.loss) continue;
        this.validators[to]!.certifier.handle(bytes, `peer-${from}`);
      }
    }
  }

  async seconds(count: number): Promise<void> {
    for (let second = 0; second < count; second++) {
      this.time += 1_000;
      for (const { certifier } of this.alive) certifier.tick();
      await this.settle();
    }
  }

  tell(index: number, from: string, message: Parameters<typeof encodeVotesMessage>[0]): string {
    return this.validators[index]!.certifier.handle(encodeVotesMessage(message), from);
  }

  order(height: number): number[] {
    return proposerOrder(
      MODEL,
      height,
      this.members.map(({ peerId }) => peerId),
    ).map((peer) => Number(peer.slice(5)));
  }

  messages(kind: 'proposal' | 'vote' | 'certificate' | 'certified') {
    return this.sent.map((bytes) => decodeVotesMessage(bytes)).filter((message) => message.kind === kind);
  }
}

/** What the signer does: one vote a height, ages only grow. */
export function protectedSigner(index: number): (vote: Vote) => Promise<Uint8Array> {
  let last: Vote | undefined;
  return async (wanted) => {
    if (last !== undefined && (wanted.age < last.age || (wanted.age === last.age && wanted.version !== last.version)))
      throw Object.assign(new Error('refused'), { code: 'DoubleVote' });
    last = wanted;
    return key(index).sign(voteDigest(wanted));
  };
}
