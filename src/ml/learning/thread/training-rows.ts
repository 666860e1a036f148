import { hasCommonRounds } from '../../../api/index.ts';
import type { Random } from '../../../lib/base/index.ts';
import type { Dataset, PartitionSlot } from '../../data/index.ts';
import { Batches, concatTables, type Examples, partitionRows, type Rows, type Scaling } from '../../data/index.ts';
import type { ModelInit } from '../types.ts';
import { MatchedBatches } from './matched-batches.ts';

export interface TrainingRowsOptions {
  readonly model: ModelInit;
  readonly table: Dataset;
  /** The rows of the table that may be trained on. */
  readonly rows: Rows;
  readonly scaling: Scaling;
  /** Leaves out the rows that repeat held-out ones. */
  readonly unseen: (table: Dataset) => Dataset;
  readonly random: Random;
  /** See Prepared.lengthOf. */
  readonly lengthOf?: ((batch: Examples) => number) | undefined;
}

/** The rows that one validator trains on, its part of the data and those of users, in endless mini-batches. */
export class TrainingRows {
  readonly #options: TrainingRowsOptions;
  #partition: PartitionSlot;
  #userRows: Dataset | undefined;
  #batches: Batches | MatchedBatches;
  #size = 0;

  /** @throws DataError if the part has no rows */
  constructor(options: TrainingRowsOptions, partition: PartitionSlot) {
    this.#options = options;
    this.#partition = partition;
    this.#batches = this.#batchesOf(partition);
  }

  get partition(): PartitionSlot {
    return this.#partition;
  }

  /** Rows of users included. */
  get size(): number {
    return this.#size;
  }

  get hasUserRows(): boolean {
    return this.#userRows !== undefined;
  }

  /** @param age the age that the step leads to */
  next(age: number): Examples {
    return this.#batches.next(age);
  }

  /** See Learner.repartition. */
  repartition(partition: PartitionSlot): void {
    this.#batches = this.#batchesOf(partition);
    this.#partition = partition;
  }

  /** Trains on these rows too, instead of the previous user rows. The caller has checked them. */
  lend(rows: Dataset | undefined): void {
    this.#userRows = rows && this.#options.unseen(rows);
    this.#batches = this.#batchesOf(this.#partition);
  }

  #batchesOf(partition: PartitionSlot): Batches | MatchedBatches {
    const { model, table, rows, scaling, random, lengthOf } = this.#options;
    const { data, learning } = model.spec;
    const part = partitionRows(rows, table.labels, data.partition, partition);
    const [source, all] =
      this.#userRows === undefined
        ? [table, part]
        : [concatTables(table, this.#userRows), withLast(part, table.rows, this.#userRows.rows)];
    this.#size = all.length;
    const batches = new Batches(source, all, scaling, learning.batchSize, random);
    return lengthOf !== undefined && hasCommonRounds(model.spec) ? new MatchedBatches(batches, lengthOf) : batches;
  }
}

/** These row numbers, and `more` others from `end` on. */
function withLast(rows: Rows, end: number, more: number): Rows {
  const all = new Int32Array(rows.length + more);
  all.set(rows);
  for (let i = 0; i < more; i++) all[rows.length + i] = end + i;
  return all;
}
