import type { Repeated } from '../../../../src/ml/learning/index.ts';
import type { AuditTerms, Claim } from '../../../../src/network/audit/index.ts';
import { type Charter, generateIdentity, parseIdentity } from '../../../../src/network/membership/index.ts';
import type { AuditedLearner, Task } from '../../../../src/validator/audit/audited-task.ts';
import { member } from '../fixtures.ts';
import { digits } from '../flock.ts';

const digest = (digit: string): string => digit.repeat(64);

export const TERMS: AuditTerms = { arithmetic: 1, spec: digest('1'), data: digest('2'), rows: digest('3') };
export const STEPS = 10;
export const STAKE_KEY = `02${digest('a')}`;
export const RIGHT = { verdict: 'right', isChanged: true, norm: 1 } as const;
export const MODEL = digits({ learning: { waitMilliseconds: 200, audit: {} } });

export const claimOf = (counter: number, overrides: Partial<Claim> = {}): Claim => ({
  counter,
  age: counter * STEPS,
  steps: STEPS,
  partition: { index: 0, of: 2 },
  start: digest('4'),
  end: digest('5'),
  ...overrides,
});

/** A learner that computes nothing. `train` makes claims, and the other fields say how it answers. */
export class ScriptedLearner implements AuditedLearner {
  readonly audit = { terms: TERMS };
  readonly maxStateBytes = 8;
  state: Uint8Array | undefined = new Uint8Array(8);
  /** For the next repetitions; after them, all are right. */
  verdicts: (Repeated | Error)[] = [];
  readonly calls = { opened: 0, repeated: 0 };
  readonly #untaken: Claim[] = [];
  #counter = 0;

  train(updates: number, overrides: Partial<Claim> = {}): void {
    for (let nth = 0; nth < updates; nth++) this.#untaken.push(claimOf(this.#counter++, overrides));
  }

  async takeClaims(): Promise<Claim[]> {
    return this.#untaken.splice(0);
  }

  async openClaim(): Promise<Uint8Array | undefined> {
    this.calls.opened += 1;
    return this.state;
  }

  async repeat(): Promise<Repeated> {
    this.calls.repeated += 1;
    const verdict = this.verdicts.shift() ?? RIGHT;
    if (verdict instanceof Error) throw verdict;
    return verdict;
  }

  async snapshot() {
    return { age: 1000, tensors: [{ name: 'w', shape: [2], data: Float32Array.of(3, 4) }] };
  }
}

export const taskOf = (learner: AuditedLearner, age = 0): Task => ({ model: MODEL, learner, progress: { age } });

export const IDENTITY = parseIdentity((await generateIdentity()).key);
export const SENDER = member(0, { peerId: IDENTITY.peerId, stakeKey: STAKE_KEY });
export const CHARTER: Charter = {
  network: 'test/default',
  seq: 5,
  issuedAt: 0,
  members: [SENDER, member(1)],
  models: [MODEL],
  placements: [],
};
