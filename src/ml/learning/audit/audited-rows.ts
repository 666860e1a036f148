import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import {
  type Dataset,
  type Examples,
  type PartitionSlot,
  partitionRows,
  type Rows,
  Sample,
  type Scaling,
} from '../../data/index.ts';
import { permutationOf } from './permutation.ts';
import { bytesOf, fastDigest } from './start-state.ts';
import type { Claimant } from './types.ts';

/** Numbers that are read at once for the digest. */
const BLOCK_VALUES = 64 * 1024;

export interface AuditedRowsOptions {
  /** uid of the Model. */
  readonly model: string;
  readonly table: Dataset;
  /** The same table, which reports progress while all of it is read. */
  readonly watched: Dataset;
  /** The rows that may be trained on. */
  readonly rows: Rows;
  readonly scaling: Scaling;
  readonly partition: Parameters<typeof partitionRows>[2];
  readonly batchSize: number;
  readonly localSteps: number;
}

/** Which update of whom. */
export interface Draw extends Claimant {
  readonly counter: number;
  readonly partition: PartitionSlot;
}

/** A mini-batch. It is valid until the next one is read. */
export interface Batch extends Examples {
  /** Whether its rows are still those that `AuditedRows.digest` covers. */
  isIntact(): boolean;
}

/**
 * The training rows of all validators, from which the mini-batches of any update can be computed alone. As without audits, a validator
 * goes through its part in epochs, each shuffled anew.
 */
export class AuditedRows {
  /** Of the scaled rows and their labels, in the order from which parts are cut. */
  readonly digest: string;
  readonly #options: AuditedRowsOptions;
  readonly #sample: Sample;
  /** Of each row, computed with the digest. They find damage in the table, the scaling, the order and the cache of the sample. */
  readonly #checksums: Uint32Array;
  /** See `cache`. */
  #cached: (PartitionSlot & { readonly sample: Sample }) | undefined;

  constructor(options: AuditedRowsOptions) {
    const { table, watched, rows, scaling, partition } = options;
    const ordered = partitionRows(rows, table.labels, partition, { index: 0, of: 1 });
    this.#options = options;
    this.#sample = new Sample(table, ordered, scaling);
    this.#checksums = new Uint32Array(ordered.length);
    this.digest = fastDigest(this.#scan(new Sample(watched, ordered, scaling)));
  }

  /** Whether the part exists and has rows. */
  has({ index, of }: PartitionSlot): boolean {
    return Number.isInteger(index) && Number.isInteger(of) && index >= 0 && index < of && of <= this.#sample.size;
  }

  /** The fewest rows that a step has in a fleet of this size. */
  leastBatchSize(validators: number): number {
    return Math.min(this.#options.batchSize, Math.floor(this.#sample.size / validators));
  }

  /** The seed of all other randomness in an update. */
  seedOf(draw: Draw): number {
    return this.#hash(draw, 'update', draw.counter).readUInt32BE(0);
  }

  /** Keeps the scaled rows of this one part, if all rows are too many for that. The part must exist. */
  cache(partition: PartitionSlot): void {
    if (this.#sample.isCached || this.#cachedOf(partition) !== undefined) return;
    const { first, stride, count } = this.#partOf(partition);
    const positions = new Int32Array(count).map((_, place) => first + stride * place);
    this.#cached = { ...partition, sample: this.#sample.subset(positions) };
  }

  /** The mini-batches of an update, by step. Its part must exist. */
  batchesOf(draw: Draw): (step: number) => Batch {
    const { batchSize, localSteps } = this.#options;
    const { first, stride, count } = this.#partOf(draw.partition);
    const size = Math.min(batchSize, count);
    const perEpoch = Math.floor(count / size);
    let shuffled: { readonly epoch: number; readonly at: (place: number) => number } | undefined;
    return (step) => {
      const nth = draw.counter * localSteps + step;
      const epoch = Math.floor(nth / perEpoch);
      if (shuffled?.epoch !== epoch) shuffled = { epoch, at: permutationOf(count, this.#hash(draw, 'epoch', epoch)) };
      const from = (nth % perEpoch) * size;
      const places = new Int32Array(size);
      for (let i = 0; i < size; i++) places[i] = shuffled.at(from + i);
      const positions = places.map((place) => first + stride * place);
      const examples = this.#cachedOf(draw.partition)?.at(places) ?? this.#sample.at(positions);
      const isIntact = (): boolean =>
        checksumsOf(examples).every((sum, i) => sum === this.#checksums[positions[i] as number]);
      return { features: examples.features, labels: examples.labels, isIntact };
    };
  }

  #cachedOf({ index, of }: PartitionSlot): Sample | undefined {
    return this.#cached?.index === index && this.#cached.of === of ? this.#cached.sample : undefined;
  }

  /** The positions of the rows that `partitionRows` gives a part. Computing them takes no time, whatever part a peer names. */
  #partOf({ index, of }: PartitionSlot): { readonly first: number; readonly stride: number; readonly count: number } {
    const { size } = this.#sample;
    if (this.#options.partition === 'iid') return { first: index, stride: of, count: Math.ceil((size - index) / of) };
    const first = Math.floor((index * size) / of);
    return { first, stride: 1, count: Math.floor(((index + 1) * size) / of) - first };
  }

  #hash({ validator, run }: Claimant, unit: 'epoch' | 'update', number: number): Buffer {
    return hash('sha256', JSON.stringify([this.#options.model, validator, run, unit, number]), 'buffer');
  }

  *#scan(sample: Sample): Generator<ArrayBufferView> {
    const rows = Math.ceil(BLOCK_VALUES / this.#options.table.columns);
    for (let start = 0; start < sample.size; start += rows) {
      const examples = sample.slice(start, start + rows);
      this.#checksums.set(checksumsOf(examples), start);
      yield examples.features;
      yield examples.labels;
    }
  }
}

function checksumsOf({ features, labels }: Examples): Uint32Array {
  const bytes = bytesOf(features);
  const width = bytes.length / labels.length;
  const bits = new Uint32Array(labels.buffer, labels.byteOffset, labels.length);
  return bits.map((label, row) => crc32(bytes.subarray(row * width, (row + 1) * width), label));
}
