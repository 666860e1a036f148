import { ModelSpec } from '../../../../src/api/index.ts';
import { type CharterModel, votingRuleAt } from '../../../../src/network/membership/index.ts';
import type { FullReport } from '../../../../src/network/overlay/index.ts';
import { publicKeyOf, type VotingMember, votingSetOf } from '../../../../src/network/trust/index.ts';
import { planVoting, type RecordedVoting, type VotingPlan } from '../../../../src/operator/network/voting-sets.ts';
import { reportOf } from '../cluster.ts';

/** Heights are the multiples of this age. */
export const EVERY = 100;
const UID = 'uid-1';

/** Stake keys of validators, by number. */
export const keys = Array.from({ length: 13 }, (_, n) => publicKeyOf(new Uint8Array(32).fill(n + 1)));

const spec = ModelSpec.parse({ data: { source: { builtin: 'digits' }, classes: 10 }, versions: { everyAge: EVERY } });
export const model: CharterModel = { uid: UID, name: 'digits', generation: 1, spec, probeSeed: 1 };

interface Charter extends RecordedVoting {
  readonly validators: readonly VotingMember[];
}

interface Validator {
  /** The charter that it obeys. */
  charter: Charter | undefined;
  /** The set that it has voted with at each height. */
  readonly votes: Map<number, string>;
  isLiar: boolean;
}

/** A fleet that learns one model, and an operator that changes its voting set. Charters and reports arrive when the test says so. */
export class VotingFleet {
  age = 0;
  /** Whether the model has `learning.epochs`. */
  hasEnd = false;
  readonly charters: Charter[] = [];
  readonly #members = new Set<number>();
  readonly #running = new Set<number>();
  readonly #validators = new Map<number, Validator>();
  readonly #reports = new Map<string, FullReport>();
  readonly #convicted = new Set<string>();
  #plan: VotingPlan | undefined;

  get members(): readonly number[] {
    return [...this.#members].sort((a, b) => a - b);
  }

  get newest(): Charter | undefined {
    return this.charters.at(-1);
  }

  /** The set that votes on heights from now on. */
  get lastSet(): string | undefined {
    return this.newest?.models[0]?.voting?.at(-1)?.set;
  }

  get isChanging(): boolean {
    return this.#plan?.isChanging ?? false;
  }

  /** The set that the present validators make. */
  get wanted(): string | undefined {
    return votingSetOf(this.#stakes())?.digest;
  }

  /** A validator starts with the newest charter, unless it was running. */
  join(n: number, isLiar = false): void {
    const { votes = new Map<number, string>() } = this.#validators.get(n) ?? {};
    if (!this.#running.has(n)) this.#validators.set(n, { charter: this.newest, votes, isLiar });
    this.#members.add(n);
    this.#running.add(n);
  }

  /** The operator gets proof that a validator has voted twice. */
  convict(n: number): void {
    this.#convicted.add(keys[n] ?? '');
  }

  /** Numbers of those that vote from now on. */
  get voters(): readonly number[] {
    const set = this.newest?.sets.get(this.lastSet ?? '');
    return (set?.voters ?? []).map(({ stakeKey }) => keys.indexOf(stakeKey)).sort((a, b) => a - b);
  }

  /** Its ValidatorNode is deleted; it runs until {@link stopLeaving}. */
  leave(n: number): void {
    this.#members.delete(n);
    this.#reports.delete(keys[n] ?? '');
  }

  /** Validators that have left stop. */
  stopLeaving(): void {
    for (const n of this.#running) if (!this.#members.has(n)) this.#running.delete(n);
  }

  /** The newest charter reaches a validator. */
  obey(n: number): void {
    const validator = this.#validators.get(n);
    if (validator !== undefined && this.#members.has(n)) validator.charter = this.newest;
  }

  /** A validator votes on a height up to the one after its age, but never on one below an earlier vote. */
  vote(n: number, heightsBack = 0): void {
    const validator = this.#validators.get(n);
    if (validator?.charter === undefined || !this.#running.has(n)) return;
    const height = (Math.floor(this.age / EVERY) + 1 - heightsBack) * EVERY;
    if (height <= Math.max(0, ...validator.votes.keys())) return;
    const rule = votingRuleAt(validator.charter.models[0]?.voting, height);
    if (rule.kind !== 'closed') validator.votes.set(height, rule.kind === 'set' ? rule.digest : 'members');
  }

  /** A report of a validator reaches the operator. */
  report(n: number, change: Partial<FullReport> = {}): void {
    const validator = this.#validators.get(n);
    const key = keys[n] ?? '';
    if (validator?.charter === undefined || !this.#members.has(n)) return;
    const last = validator.charter.models[0]?.voting?.at(-1);
    const voted = Math.max(0, ...validator.votes.keys());
    const closed = last?.set === '' ? [{ uid: UID, from: Math.max(last.from, voted + EVERY) }] : [];
    this.#reports.set(key, {
      ...reportOf(`flock-${n}`, 0),
      votes: 2,
      charterSeq: validator.charter.seq,
      models: [{ uid: UID, age: this.age, loss: null, accuracy: null, divergence: null }],
      closed,
      ...change,
    });
  }

  /** The operator issues a charter if something has changed. @returns whether it has */
  plan(): boolean {
    const before = this.newest;
    const validators = this.#stakes();
    const plan = planVoting({
      models: [this.hasEnd ? { ...model, spec: { ...spec, learning: { ...spec.learning, epochs: 1 } } } : model],
      validators,
      recorded: before,
      reportOf: (key) => this.#reports.get(key),
      isStopped: (key) => !this.#running.has(keys.indexOf(key)),
      lastVoteOf: () => undefined,
      isConvicted: (key) => this.#convicted.has(key),
      isListening: true,
    });
    this.#plan = plan;
    const voting = plan.voting.get(UID);
    const models = [{ uid: UID, ...(voting === undefined ? {} : { voting }) }];
    const isSame = JSON.stringify([before?.models, before?.validators]) === JSON.stringify([models, validators]);
    if (!isSame) this.charters.push({ seq: (before?.seq ?? 0) + 1, models, sets: plan.sets, validators });
    return !isSame;
  }

  /** Time passes with a network that works, except for these validators. */
  settle(rounds: number, silent: readonly number[] = []): void {
    this.stopLeaving();
    for (let round = 0; round < rounds; round++) {
      this.plan();
      for (const n of this.members.filter((one) => !silent.includes(one))) {
        this.obey(n);
        this.vote(n);
        this.report(n);
      }
      this.age += EVERY / 4;
    }
  }

  /** The ways to count votes by which a version of a height could be certified, for peers with any charter, if liars vote in every way. */
  decidersOf(height: number): readonly string[] {
    const ways = new Map<string, readonly VotingMember[]>();
    for (const { models, sets, validators } of this.charters) {
      const rule = votingRuleAt(models[0]?.voting, height);
      if (rule.kind === 'members') ways.set('members', validators);
      else if (rule.kind === 'set') ways.set(rule.digest, sets.get(rule.digest)?.voters ?? ways.get(rule.digest) ?? []);
    }
    return [...ways].flatMap(([way, voters]) => {
      const signed = voters.filter(({ stakeKey }) => {
        const validator = this.#validators.get(keys.indexOf(stakeKey));
        return validator?.isLiar || validator?.votes.get(height) === way;
      });
      return signed.length * 3 >= voters.length * 2 ? [way] : [];
    });
  }

  #stakes(): readonly VotingMember[] {
    return this.members.map((n) => ({ stakeKey: keys[n] ?? '', weight: 100 }));
  }
}
