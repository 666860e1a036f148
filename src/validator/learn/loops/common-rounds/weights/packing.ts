/**
 * The difference of weights to a base, in few bits. Pure, and all processors get the same bits. See ADR 161.
 *
 * The weights are cut into *runs* at each multiple of 64, and where a tensor ends. A run has its step as a bfloat16, and then a whole number
 * of steps for each weight, in two's complement and with the low bits first. A short vector has its weights as float32 instead.
 */
import { elementsOf } from '../../../../../lib/codec/index.ts';
import type { Shapes } from './tensors.ts';

const RUN = 64;
/** Offsets are multiples of this, or the end of the weights. */
export const RUN_BYTES = 4 * RUN;
const STEP_BYTES = 2;
/** Biases, variances and counters are that short. They are a small part of a model, and rounding could make a variance negative. */
const MAX_EXACT = 16_384;

export type FewBitCount = 4 | 8;

/** The weights of a tensor, or some of them, by their indexes among all. */
interface Span {
  readonly start: number;
  readonly end: number;
  readonly isExact: boolean;
}

export class Packing {
  readonly #bits: FewBitCount;
  readonly #spans: readonly Span[];

  constructor(shapes: Shapes, bits: FewBitCount) {
    let end = 0;
    this.#bits = bits;
    this.#spans = shapes.map(({ shape }) => {
      const [start, count] = [end, elementsOf(shape)];
      end += count;
      return { start, end, isExact: count <= MAX_EXACT && shape.filter((size) => size > 1).length <= 1 };
    });
  }

  /** The packed size of so many bytes of weights, from this offset on. */
  bytesOf(offset: number, bytes: number): number {
    return this.#spansIn(offset, bytes).reduce((sum, { start, end, isExact }) => {
      if (isExact) return sum + 4 * (end - start);
      const first = runEnd(start, end) - start;
      const rest = end - start - first;
      return sum + this.#sizeOf(first) + Math.floor(rest / RUN) * this.#sizeOf(RUN) + this.#sizeOf(rest % RUN);
    }, 0);
  }

  /**
   * A run with a number that is not finite unpacks as NaN.
   * @param seed rounds up or down at random, so that the mean error is 0. Default: to the nearest step
   */
  pack(offset: number, base: Uint8Array, weights: Uint8Array, seed?: number): Uint8Array {
    const packed = new Uint8Array(this.bytesOf(offset, base.length));
    const [from, to] = [viewOf(base), viewOf(weights)];
    const [bits, most] = [this.#bits, 2 ** (this.#bits - 1) - 1];
    const changes = new Float64Array(RUN);
    this.#walk(
      offset,
      base.length,
      (at, bytes, place) => packed.set(weights.subarray(at, at + bytes), place),
      (at, count, place) => {
        let largest = 0;
        for (let i = 0; i < count; i++) {
          const change = to.getFloat32(at + 4 * i, true) - from.getFloat32(at + 4 * i, true);
          changes[i] = change;
          largest = Math.max(largest, Math.abs(change));
        }
        const code = codeOf(largest / most);
        const step = stepOf(code);
        packed[place] = code;
        packed[place + 1] = code >> 8;
        for (let i = 0; i < count && step > 0; i++) {
          const shift = seed === undefined ? 0.5 : unitOf(seed, (offset + at) / 4 + i);
          const steps = Math.max(-most, Math.min(most, Math.floor((changes[i] as number) / step + shift)));
          const byte = place + STEP_BYTES + ((i * bits) >> 3);
          packed[byte] = (packed[byte] as number) | ((steps & (2 * most + 1)) << ((i * bits) & 7));
        }
      },
    );
    return packed;
  }

  /** @param packed any bytes, as many as `bytesOf` says @returns the weights */
  unpack(offset: number, base: Uint8Array, packed: Uint8Array): Uint8Array {
    const weights = new Uint8Array(base.length);
    const [from, to, bits] = [viewOf(base), viewOf(weights), this.#bits];
    this.#walk(
      offset,
      base.length,
      (at, bytes, place) => weights.set(packed.subarray(place, place + bytes), at),
      (at, count, place) => {
        const step = stepOf((packed[place] as number) | ((packed[place + 1] as number) << 8));
        for (let i = 0; i < count; i++) {
          const byte = packed[place + STEP_BYTES + ((i * bits) >> 3)] as number;
          const steps = (byte << (32 - bits - ((i * bits) & 7))) >> (32 - bits);
          to.setFloat32(at + 4 * i, from.getFloat32(at + 4 * i, true) + steps * step, true);
        }
      },
    );
    return weights;
  }

  /** Each visitor gets the byte among the given weights, and the place among the packed bytes. */
  #walk(
    offset: number,
    bytes: number,
    exact: (at: number, bytes: number, place: number) => void,
    run: (at: number, count: number, place: number) => void,
  ): void {
    let place = 0;
    for (const { start, end, isExact } of this.#spansIn(offset, bytes))
      for (let first = start; first < end; ) {
        const count = (isExact ? end : runEnd(first, end)) - first;
        if (isExact) exact(4 * first - offset, 4 * count, place);
        else run(4 * first - offset, count, place);
        place += isExact ? 4 * count : this.#sizeOf(count);
        first += count;
      }
  }

  #spansIn(offset: number, bytes: number): readonly Span[] {
    const [first, last] = [offset / 4, (offset + bytes) / 4];
    return this.#spans
      .map((span) => ({ ...span, start: Math.max(first, span.start), end: Math.min(last, span.end) }))
      .filter(({ start, end }) => start < end);
  }

  #sizeOf(count: number): number {
    return count && STEP_BYTES + Math.ceil((count * this.#bits) / 8);
  }
}

const runEnd = (first: number, end: number): number => Math.min(end, RUN * (Math.floor(first / RUN) + 1));

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);

const FLOAT = new DataView(new ArrayBuffer(4));
const NAN_CODE = 0x7fc0;

/** The next bfloat16 that is not smaller. */
function codeOf(step: number): number {
  FLOAT.setFloat32(0, step);
  return Number.isFinite(step) ? (FLOAT.getUint32(0) + 0xffff) >>> 16 : NAN_CODE;
}

function stepOf(code: number): number {
  FLOAT.setUint32(0, code << 16);
  return FLOAT.getFloat32(0);
}

/** From 0 to below 1, by the finalizer of MurmurHash3. Each collector needs the numbers of its own slice only. */
function unitOf(seed: number, index: number): number {
  let hash = seed ^ index;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32;
}
