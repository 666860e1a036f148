import { ModelSpec } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/random.ts';
import {
  type Charter,
  type CharterModel,
  factorsOfHeight,
  type Member,
  votingRuleAt,
} from '../../../../src/network/membership/index.ts';
import type { Report } from '../../../../src/network/overlay/index.ts';
import { hasMajority, isQuorum, publicKeyOf, votingSetOf, weightOf } from '../../../../src/network/trust/index.ts';
import { withFactors } from '../../../../src/operator/network/factors.ts';
import { planVoting, type RecordedVoting } from '../../../../src/operator/network/voting-sets.ts';
import { reportOf } from '../cluster.ts';

/** Heights are the multiples of this age. */
const EVERY = 100;
const UID = 'uid-1';
const RULES = { quorum: '2/3', minimumVoters: 1 };

/** Stake keys of validators, by number. */
const keys = Array.from({ length: 12 }, (_, n) => publicKeyOf(new Uint8Array(32).fill(n + 1)));

const spec = ModelSpec.parse({ data: { source: { builtin: 'digits' }, classes: 10 }, versions: { everyAge: EVERY } });
const MODEL: CharterModel = { uid: UID, name: 'digits', generation: 1, spec, probeSeed: 1 };

const MEMBERS = keys.map(
  (stakeKey, index): Member => ({
    ...{ peerId: `${index}`, name: `flock-${index}`, stakeKey, weight: 100 },
    ...{ role: 'validator', notAfter: 0, addresses: [] },
  }),
);
const FIRST_REPORT = { ...reportOf('', 0), votes: 2 };

/** Breaks a rule on purpose, to see that the schedules notice it. */
export type Mistake = 'new set without closing' | 'lost history' | 'factors instead of stake';

export interface Outcome {
  /** Heights for which some version could be certified. */
  readonly certified: number;
  /** Versions with a quorum of the stake that the factors of some validator's charter refuse. */
  readonly refused: number;
  /** Voting sets that charters have named. */
  readonly sets: number;
  /** A height for which two versions could be certified; undefined: there is none. */
  readonly conflict: number | undefined;
}

type Recorded = RecordedVoting & Pick<Charter, 'members' | 'models' | 'factorsAt'>;

interface Validator {
  readonly index: number;
  charter: Recorded;
  age: number;
  /** The part of the network that it is in. The operator is in part 0. */
  part: number;
}

/**
 * Runs a random schedule of votes on one model. The operator's plan is the real one. Meanwhile, the network is
 * divided, charters and reports are late or lost, the fleet is scaled and replaced, validators restart, lose their volumes or get old ones back.
 * Less than a third of the weight of each voting set lies: these keys sign every version, in every set, and promise everything. Some are proven guilty.
 * The liars also choose all ratings, and an hour can pass at any step, so factors change during heights.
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
  #charter: Recorded = { seq: 1, members: [], models: [], sets: new Map() };
  /** The charters that validators had when they voted on a height, or while it was open. */
  readonly #inUse = new Map<number, Set<Recorded>>();
  #scores: readonly number[] = [];
  #nowSeconds = 0;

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
    if (this.#chance(0.1)) this.#rate();
    if (this.#chance(0.6)) this.#nowSeconds += 3600;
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
      const counted = [...sets].flatMap(([digest, votes]) =>
        [...votes].map(([version, voters]) => ({ version, verdicts: this.#verdicts(height, digest, voters) })),
      );
      const versions = counted.filter(({ verdicts }) => verdicts.includes(true)).map(({ version }) => version);
      const refused = counted.filter(({ verdicts }) => verdicts.includes(false)).length;
      return { height, versions: new Set(versions).size, refused };
    });
    return {
      certified: heights.filter(({ versions }) => versions > 0).length,
      refused: heights.reduce((sum, { refused }) => sum + refused, 0),
      sets: this.#sets.size,
      conflict: heights.find(({ versions }) => versions > 1)?.height,
    };
  }

  #chance(probability: number): boolean {
    return this.#random() < probability;
  }

  /** The liars rate themselves best, and of the others all worst, or some. */
  #rate(): void {
    const share = this.#chance(0.5) ? 1 : 0.6;
    this.#scores = keys.map((_, index) => Number(this.#liars.includes(index) || !this.#chance(share)));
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
    getOr(this.#inUse, height, () => new Set<Recorded>()).add(one.charter);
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
      countsFactors: true,
      charterSeq: isLiar ? this.#charter.seq : one.charter.seq,
      models: [{ uid: UID, age: isLiar ? 0 : one.age, loss: null, accuracy: null, divergence: null }],
      closed: last?.set === '' ? [{ uid: UID, from: Math.max(last.from, voted + 1) }] : [],
    };
    if (this.#chance(0.3)) this.#late.set(key, report);
    else this.#reports.set(key, report);
  }

  #plan(): void {
    const validators = this.#members.flatMap((index) => MEMBERS[index] ?? []);
    const { seq, models } = this.#charter;
    const plan = planVoting({
      models: [MODEL],
      validators,
      recorded: this.#charter,
      reportOf: (key) => this.#reports.get(key) ?? FIRST_REPORT,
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
    const rated = withFactors(
      { members: validators, models: [{ ...MODEL, voting }] },
      {
        recorded: this.#charter,
        nowSeconds: this.#nowSeconds,
        scoreOf: ({ peerId }) => this.#scores[Number(peerId)],
        reportOf: (key) => this.#reports.get(key),
        isListening: true,
        areFixed: false,
      },
    );
    const isSame = JSON.stringify(models[0]?.voting) === JSON.stringify(voting);
    if (isSame && factorsText(rated) === factorsText(this.#charter)) return;
    this.#charter = { ...rated, seq: seq + 1, sets };
    for (const [digest, set] of sets) this.#sets.set(digest, set);
  }

  /** For each charter in use, whether these votes and those of the liars certify; empty without a quorum of the stake. */
  #verdicts(height: number, digest: string, honest: ReadonlySet<string>): readonly boolean[] {
    const set = this.#sets.get(digest);
    if (set === undefined) return [];
    const signers = new Set([...honest, ...this.#liars.map((index) => keys[index] ?? '')]);
    const voters = set.voters.filter(({ stakeKey }) => signers.has(stakeKey));
    const tables = [...(this.#inUse.get(height) ?? [])].map((one) => factorsOfHeight(one, one.models[0] ?? {}, height));
    if (this.#mistake === 'factors instead of stake') {
      return tables.map(([factors]) => {
        const sum = (some: typeof set.voters) =>
          weightOf(some.map(({ stakeKey }) => ({ weight: factors?.get(stakeKey) ?? 100 })));
        return isQuorum({ weight: sum(voters), voters: voters.length }, sum(set.voters), RULES);
      });
    }
    if (!isQuorum({ weight: weightOf(voters), voters: voters.length }, set.total, RULES)) return [];
    return tables.map((factors) => hasMajority(signers, set.voters, factors));
  }
}

const factorsText = ({ members }: Pick<Charter, 'members'>): string =>
  members.map(({ peerId, factor, earlierFactor }) => `${peerId} ${factor} ${earlierFactor}`).join();

function getOr<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  const value = map.get(key) ?? make();
  map.set(key, value);
  return value;
}
