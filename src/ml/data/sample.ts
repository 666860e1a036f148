import { type Random, shuffle } from '../../lib/base/index.ts';
import type { Dataset, Labels } from './dataset.ts';
import { labelsAt } from './label-arrays.ts';
import { applyScaling, type Rows, type Scaling } from './split.ts';

/** Rows with their labels. */
export interface Examples {
  readonly features: Float32Array;
  readonly labels: Labels;
}

/** Samples with up to this many values cache their scaled rows. */
const MAX_CACHED_VALUES = 4 * 1024 * 1024;

/** A subset of a table's rows, such as the training or test set. Features are scaled when they are read. */
export class Sample {
  readonly #table: Dataset;
  readonly #rows: Rows;
  readonly #scaling: Scaling;
  readonly #cache = new Map<string, Examples>();
  /** What `at` returned last. */
  #features = new Float32Array();

  constructor(table: Dataset, rows: Rows, scaling: Scaling) {
    this.#table = table;
    this.#rows = rows;
    this.#scaling = scaling;
  }

  get size(): number {
    return this.#rows.length;
  }

  /** Whether it is small enough to keep its scaled rows. */
  get isCached(): boolean {
    return this.size * this.#table.columns <= MAX_CACHED_VALUES;
  }

  /** The rows at these positions, with a cache of their own. */
  subset(positions: Int32Array): Sample {
    const rows = positions.map((at) => this.#rows[at] as number);
    return new Sample(this.#table, rows, this.#scaling);
  }

  /** Like `slice`, but cached: for rows that are needed repeatedly. Do not change the result. */
  cachedSlice(start: number, end: number): Examples {
    const key = `${start}-${end}`;
    const examples = this.#cache.get(key) ?? this.slice(start, end);
    if (this.isCached) this.#cache.set(key, examples);
    return examples;
  }

  /** Scaled features and labels of rows start .. end, copied together. */
  slice(start: number, end: number): Examples {
    return this.#read(this.#rows.subarray(start, end));
  }

  /** Scaled features and labels of the rows at these positions. The next call may overwrite the features. */
  at(positions: Int32Array): Examples {
    const { columns } = this.#table;
    if (!this.isCached) return this.#read(positions.map((at) => this.#rows[at] as number));
    const all = this.cachedSlice(0, this.size);
    const length = positions.length * columns;
    if (this.#features.length !== length) this.#features = new Float32Array(length);
    positions.forEach((at, i) => {
      this.#features.set(all.features.subarray(at * columns, (at + 1) * columns), i * columns);
    });
    return { features: this.#features, labels: labelsAt(all.labels, positions) };
  }

  #read(rows: Rows): Examples {
    const features = this.#table.read(rows);
    applyScaling(features, this.#scaling);
    return { features, labels: labelsAt(this.#table.labels, rows) };
  }
}

/**
 * An endless sequence of mini-batches, each valid until the next one. Rows are shuffled for each epoch; those that do not fill a batch are
 * skipped.
 */
export class Batches {
  readonly #sample: Sample;
  /** Positions in the sample. */
  readonly #order: Int32Array;
  readonly #size: number;
  readonly #random: Random;
  #used: number;

  constructor(table: Dataset, rows: Rows, scaling: Scaling, batchSize: number, random: Random) {
    this.#sample = new Sample(table, rows, scaling);
    this.#order = rows.map((_, at) => at);
    this.#size = Math.min(batchSize, rows.length);
    this.#random = random;
    this.#used = rows.length;
  }

  /** Whether the next batch begins an epoch. */
  get hasEndedEpoch(): boolean {
    return this.#used + this.#size > this.#order.length;
  }

  next(): Examples {
    if (this.hasEndedEpoch) {
      shuffle(this.#order, this.#random);
      this.#used = 0;
    }
    this.#used += this.#size;
    return this.#sample.at(this.#order.subarray(this.#used - this.#size, this.#used));
  }
}
