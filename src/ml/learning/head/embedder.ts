import { createHash } from 'node:crypto';
import { ARITHMETIC } from '../../../lib/base/index.ts';
import { BadInputError, DataError, fromData, type RawExamples, safe } from '../../data/index.ts';
import {
  type Encoder,
  type EncoderModel,
  type LoadModelOptions,
  loadEncoder,
  type PreparedInput,
  PretrainedError,
} from '../../pretrained/index.ts';
import type { BaseModel } from '../types.ts';
import type { EmbeddingPart } from './embedding-keeper.ts';
import { normalizeRows } from './predict-with-head.ts';

/** Rows of a part, and how many of them are computed to check a received one. A part takes seconds, and its check 3 % of that. */
const PART = { text: { rows: 256, checked: 8 }, image: { rows: 64, checked: 2 } } as const;
/** A part must fit into a chunk. */
const MAX_PART_BYTES = 1024 * 1024;
/** Images that are in memory at once, each with about 600 KB. */
const IMAGES_AT_ONCE = 8;
/** Largest distance between honest embeddings of length 1. Processors round differently, GPUs and 8-bit kernels much more. */
const TOLERANCE = { float32: 0.005, int8: 0.05, int4: 0.05 } as const;

interface EmbedderContext {
  readonly base: BaseModel;
  readonly load: LoadModelOptions;
}

/** A part, and its rows. */
export interface Part extends EmbeddingPart {
  readonly examples: RawExamples;
  readonly rows: Int32Array;
}

/** Computes and checks embeddings of length 1. It loads the weights only when they are needed. */
export class Embedder {
  readonly #model: EncoderModel;
  readonly #context: EmbedderContext;
  readonly #random: () => number;
  #encoder: Encoder | undefined;

  /** @param random chooses the rows to check. Other validators must not be able to predict it */
  constructor(model: EncoderModel, context: EmbedderContext, random: () => number) {
    this.#model = model;
    this.#context = context;
    this.#random = random;
  }

  get dimensions(): number {
    return this.#model.dimensions;
  }

  /** Whether every validator computes the same bits. */
  get isExact(): boolean {
    return this.#context.load.executor.isExact === true;
  }

  /** Divides examples into parts. Own rows get other keys than the same rows in the shared data. */
  partsOf(examples: RawExamples, kind: 'shared' | 'own'): readonly Part[] {
    const { base, load } = this.#context;
    // The other runtimes differ in their last bits anyway, so they share their keys.
    const runtime = this.isExact ? `exact/${ARITHMETIC}` : (load.quantize ?? '');
    // Embeddings of other tokens are neither read from the volume nor taken from peers.
    const format = this.#model.modality === 'text' ? this.#model.tokenization : 1;
    const rowBytes = 4 * this.dimensions;
    const size = Math.max(1, Math.min(PART[this.#model.modality].rows, Math.floor(MAX_PART_BYTES / rowBytes)));
    return Array.from({ length: Math.ceil(examples.rows / size) }, (_, index) => {
      const rows = Int32Array.from(
        { length: Math.min(size, examples.rows - index * size) },
        (_, i) => index * size + i,
      );
      const key = createHash('sha256')
        .update(`murmuration/embeddings/${format}\0${kind}\0${base.cid}\0${runtime}\0`)
        .update(Uint8Array.from(examples.digests.read(rows)))
        .digest('hex');
      return { key, bytes: rows.length * rowBytes, examples, rows };
    });
  }

  /** @throws DataError, PretrainedError */
  async compute({ examples, rows }: Pick<Part, 'examples' | 'rows'>): Promise<Float32Array> {
    this.#encoder ??= await loadEncoder(this.#model, { ...this.#context.load, output: 'embeddings' });
    const embeddings = new Float32Array(rows.length * this.dimensions);
    const step = this.#model.modality === 'image' ? IMAGES_AT_ONCE : rows.length;
    for (let start = 0; start < rows.length; start += step) {
      const inputs: PreparedInput[] = [];
      for (const row of rows.subarray(start, start + step)) inputs.push(await this.#prepare(examples, row));
      embeddings.set(this.#encoder.run(inputs), start * this.dimensions);
    }
    const broken = embeddings.findIndex((value) => !Number.isFinite(value));
    if (broken < 0) return normalizeRows(embeddings, this.dimensions);
    throw new PretrainedError(
      'PretrainedMalformed',
      `The embedding of ${examples.placeOf(rows[Math.floor(broken / this.dimensions)] ?? 0)} is not finite, so the weights of the ` +
        'model are damaged. Use another revision.',
    );
  }

  /** Whether no row is too long, and a random sample of rows is what this validator computes. NaN fails each comparison. */
  async isRight({ examples, rows }: Part, received: Float32Array): Promise<boolean> {
    const tolerance = TOLERANCE[this.#context.load.quantize ?? 'float32'];
    const rowOf = (all: Float32Array, i: number) => all.subarray(i * this.dimensions, (i + 1) * this.dimensions);
    if (!rows.every((_, i) => distance(rowOf(received, i)) <= 1 + tolerance)) return false;
    const sample = Array.from({ length: PART[this.#model.modality].checked }, () =>
      Math.floor(this.#random() * rows.length),
    );
    const computed = await this.compute({ examples, rows: Int32Array.from(sample, (i) => rows[i] ?? 0) });
    return sample.every((i, at) => distance(rowOf(received, i), rowOf(computed, at)) <= tolerance);
  }

  dispose(): void {
    this.#encoder?.dispose();
    this.#encoder = undefined;
  }

  async #prepare(examples: RawExamples, row: number): Promise<PreparedInput> {
    try {
      return await this.#model.prepare(await examples.read(row));
    } catch (error) {
      if (!(error instanceof BadInputError)) throw error;
      throw new DataError('DataMalformed', safe`${examples.placeOf(row)} cannot be used. ${fromData(error.message)}`, {
        cause: error,
      });
    }
  }
}

/** @param b default: the origin */
const distance = (a: Float32Array, b?: Float32Array): number =>
  Math.sqrt(a.reduce((sum, value, i) => sum + (value - (b?.[i] ?? 0)) ** 2, 0));
