import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isWithdrawn, type RollbackLedger, rollbackLedger } from '../../../../src/network/membership/index.ts';
import {
  EMPTY_LEDGER,
  nextLedger,
  progressAt,
  type RollbackWorld,
} from '../../../../src/operator/workers/rollback/ledger.ts';
import { anAddress } from '../../market/chain/views.ts';

const VERSION = 'bafyreigdmqpykrgxyaxtlafqpqhzrb7qy2rh75nldvfd4tucqmqqme5yje';
const WINDOW = 3000;

/** A fleet that takes one update in a second, and certifies a version after every 100. Workers are numbers. */
class Training {
  ledger: RollbackLedger = EMPTY_LEDGER;
  age = 0;
  admitted: number[] = [];

  get last() {
    return this.ledger.done.at(-1);
  }

  follow(more: Partial<RollbackWorld> = {}): this {
    this.ledger = nextLedger(this.ledger, {
      now: this.age,
      windowSeconds: WINDOW,
      admitted: this.admitted.map(anAddress),
      admittedBefore: [],
      maxLeft: 8,
      unmerged: [],
      convicted: [],
      newestAge: this.age,
      versions: [{ version: VERSION, age: this.age }],
      resumedAt: this.age > (this.last?.from ?? 0) ? this.age : undefined,
      ...more,
    });
    return this;
  }

  train(updates: number): this {
    for (const end = this.age + updates; this.age < end; this.follow()) this.age += 100;
    return this;
  }

  admit(...workers: number[]): this {
    this.admitted.push(...workers);
    return this.follow();
  }

  drop(worker: number): this {
    this.admitted = this.admitted.filter((one) => one !== worker);
    return this.follow();
  }

  convict(worker: number): this {
    return this.drop(worker).follow({ convicted: [{ key: anAddress(worker), name: `w${worker}` }] });
  }
}

describe('a conviction', () => {
  it('goes back to the version from before the admission, once', () => {
    const { ledger } = new Training().admit(1).train(500).admit(2).train(300).convict(2).train(100).convict(2);
    expect(ledger.done).toMatchObject([{ number: 1, worker: 'w2', from: 800, to: { age: 500 } }]);
    expect(ledger.pausedUntil).toBeUndefined();
  });

  it('goes back to the first weights if there was no version yet', () => {
    expect(new Training().admit(1).train(500).convict(1).last?.to).toEqual({ age: 0, progress: 0, at: 0 });
  });

  it('withdraws later versions, also those that the operator had not heard of', () => {
    const model = { rollback: new Training().train(500).admit(1).train(300).convict(1).ledger };
    const versions = [{ age: 500 }, { age: 600 }, { age: 900 }, { age: 900, rollbacks: 1 }];
    expect(versions.map((one) => isWithdrawn(model, { v: 2, ...one }))).toEqual([false, true, true, false]);
  });

  it('reaches at least a window back, however many workers came since, and says that it is partial', () => {
    const training = new Training().admit(1);
    for (let worker = 2; worker < 100; worker++) training.train(100).admit(worker);
    const { from, to, isPartial } = training.convict(1).last!;
    expect([isPartial, from - to.age >= WINDOW, from - to.age <= 3 * WINDOW]).toEqual([true, true, true]);
  });

  it('is partial for a worker from before the Model opted in', () => {
    const training = new Training().train(500);
    training.admitted = [1];
    training.follow({ admittedBefore: [anAddress(1)] });
    expect(training.train(200).convict(1).last).toMatchObject({ to: { age: 500 }, isPartial: true });
  });

  it('costs nothing for a key that was never admitted, or whose results were never merged', () => {
    const training = new Training()
      .admit(1)
      .train(500)
      .follow({ unmerged: [anAddress(1)] });
    expect(training.convict(1).convict(7).last).toBeUndefined();
  });

  it('needs no second rollback for an accomplice that had left', () => {
    expect(new Training().admit(1, 2).train(500).drop(2).convict(1).train(200).convict(2).last?.number).toBe(1);
  });

  it('pauses workers until validators have made up what was lost beyond what was kept', () => {
    const training = new Training().train(1000).admit(1).convict(1).train(200).admit(2).train(700).convict(2);
    expect(training.ledger.pausedUntil).toBe(1900 + 500);
    expect(training.train(500).ledger).toMatchObject({ points: [{ age: 2400, progress: 1700 }] });
    expect(training.ledger.pausedUntil).toBeUndefined();
  });
});

it('keeps half of all training after the first rollback, whenever identities are admitted and convicted', () => {
  const step = fc.tuple(fc.nat(12), fc.nat(3), fc.nat(30));
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 40 }), (steps) => {
    const training = new Training().admit(1).convict(1);
    let identities = 1;
    for (const [versions, admitted, chosen] of steps) {
      training.admit(...Array.from({ length: admitted }, () => ++identities)).train(100 * versions);
      const forger = training.admitted[chosen % training.admitted.length];
      if (forger !== undefined) training.convict(forger);
      rollbackLedger.parse(training.ledger);
    }
    while (training.ledger.pausedUntil !== undefined) training.train(100);
    expect(progressAt(training.ledger, training.age)).toBeGreaterThanOrEqual(training.age / 2);
  });
  fc.assert(property, { numRuns: 60, seed: 1 });
});
