/**
 * One seeded schedule of agreements and votes. Owners use the real rules for signing, merging and counting. Only signatures are stand-ins.
 * Messages are lost, late and repeated. One owner is faulty: it lies, or its operator is restored from backups.
 */

import { type Random, seeded } from '../../../src/lib/base/index.ts';
import {
  type Agreement,
  agreementDigest,
  maySign,
  mergeRecord,
  nextNumber,
  type Owner,
  quorumOf,
  resolveAgreements,
  type SignedAgreement,
} from '../../../src/network/joint/index.ts';
import { history, isComplete, signersOf } from '../../../src/network/joint/succession.ts';
import { PARTIES } from '../../unit/network/joint/owners.ts';
import { type Ballot, ballotsOf, Counting, VERSIONS } from './votes.ts';

const STEPS = 150;
const HEIGHTS = 4;

type List = readonly SignedAgreement[];

export interface Outcome {
  /** Properties that were broken. */
  readonly violations: readonly string[];
  /** How often things happened, to see that the schedules reach them. */
  readonly counts: Readonly<Record<string, number>>;
}

interface Actor {
  readonly card: Owner;
  record: List;
  readonly backups: List[];
}

const isSignature = async (digest: string, authority: string, signature: string) => signature === digest + authority;
const merge = (own: readonly List[], received: readonly List[] = []) => mergeRecord({ own, received, isSignature });
const isListed = (agreement: Agreement, { card }: Actor) => agreement.owners.some(({ owner }) => owner === card.owner);
const currentOf = ({ record }: Actor): Agreement => resolveAgreements(record).current!;

/** @param voteQuorum replaces the quorum of certificates, to show that a weaker one fails */
export const runSchedule = (seed: number, voteQuorum?: string): Promise<Outcome> =>
  new Schedule(seed, voteQuorum).run();

class Schedule {
  readonly #random: Random;
  readonly #actors: readonly Actor[];
  readonly #faulty: Actor;
  readonly #isLying: boolean;
  readonly #counting: Counting;
  /** Every signature that was ever made, whoever knows of it. */
  readonly #signed = new Map<string, SignedAgreement>();
  /** Seats and the heights for which their signers have signed. */
  readonly #voted = new Set<string>();
  readonly #inFlight: (() => unknown)[] = [];
  #restores = 0;

  constructor(seed: number, voteQuorum: string | undefined) {
    this.#random = seeded(seed);
    this.#counting = new Counting((agreement) => voteQuorum ?? quorumOf(agreement));
    const isEqual = this.#chance(0.6);
    this.#actors = PARTIES.map(({ card }) => {
      const [weight, seats] = isEqual ? [1, 3] : [this.#pick([1, 1, 2, 5]), this.#pick([1, 2, 3])];
      return { card: { ...card, weight, seats: card.seats.slice(0, seats) }, record: [], backups: [] };
    });
    const founders = this.#actors.slice(0, this.#pick([2, 3, 3, 4, 4, 5]));
    this.#faulty = this.#pick(founders);
    this.#isLying = this.#chance(0.75);
    const first: Agreement = { v: 1, name: 'ward', number: 1, owners: founders.map(({ card }) => card), models: [] };
    for (const founder of founders) this.#signature(founder, first);
    for (const actor of this.#actors) actor.record = [...this.#signed.values()];
  }

  async run(): Promise<Outcome> {
    for (let step = 0; step < STEPS; step++) {
      const actor = this.#pick(this.#actors);
      const isLiar = this.#isLying && actor === this.#faulty;
      const action = this.#random();
      if (action < 0.08) await (isLiar ? this.#lie(actor) : this.#propose(actor));
      else if (action < 0.4) await (isLiar ? this.#lie(actor) : this.#approve(actor));
      else if (action < 0.55) this.#vote(actor, 1 + Math.floor((step * HEIGHTS) / STEPS), isLiar);
      else if (action < 0.58) this.#restore();
      else for (let left = 4; left > 0; left--) await this.#deliver();
    }
    const complete = history([...this.#signed.values()]).filter(isComplete);
    const byNumber = Map.groupBy(complete, ({ agreement }) => agreement.number);
    const violations = [
      ...[...this.#counting.certified].flatMap(([height, { size }]) =>
        size > 1 ? `two certificates for ${height}` : [],
      ),
      ...[...byNumber].flatMap(([number, { length }]) =>
        length > 1 ? `two complete agreements have number ${number}` : [],
      ),
      ...(await this.#settle()),
    ];
    const counts = {
      successors: complete.length - 1,
      forks: complete.length - 1 - new Set(complete.flatMap(({ predecessor }) => predecessor ?? [])).size,
      certificates: this.#counting.certified.size,
      restores: this.#restores,
    };
    return { violations, counts };
  }

  #chance(probability: number): boolean {
    return this.#random() < probability;
  }

  #pick<T>(all: readonly T[]): T {
    return all[Math.floor(this.#random() * all.length)]!;
  }

  #signature({ card: { authority } }: Actor, agreement: Agreement): SignedAgreement {
    const digest = agreementDigest(agreement);
    const signatures = { [authority]: digest + authority };
    this.#signed.set(digest, { agreement, signatures: { ...this.#signed.get(digest)?.signatures, ...signatures } });
    return { agreement, signatures };
  }

  /** A successor that adds and removes some owners. */
  #successor(predecessor: Agreement, number: number, proposer: Actor): Agreement {
    const change = this.#pick([0, 0.2, 0.5]);
    const owners = this.#actors.filter((actor) => isListed(predecessor, actor) !== this.#chance(change));
    return {
      ...predecessor,
      number,
      predecessor: agreementDigest(predecessor),
      owners: (owners.length === 0 ? [proposer] : owners).map(({ card }) => card),
    };
  }

  /** Signs as an operator does. @returns whether it may */
  async #sign(actor: Actor, agreement: Agreement): Promise<boolean> {
    const known = await merge([actor.record, [{ agreement, signatures: {} }]]);
    if (!maySign(known, agreementDigest(agreement), actor.card.authority).ok) return false;
    actor.backups.push(actor.record);
    actor.record = await merge([known, [this.#signature(actor, agreement)]]);
    this.#send(actor.record, 0.8);
    return true;
  }

  async #propose(actor: Actor): Promise<void> {
    const current = currentOf(actor);
    if (!isListed(current, actor)) return;
    await this.#sign(actor, this.#successor(current, nextNumber(actor.record, actor.card.authority), actor));
  }

  async #approve(actor: Actor): Promise<void> {
    const { pending } = resolveAgreements(actor.record);
    const open = pending.filter(({ missing }) => missing.includes(actor.card.owner));
    if (open.length === 0) this.#send(actor.record, 0.3);
    else await this.#sign(actor, this.#pick(open).agreement);
  }

  /** Signs everything, proposes under numbers that are in use and on old agreements, and shows that to some owners only. */
  async #lie(liar: Actor): Promise<void> {
    const known = history([...this.#signed.values()]);
    const { agreement: predecessor } = this.#pick(known.filter(isComplete));
    const number = Math.max(predecessor.number + 1, this.#pick(known).agreement.number + this.#pick([0, 0, 1, 500]));
    const own = this.#successor(predecessor, number, liar);
    const all = [...known, { agreement: own, predecessor: { agreement: predecessor } }];
    for (const one of all) {
      const may = signersOf(one.agreement, one.predecessor?.agreement).some(({ owner }) => owner === liar.card.owner);
      if (may) this.#signature(liar, one.agreement);
    }
    const shown = [...this.#signed.values()].filter(() => this.#chance(0.7));
    this.#send(shown, 0.4);
  }

  #restore(): void {
    if (this.#isLying || this.#faulty.backups.length === 0) return;
    this.#faulty.record = this.#pick(this.#faulty.backups);
    this.#restores++;
  }

  #send(list: List, share: number): void {
    for (const to of this.#actors.filter(() => this.#chance(share))) {
      this.#inFlight.push(async () => {
        to.record = await merge([to.record], [list]);
      });
    }
  }

  /** Most messages are quick. Some stay for long, are repeated, or are lost. */
  async #deliver(): Promise<void> {
    const { length } = this.#inFlight;
    if (length === 0) return;
    const at = length - 1 - Math.floor(this.#random() ** 3 * length);
    const [message] = this.#chance(0.1) ? [this.#inFlight[at]] : this.#inFlight.splice(at, 1);
    if (this.#chance(0.9)) await message!();
  }

  #vote(actor: Actor, height: number, isLiar: boolean): void {
    const { owner } = actor.card;
    const cast: Ballot[] = [];
    if (isLiar) {
      for (const { agreement } of history([...this.#signed.values()]).filter(isComplete)) {
        // An owner that is left alone has nobody to deceive.
        if (agreement.owners.length === 1) continue;
        for (const version of VERSIONS) cast.push(...ballotsOf(agreement, owner, height, version).values());
      }
    } else {
      for (const [seat, ballot] of ballotsOf(currentOf(actor), owner, height, this.#pick(VERSIONS))) {
        if (this.#voted.has(`${seat} ${height}`) || this.#chance(0.15)) continue;
        this.#voted.add(`${seat} ${height}`);
        cast.push(ballot);
      }
    }
    // Whoever collects all votes for one version can make every certificate that is possible.
    for (const ballot of cast) this.#counting.count(ballot.signed.vote.version, ballot);
    const to = this.#pick(this.#actors).card.owner;
    this.#inFlight.push(() => {
      for (const ballot of cast) this.#counting.count(to, ballot);
    });
  }

  /** Once messages arrive again, honest owners must agree, and be able to sign another successor. */
  async #settle(): Promise<readonly string[]> {
    const honest = this.#actors.filter((actor) => !this.#isLying || actor !== this.#faulty);
    const records = honest.map(({ record }) => record);
    for (const actor of honest) actor.record = await merge([actor.record], records);
    if (new Set(honest.map(({ record }) => resolveAgreements(record).digest)).size > 1)
      return ['honest owners do not converge'];
    const current = currentOf(honest[0]!);
    const members = honest.filter((actor) => isListed(current, actor));
    if (members.length === 0 || current.owners.length === 1) return [];
    const { record, card } = this.#pick(members);
    const next = { ...current, number: nextNumber(record, card.authority), predecessor: agreementDigest(current) };
    for (const actor of members)
      if (!(await this.#sign(actor, next))) return [`${actor.card.owner} cannot sign a new proposal`];
    return [];
  }
}
