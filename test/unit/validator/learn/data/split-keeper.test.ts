import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { memoryTable } from '../../../../../src/ml/data/index.ts';
import { sha256OfJson } from '../../../../../src/ml/learning/index.ts';
import { heldOutRows } from '../../../../../src/ml/learning/thread/held-out-rows.ts';
import type { StoredHistory } from '../../../../../src/validator/learn/data/split/history-file.ts';
import {
  type CertifiedRows,
  SplitKeeper,
  SplitOutdatedError,
} from '../../../../../src/validator/learn/data/split/split-keeper.ts';
import { heldOutOf, type TrainingRun, trainingRunOf } from '../../../../../src/validator/learn/run/training-run.ts';
import { WARD_DATA } from '../../../ml/learning/wards.ts';
import { digits } from '../../flock.ts';

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);
const SHARED = { source: { configMap: { name: 'rows' } }, split: { testRows: 60, validationRows: 30 } };

/** Validators without weights: each row is one number, and what anybody trains on counts for all. */
class Fleet {
  model = digits({ data: SHARED });
  ids = range(0, 300);
  certified: CertifiedRows | undefined;
  knowSplits = true;
  readonly trained = new Set<number>();
  readonly validators: Validator[];

  constructor(size: number) {
    this.validators = range(0, size).map(() => new Validator(this));
  }

  /** The run as release 0.3.0 describes it. */
  get plainRun(): TrainingRun {
    return trainingRunOf(this.model.spec, { columns: 1, classes: 2, scaling: { factor: 1 } }, sha256OfJson(this.ids));
  }

  get leaks(): unknown[] {
    return [...new Set(this.validators.map(({ keeper }) => keeper.report.heldOut?.leak))];
  }

  async read(ids = this.ids, resumed?: number): Promise<void> {
    this.ids = ids;
    for (const validator of this.validators) await validator.start(resumed);
    for (const validator of this.validators) await validator.follow();
  }

  certify(run = this.validators[0]!.run!): void {
    this.certified = { ...run, heldOut: heldOutOf(run), age: (this.certified?.age ?? 0) + 100 };
  }
}

class Validator {
  readonly #fleet: Fleet;
  #stored: StoredHistory | undefined;
  keeper!: SplitKeeper;
  run: TrainingRun | undefined;
  heldOut: number[] = [];

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.restart();
  }

  restart(): void {
    const fleet = this.#fleet;
    this.keeper = new SplitKeeper({
      file: {
        read: async () => this.#stored,
        write: async (stored) => {
          this.#stored = stored;
        },
      },
      certified: async () => fleet.certified,
      knowSplits: () => fleet.knowSplits,
      voters: (own) => fleet.validators.map(({ keeper }) => ({ weight: 1, split: keeper.report.split ?? own })),
      log: pino({ level: 'silent' }),
    });
  }

  async start(resumed?: number, ids = this.#fleet.ids): Promise<void> {
    const { model, plainRun, trained, certified } = this.#fleet;
    const rows = { features: Float32Array.from(ids), labels: Int32Array.from(ids, (id) => id % 2) };
    const table = memoryTable(rows, { shape: [1], columns: 1, classes: 2 });
    await this.keeper.begin(model, plainRun.sha256.data);
    const { test, validation, train, summary } = heldOutRows(table, { model, split: this.keeper.basis(resumed) });
    this.run = await this.keeper.adopt(summary, resumed ?? certified?.age ?? 0, plainRun);
    this.heldOut = [...test, ...validation].map((row) => ids[row]!);
    for (const row of train) trained.add(ids[row]!);
  }

  async follow(): Promise<void> {
    await this.keeper.check().catch((error: unknown) => {
      if (!(error instanceof SplitOutdatedError)) throw error;
      return this.start();
    });
  }
}

describe('validators', () => {
  it.each(range(1, 6))(
    'agree on rows that nobody has trained on, through exports, edits and lost volumes (seed %i)',
    async (seed) => {
      const random = seeded(seed);
      const below = (end: number): number => Math.floor(random() * end);
      const fleet = new Fleet(4);
      await fleet.read();
      const steps = [
        () => {
          fleet.ids = range(below(100), 350 + below(150));
        },
        () => {
          fleet.model = digits({
            data: { ...SHARED, split: { seed: below(3), testRows: 50 + below(30), validationRows: 30 } },
          });
        },
        () => fleet.certify(),
        () => fleet.validators[below(4)]!.restart(),
        () => fleet.validators.splice(below(4), 1, new Validator(fleet)),
      ];
      for (let step = 0; step < 15; step++) {
        steps[below(steps.length)]!();
        await fleet.read();
        expect(new Set(fleet.validators.map(({ run, heldOut }) => JSON.stringify([run, heldOut]))).size).toBe(1);
        expect(fleet.validators[0]!.heldOut.filter((id) => fleet.trained.has(id))).toEqual([]);
        expect(fleet.leaks).toEqual([undefined]);
      }
    },
  );

  it('do not follow a minority that has trained on more rows, which says so', async () => {
    const fleet = new Fleet(4);
    await fleet.read();
    await fleet.validators[3]!.start(undefined, range(0, 900));
    await fleet.read();
    expect(fleet.validators.map(({ heldOut }) => heldOut.length)).toEqual([90, 90, 90, 90]);
    expect(fleet.leaks).toEqual([undefined, 'SplitChanged']);
  });

  it('keep the split and digests of 0.3.0 until the data change, and then remember the leak without any volume', async () => {
    const fleet = new Fleet(1);
    fleet.certify(fleet.plainRun);
    await fleet.read(fleet.ids, 100);
    fleet.certify();
    await fleet.read(fleet.ids, 100);
    expect([fleet.validators[0]!.run?.sha256, fleet.leaks]).toEqual([fleet.plainRun.sha256, ['EarlierRelease']]);
    await fleet.read(range(0, 320), 100);
    expect(fleet.validators[0]!.run?.sha256).not.toEqual(fleet.plainRun.sha256);
    fleet.certify();
    fleet.validators[0] = new Validator(fleet);
    await fleet.read();
    expect(fleet.leaks).toEqual(['SplitChanged']);
  });

  it('split new data by position while one of them runs 0.3.0', async () => {
    const fleet = new Fleet(2);
    fleet.knowSplits = false;
    await fleet.read();
    await fleet.read(range(0, 320));
    expect([fleet.validators[0]!.run?.sha256, fleet.leaks]).toEqual([fleet.plainRun.sha256, ['SplitChanged']]);
  });

  it('notice a checkpoint that was saved during a rollback', async () => {
    const fleet = new Fleet(1);
    await fleet.read();
    await fleet.validators[0]!.keeper.save(100);
    fleet.validators[0]!.restart();
    await fleet.read(fleet.ids, 100);
    expect(fleet.leaks).toEqual([undefined]);
    await fleet.read(fleet.ids, 150);
    expect(fleet.leaks).toEqual(['SplitChanged']);
  });

  it('cannot vouch for new shared rows once own rows were trained on', async () => {
    const fleet = new Fleet(1);
    fleet.model = digits({ data: { ...SHARED, partition: 'own' } });
    await fleet.read();
    await fleet.read(fleet.ids.toReversed());
    expect(fleet.leaks).toEqual([undefined]);
    await fleet.read(range(0, 320));
    expect(fleet.leaks).toEqual(['OtherRows']);
  });

  it('cannot vouch for a model that was trained elsewhere', async () => {
    const fleet = new Fleet(1);
    fleet.model = digits({
      data: SHARED,
      architecture: { from: { sha256: 'a'.repeat(64), claim: { claimName: 'models', path: 'model.json' } } },
    });
    await fleet.read();
    expect(fleet.leaks).toEqual(['StartModel']);
  });

  it('keep the split of an own probe to themselves, and say when it is lost', async () => {
    const fleet = new Fleet(1);
    fleet.model = digits({ data: WARD_DATA, serving: { version: 'best' } });
    for (const rows of [300, 900, 400]) await fleet.read(range(0, rows));
    const { heldOut, run, keeper } = fleet.validators[0]!;
    expect(heldOut.filter((id) => fleet.trained.has(id))).toEqual([]);
    expect([run, keeper.report.split, fleet.leaks]).toEqual([fleet.plainRun, undefined, [undefined]]);
    fleet.certify();
    fleet.validators[0] = new Validator(fleet);
    await fleet.read();
    expect(fleet.leaks).toEqual(['NoRecord']);
  });
});
