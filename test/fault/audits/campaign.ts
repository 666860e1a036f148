import { type Random, seeded } from '../../../src/lib/base/index.ts';
import type { ClaimedUpdate, Repeated } from '../../../src/ml/learning/audit/types.ts';
import { LearnerStoppedError, TrainingDivergedError } from '../../../src/ml/learning/errors.ts';
import type { Claim } from '../../../src/network/audit/index.ts';
import { auditedSpec, flipBit, type Machine, machine, roundsOtherwise, tableOf } from './machine.ts';
import { SPECS } from './specs.ts';

const VALIDATORS = 3;
/** The chance in each round of a fault in memory, and of a change that the validators follow one by one. */
const CHANCE = { fault: 0.2, change: 0.04, follow: 0.5 } as const;
const RELEASES = ['same', 'same', 'same', 'newer arithmetic', 'other rounding', 'other rows'] as const;

/** What a validator was started with. */
interface Setup {
  readonly spec: string;
  readonly data: number;
  readonly release: (typeof RELEASES)[number];
}

interface Member {
  readonly setup: Setup;
  readonly machine: Machine;
}

export interface CampaignResult {
  /** Verdicts `wrong` that a second check has confirmed. */
  readonly violations: readonly string[];
  readonly counts: ReadonlyMap<string, number>;
}

/** Honest validators train and audit every update of each other, until so many have got a verdict. */
export async function runCampaign(seed: number, audits: number, changes = 1): Promise<CampaignResult> {
  const campaign = new Campaign(seed, changes);
  await campaign.run(audits);
  return campaign;
}

class Campaign implements CampaignResult {
  readonly violations: string[] = [];
  readonly counts = new Map<string, number>();
  readonly #random: Random;
  readonly #changes: number;
  readonly #members: Member[] = [];
  #wanted: Setup = { spec: 'momentum and int8', data: 1, release: 'same' };
  #fleet = VALIDATORS;
  #run = 0;
  #time = 0;

  constructor(seed: number, changes: number) {
    this.#random = seeded(seed);
    this.#changes = changes;
  }

  async run(audits: number): Promise<void> {
    for (let at = 0; at < VALIDATORS; at++) await this.#start(at);
    while ((this.counts.get('audited updates') ?? 0) < audits) {
      this.#time += 200;
      const at = this.#below(VALIDATORS);
      const other = (at + 1 + this.#below(VALIDATORS - 1)) % VALIDATORS;
      if (this.#random() < CHANCE.change * this.#changes) await this.#change(at);
      if (this.#members[at]!.setup !== this.#wanted && this.#random() < CHANCE.follow) await this.#start(at);
      try {
        await this.#round(at, other);
      } catch (error) {
        if (!(error instanceof TrainingDivergedError || error instanceof LearnerStoppedError)) throw error;
        this.#count(error instanceof LearnerStoppedError ? 'stops after damage' : 'diverged updates');
        // A diverged update must leave no claim that can be opened and is wrong.
        for (const claim of this.#members[at]!.machine.engine.takeClaims()) this.#audit(claim, at, other);
        await this.#start(at, false);
      }
    }
    for (const member of this.#members) member.machine.engine.dispose();
  }

  async #round(at: number, other: number): Promise<void> {
    const [own, peer] = [this.#members[at]!.machine, this.#members[other]!.machine];
    const fault = this.#random() < CHANCE.fault ? this.#below(12) : undefined;
    const frame = peer.engine.message();
    if (frame !== undefined) own.engine.merge(frame);
    if (fault === 0) this.#flipInNextStep(own, 'in an update');
    const { state, weights } = own.update();
    if (fault === 1) this.#flip(weights, 'in weights');
    if (fault === 2) this.#flipOptimizer(own);
    if (fault === 3 && state !== undefined) this.#flip(state, 'in kept states');
    own.engine.message(this.#members[at]!.setup.spec.match(/federated|grouped/) ? 'down' : 'peer');
    // Damage that lasts comes before an update, so that repeating it would give the same result.
    if (fault === 4 || fault === 5) {
      const victim = fault === 4 ? own : peer;
      if (this.#random() < 0.7) this.#flip(this.#pick([...victim.caches.slice(-2), victim.table.labels]), 'in rows');
      else if (victim.quirks.steps === undefined) {
        victim.quirks.steps = roundsOtherwise;
        this.#count('flips in constants');
      }
    }
    if (fault === 6) this.#repartition(this.#pick([at, other]));
    const claims = own.engine.takeClaims();
    if (fault === 7) await this.#start(this.#pick([at, other]));
    for (const claim of claims) this.#audit(fault === 8 ? this.#damaged(claim) : claim, at, other, fault);
  }

  #audit(claim: Claim, at: number, other: number, fault?: number): void {
    const [own, peer] = [this.#members[at]!, this.#members[other]!];
    const committed = { ...own.machine.committed };
    if (fault === 9) {
      committed.run ^= 1 << this.#below(8);
      this.#count('flips in commitments');
    }
    const state = own.machine.engine.openClaim(claim, committed);
    if (state === undefined) {
      this.#count('claims not opened');
      return;
    }
    if (fault === 10) this.#flip(state, 'in opened states');
    if (fault === 11) this.#flipInNextStep(peer.machine, 'in an audit');
    // A release with other arithmetic says so. In this process, both have the same number.
    const isNewer = ({ setup }: Member): number => Number(setup.release === 'newer arithmetic');
    const terms = { ...committed.terms, arithmetic: committed.terms.arithmetic + isNewer(own) - isNewer(peer) };
    const update: ClaimedUpdate = { ...committed, terms, claim, state };
    const check = (): Repeated => peer.machine.engine.repeat(update);
    const first = check();
    this.#count('audited updates');
    this.#count(first.verdict === 'wrong' ? 'wrong at the first check' : first.verdict);
    if (first.verdict === 'right' && !first.isChanged) this.#count('right but unchanged');
    const second = first.verdict === 'wrong' ? check() : first;
    if (second.verdict === 'wrong') this.violations.push(`at ${this.#time} ms, ${own.setup.spec}: ${second.what}`);
  }

  async #change(at: number): Promise<void> {
    const what = this.#pick(['spec', 'spec', 'data', 'release', 'fleet', 'restart']);
    this.#count(what === 'restart' ? 'restarts without cause' : `changes of ${what}`);
    if (what === 'spec') this.#wanted = { ...this.#wanted, spec: this.#pick(Object.keys(SPECS)) };
    if (what === 'data') this.#wanted = { ...this.#wanted, data: this.#wanted.data + 1 };
    if (what === 'release') this.#wanted = { ...this.#wanted, release: this.#pick(RELEASES) };
    if (what === 'fleet') this.#repartition(at);
    if (what === 'restart') await this.#start(at);
  }

  #repartition(at: number): void {
    this.#fleet = VALIDATORS + this.#below(6);
    this.#members[at]!.machine.engine.repartition({ index: at, of: this.#fleet });
    this.#count('repartitions');
  }

  async #start(at: number, resumes = true): Promise<void> {
    const [before, setup] = [this.#members[at], this.#wanted];
    const saved = resumes && before?.setup.spec === setup.spec ? before.machine.engine.snapshot() : undefined;
    before?.machine.engine.dispose();
    const isRounding = setup.release === 'newer arithmetic' || setup.release === 'other rounding';
    const started = await machine({
      ...{ validator: `validator-${at}`, run: ++this.#run, partition: { index: at, of: this.#fleet } },
      ...{ spec: auditedSpec(SPECS[setup.spec]), data: tableOf(setup.data) },
      ...{ now: () => this.#time, cpuMilliseconds: () => 0 },
      resume: saved?.tensors.every(({ data }) => data.every(Number.isFinite)) ? saved : undefined,
      quirks: {
        steps: isRounding ? roundsOtherwise : undefined,
        reads: setup.release === 'other rows' ? (rows) => rows.set(rows.map((x) => Math.min(x, 1.99))) : undefined,
      },
    });
    this.#members[at] = { setup, machine: started };
    if (before !== undefined) this.#count('restarts');
  }

  #flipInNextStep({ quirks, compiled }: Machine, where: string): void {
    const usual = quirks.steps;
    quirks.steps = (step, ...given) => {
      quirks.steps = usual;
      const weights = new Float32Array(compiled.layout.size);
      if (Reflect.apply(Object.getPrototypeOf(compiled).read, compiled, [weights])) {
        this.#flip(weights, where);
        compiled.write(weights);
      }
      return usual?.(step, ...given) ?? step(...given);
    };
  }

  #flipOptimizer({ compiled }: Machine): void {
    const state = compiled.state();
    this.#flip(state, 'in optimizers');
    compiled.restore(state);
  }

  #damaged(claim: Claim): Claim {
    this.#count('flips in claims');
    const { partition, frame } = claim;
    const bit = 1 << this.#below(4);
    const other = (digest: string): string => (Number.parseInt(digest[0]!, 16) ^ bit).toString(16) + digest.slice(1);
    return {
      ...claim,
      ...this.#pick<Partial<Claim>>([
        ...(['counter', 'age', 'steps'] as const).map((field) => ({ [field]: claim[field] ^ bit })),
        ...(['start', 'end'] as const).map((field) => ({ [field]: other(claim[field]) })),
        ...(['index', 'of'] as const).map((field) => ({
          partition: { ...partition, [field]: partition[field] ^ bit },
        })),
        ...(frame
          ? [{ frame: { ...frame, digest: other(frame.digest) } }, { frame: { ...frame, age: frame.age ^ bit } }]
          : []),
      ]),
    };
  }

  #flip(values: ArrayBufferView, where: string): void {
    flipBit(values, this.#random);
    this.#count(`flips ${where}`);
  }

  #count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)]!;
  }
}
