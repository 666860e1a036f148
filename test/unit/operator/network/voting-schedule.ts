import { Model } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/base/random.ts';
import { type CharterModel, votingRuleAt } from '../../../../src/membership/index.ts';
import { planVoting, type RecordedVoting } from '../../../../src/operator/network/voting-sets.ts';
import type { Report } from '../../../../src/overlay/index.ts';
import { isQuorum, publicKeyOf, type VotingMember, votingSetOf, weightIn } from '../../../../src/trust/index.ts';
import { reportOf } from '../cluster.ts';

/** Heights are the multiples of this age. */
const EVERY = 100;
const UID = 'uid-1';
const RULES = { quorum: '2/3', minimumVoters: 1 };

/** Stake keys of validators, by number. */
const keys = Array.from({ length: 12 }, (_, n) => publicKeyOf(new Uint8Array(32).fill(n + 1)));

const { spec } = Model.parse({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'Model',
  metadata: { name: 'digits' },
  spec: { data: { source: { builtin: 'digits' }, classes: 10 }, versions: { everyAge: EVERY } },
});
const MODEL: CharterModel = { uid: UID, name: 'digits', generation: 1, spec, probeSeed: 1 };

/** Breaks a rule on purpose, to see that the schedules notice it. */
export type Mistake = 'new set without closing' | 'lost history';

export interface Outcome {
  /** Heights for which some version could be certified. */
  readonly certified: number;
  /** Voting sets that charters have named. */
  readonly sets: number;
  /** A height for which two versions could be certified; undefined: there is none. */
  readonly conflict: number | undefined;
}

interface Validator {
  readonly index: number;
  charter: RecordedVoting;
  age: number;
  /** The part of the network that it is in. The operator is in part 0. */
  part: number;
}

/**
 * Runs a random schedule of votes on one model. The operator's plan is the real one. Meanwhile, the network is
 * divided, charters and reports are late or lost, the fleet is scaled and replaced, validators restart, lose their volumes or get old ones back.
 * Less than a third of the weight of each voting set lies: these keys sign every version, in every set, and promise everything. Some are proven guilty.
 *
 * A signer that has lost its history must not sign up to the age that its key may have voted for. That it finds this age is tested elsewhere.
 */
export function runSchedule(seed: number, steps: number, mistake?: Mistake): Outcome {
  const schedule = new Schedule(seeded(seed), mistake);
  for (let step = 0; step < steps; step++) schedule.step();
  return schedule.outcome();
}

class Schedule {
  readonly #random: () => number;
  readonly #mistake: Mistake | undefined;
  readonly #validators = new Map<number, Validator>();
  /** The highest age that each key has voted for, or may have. It is known to its signer. */
  readonly #voted = new Map<number, number>();
  /** Keys whose signer has voted since it last started, so that it leaves its last vote behind. */
  readonly #certain = new Set<number>();
  readonly #reports = new Map<string, Report>();
  readonly #late = new Map<string, Report>();
  readonly #liars: readonly number[];
  /** Honest votes: height, digest of the set, version -> keys. */
  readonly #votes = new Map<number, Map<string, Map<string, Set<string>>>>();
  readonly #sets = new Map<string, NonNullable<ReturnType<typeof votingSetOf>>>();
  /** Keys that are proven to have voted twice. */
  readonly #convicted = new Set<string>();
  #members: readonly number[] = [];
  #charter: RecordedVoting = { seq: 1, models: [], sets: new Map() };

  constructor(random: () => number, mistake: Mistake | undefined) {
    this.#random = random;
    this.#mistake = mistake;
    this.#liars = [0, 1, 2].slice(0, Math.floor(random() * 4));
    this.#scale();
    this.#plan();
  }

  step(): void {
    if (this.#chance(0.15)) this.#divide();
    if (this.#chance(0.1)) this.#scale();
    for (const liar of this.#liars) if (this.#chance(0.02)) this.#convicted.add(keys[liar] ?? '');
    this.#plan();
    for (const one of this.#validators.values()) {
      if (one.part === 0 && this.#chance(0.03)) this.#loseVolume(one);
      this.#follow(one);
      one.age += Math.floor(this.#random() * 60);
      this.#vote(one);
      this.#report(one);
      if (one.part === 0 && !this.#members.includes(one.index) && this.#chance(0.5)) this.#validators.delete(one.index);
    }
  }

  outcome(): Outcome {
    const heights = [...this.#votes].map(([height, sets]) => {
      const versions = [...sets].flatMap(([digest, votes]) =>
        [...votes].filter(([, voters]) => this.#couldCertify(digest, voters)).map(([version]) => version),
      );
      return { height, versions: new Set(versions).size };
    });
    return {
      certified: heights.filter(({ versions }) => versions > 0).length,
      sets: this.#sets.size,
      conflict: heights.find(({ versions }) => versions > 1)?.height,
    };
  }

  #chance(probability: number): boolean {
    return this.#random() < probability;
  }

  /** The network is whole, or falls into two parts: at random, or those that vote now are cut off from the operator and from new validators. */
  #divide(): void {
    const kind = this.#random();
    const last = this.#charter.models[0]?.voting?.findLast(({ set }) => set !== '');
    const voters = this.#sets.get(last?.set ?? '')?.indexes;
    for (const one of this.#validators.values()) {
      const isVoter = voters?.has(keys[one.index] ?? '') === true;
      one.part = kind < 0.4 ? 0 : Number(kind < 0.7 ? this.#chance(0.5) : isVoter !== this.#chance(0.1));
    }
  }

  /** The fleet gets another size, or all honest validators are replaced. */
  #scale(): void {
    const honest = keys.map((_, index) => index).filter((index) => !this.#liars.includes(index));
    const others = honest.filter((index) => !this.#members.includes(index));
    const from = others.length >= 3 && this.#chance(0.3) ? others : honest;
    const chosen = from.toSorted(() => this.#random() - 0.5).slice(0, 3 + Math.floor(this.#random() * from.length));
    this.#members = [...this.#liars.slice(0, Math.floor((chosen.length - 1) / 2)), ...chosen];
    for (const index of this.#members) {
      if (this.#validators.has(index)) continue;
      const age = Math.max(0, ...[...this.#validators.values()].map((other) => other.age - 50));
      this.#validators.set(index, { index, charter: this.#charter, age, part: 0 });
    }
    for (const [index, key] of keys.entries()) if (!this.#members.includes(index)) this.#reports.delete(key);
  }

  /** The volume is empty, or as it was some time ago. The pod starts with the charter of the ConfigMap. */
  #loseVolume(one: Validator): void {
    this.#certain.delete(one.index);
    one.charter = this.#charter;
    if (this.#mistake === 'lost history') this.#voted.delete(one.index);
    else this.#voted.set(one.index, this.#votedBy(one) + Math.floor(this.#random() * 2) * EVERY);
  }

  readonly #votedBy = ({ index }: Validator): number => this.#voted.get(index) ?? 0;

  /** Charters come from the operator or from peers, sometimes late. */
  #follow(one: Validator): void {
    if (this.#chance(0.4)) return;
    const peers = [...this.#validators.values()].filter(({ part }) => part === one.part).map(({ charter }) => charter);
    for (const charter of one.part === 0 ? [this.#charter] : peers)
      if (charter.seq > one.charter.seq) one.charter = charter;
  }

  /** Votes for the version that most in this part of the network have received, on the height of the own age or the one after. */
  #vote(one: Validator): void {
    const height = (Math.floor(one.age / EVERY) + Number(this.#chance(0.3))) * EVERY;
    if (this.#liars.includes(one.index) || height <= this.#votedBy(one) || this.#chance(0.2)) return;
    const rule = votingRuleAt(one.charter.models[0]?.voting, height);
    const set = rule.kind === 'set' ? rule.digest : undefined;
    if (set === undefined || this.#sets.get(set)?.indexes.has(keys[one.index] ?? '') !== true) return;
    const version = `${this.#chance(0.05) ? 1 - one.part : one.part}`;
    const sets = getOr(this.#votes, height, () => new Map<string, Map<string, Set<string>>>());
    const votes = getOr(sets, set, () => new Map<string, Set<string>>());
    getOr(votes, version, () => new Set<string>()).add(keys[one.index] ?? '');
    this.#voted.set(one.index, height);
    this.#certain.add(one.index);
  }

  /** A report reaches the operator now or later; or never, when the next one is late too. */
  #report(one: Validator): void {
    const key = keys[one.index] ?? '';
    const late = this.#late.get(key);
    if (!this.#members.includes(one.index)) return void this.#late.delete(key);
    if (late !== undefined && this.#chance(0.5)) {
      this.#reports.set(key, late);
      this.#late.delete(key);
    }
    if (one.part !== 0) return;
    const isLiar = this.#liars.includes(one.index);
    const voted = isLiar ? 0 : this.#votedBy(one);
    const last = one.charter.models[0]?.voting?.at(-1);
    const report: Report = {
      ...reportOf(`flock-${one.index}`, 0),
      votes: 2,
      charterSeq: isLiar ? this.#charter.seq : one.charter.seq,
      models: [{ uid: UID, age: isLiar ? 0 : one.age, loss: null, accuracy: null, divergence: null }],
      closed: last?.set === '' ? [{ uid: UID, from: Math.max(last.from, voted + 1) }] : [],
    };
    if (this.#chance(0.3)) this.#late.set(key, report);
    else this.#reports.set(key, report);
  }

  #plan(): void {
    const validators = this.#members.map((index): VotingMember => ({ stakeKey: keys[index] ?? '', weight: 100 }));
    const { seq, models } = this.#charter;
    const plan = planVoting({
      models: [MODEL],
      validators,
      recorded: this.#charter,
      reportOf: (key) => this.#reports.get(key) ?? { ...reportOf(key, 0), votes: 2 },
      isStopped: (key) => !this.#validators.has(keys.indexOf(key)),
      lastVoteOf: (key) => (this.#certain.has(keys.indexOf(key)) ? this.#voted.get(keys.indexOf(key)) : undefined),
      isConvicted: (key) => this.#convicted.has(key),
      isListening: true,
    });
    const sets = new Map(plan.sets);
    let voting = plan.voting.get(UID) ?? [];
    const last = voting.at(-1);
    const next = this.#mistake === 'new set without closing' && last?.set === '' ? votingSetOf(validators) : undefined;
    if (next !== undefined && last !== undefined) {
      voting = [...voting.slice(0, -1), { from: last.from, set: next.digest }];
      sets.set(next.digest, next);
    }
    if (JSON.stringify(models[0]?.voting) === JSON.stringify(voting)) return;
    this.#charter = { seq: seq + 1, models: [{ uid: UID, voting }], sets };
    for (const [digest, set] of sets) this.#sets.set(digest, set);
  }

  #couldCertify(digest: string, honest: ReadonlySet<string>): boolean {
    const set = this.#sets.get(digest);
    const voters = [...honest, ...this.#liars.map((index) => keys[index] ?? '')];
    if (set === undefined) return false;
    const weight = voters.reduce((sum, key) => sum + BigInt(weightIn(set, key) ?? 0), 0n);
    return isQuorum({ weight, voters: voters.length }, set.total, RULES);
  }
}

function getOr<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  const value = map.get(key) ?? make();
  map.set(key, value);
  return value;
}
