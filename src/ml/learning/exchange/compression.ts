/** Encodings of a tensor's numbers in messages. */
export const CODECS = ['int8', 'f32', 'top2', 'factors'] as const;
export type Codec = (typeof CODECS)[number];
/** Encodings that are precise enough for weights. The others are for changes, where the error is sent with the next change. */
export const WEIGHT_CODECS = ['int8', 'f32'] as const satisfies readonly Codec[];

export interface Packed {
  /** What integers are multiplied by; absent for floats. */
  readonly scale?: number | undefined;
  readonly data: Uint8Array<ArrayBuffer>;
}

/** Encodes a tensor's numbers. */
export type Pack = (values: Float32Array, shape: readonly number[]) => Packed;
/** Decodes a peer's bytes into `into`; a string says what is wrong with them. */
export type Unpack = (packed: Packed, into: Float32Array, shape: readonly number[]) => string | undefined;

export const UNPACK: Readonly<Record<Codec, Unpack>> = {
  int8: unpackInt8,
  f32: unpackFloat32,
  top2: unpackTop2,
  factors: unpackFactors,
};

const INT8_MAX = 127;

/**
 * Symmetric int8: q = round(x / scale), scale = max|x| / 127. The error of a value is at most scale / 2, plus the rounding of
 * float32.
 */
export function packInt8(values: Float32Array): Packed {
  const scale = int8Scale(values);
  const data = new Uint8Array(values.length);
  writeInt8(values, scale, data, 0);
  return { scale, data };
}

export const int8Scale = (values: Float32Array): number => maxAbs(values) / INT8_MAX;

/** The largest number below 0.5. It is the only one for which `Math.floor(x + 0.5)` is not `Math.round(x)` in the range of int8. */
const ALMOST_HALF = 0.5 - 2 ** -54;

/** Writes the integers of {@link packInt8} over zeros, from position `at` on. */
export function writeInt8(values: Float32Array, scale: number, into: Uint8Array, at: number): void {
  if (!(scale > 0)) return;
  const { length } = values;
  for (let i = 0; i < length; i++) {
    const exact = (values[i] as number) / scale;
    // Math.round has a branch, which the processor guesses wrongly for every other weight.
    if (exact !== ALMOST_HALF) into[at + i] = Math.floor(exact + 0.5);
  }
}

/** The reverse of {@link writeInt8}. */
export function readInt8(bytes: Uint8Array, at: number, scale: number, into: Float32Array): void {
  const { length } = into;
  // Bytes 128..255 mean -128..-1.
  for (let i = 0; i < length; i++) into[i] = (((bytes[at + i] as number) << 24) >> 24) * scale;
}

export function unpackInt8({ data, scale }: Packed, into: Float32Array): string | undefined {
  if (scale === undefined) return 'has no scale';
  if (data.length !== into.length) return `has ${data.length} bytes, expected ${into.length}`;
  readInt8(data, 0, scale, into);
  return undefined;
}

export function packFloat32(values: Float32Array): Packed {
  const copy = values.slice();
  return { data: new Uint8Array(copy.buffer) };
}

export function unpackFloat32({ data }: Pick<Packed, 'data'>, into: Float32Array): string | undefined {
  if (data.length !== into.byteLength) return `has ${data.length} bytes, expected ${into.byteLength}`;
  new Uint8Array(into.buffer, into.byteOffset, into.byteLength).set(data);
  return undefined;
}

/** The four values of two bits; multiplied by the scale. */
const LEVELS = [-1, -1 / 3, 1 / 3, 1] as const;

/**
 * Keeps the given share of the values, the largest by magnitude, with two bits each (SparseLoCo, arXiv 2508.15706). First come the
 * positions, as gaps in variable-length integers of 7 bits a byte, then the bits. The scale is the largest magnitude. The error of
 * a kept value is at most scale / 3; that of a dropped one is the value itself, which is no larger than any kept one.
 */
export function packTop2(share: number): Pack {
  return (values) => {
    const scale = maxAbs(values);
    const count = scale === 0 ? 0 : Math.min(values.length, Math.max(1, Math.round(share * values.length)));
    const kept = topIndices(values, count);
    const head: number[] = [];
    writeVarint(head, count);
    kept.forEach((at, i) => {
      writeVarint(head, at - (kept[i - 1] ?? -1) - 1);
    });
    const codes = new Uint8Array(Math.ceil(count / 4));
    kept.forEach((at, i) => {
      // -1, -1/3, 1/3, 1 become 0, 1, 2, 3.
      const code = Math.min(3, Math.max(0, Math.round(((values[at] as number) / scale) * 1.5 + 1.5)));
      codes[i >> 2] = (codes[i >> 2] as number) | (code << ((i & 3) * 2));
    });
    const data = new Uint8Array(head.length + codes.length);
    data.set(head);
    data.set(codes, head.length);
    return { scale, data };
  };
}

export function unpackTop2({ data, scale }: Packed, into: Float32Array): string | undefined {
  if (scale === undefined) return 'has no scale';
  const reader = { data, at: 0 };
  const count = readVarint(reader);
  if (count === undefined || count > into.length)
    return `says that it keeps more numbers than the ${into.length} of the tensor`;
  const kept = new Uint32Array(count);
  let at = -1;
  for (let i = 0; i < count; i++) {
    const gap = readVarint(reader);
    at += (gap ?? into.length) + 1;
    if (at >= into.length) return 'names a position beyond the end of the tensor';
    kept[i] = at;
  }
  if (data.length - reader.at !== Math.ceil(count / 4)) return `has a wrong length for ${count} numbers`;
  into.fill(0);
  kept.forEach((place, i) => {
    into[place] = (LEVELS[((data[reader.at + (i >> 2)] as number) >> ((i & 3) * 2)) & 3] as number) * scale;
  });
  return undefined;
}

/** Maximum rank: more would take too long to multiply. */
const MAX_RANK = 64;
/** Power iterations. PowerSGD does one; with two the error is close to the best possible. */
const POWER_ITERATIONS = 2;

/**
 * Encodes an m x n matrix as two factors P (m x r, orthonormal) and Q (n x r) whose product P Q^T approximates it (PowerSGD, Vogels et
 * al. 2019). The error is at most the norm of the matrix, and 0 where its rank is at most r. Where the factors would take as many bytes
 * as int8 or more (vectors, small matrices) it uses int8.
 */
export function packFactors(rank: number): Pack {
  return (values, shape) => {
    const sides = sidesOf(values.length, shape);
    if (!isWorthFactors(sides, rank)) return packInt8(values);
    const [m, n] = sides;
    const data = new Float32Array(rank * (m + n));
    const [p, q] = [data.subarray(0, m * rank), data.subarray(m * rank)];
    // The same start everywhere, with a component in every direction.
    for (let i = 0; i < q.length; i++) q[i] = Math.sin(i * 12.9898 + 1);
    for (let round = 0; round < POWER_ITERATIONS; round++) {
      product(values, q, p, m, n, rank, false);
      orthonormalise(p, m, rank);
      product(values, p, q, m, n, rank, true);
    }
    return { data: new Uint8Array(data.buffer) };
  };
}

export function unpackFactors(packed: Packed, into: Float32Array, shape: readonly number[]): string | undefined {
  const [m, n] = sidesOf(into.length, shape);
  if (packed.scale !== undefined) return unpackInt8(packed, into);
  const { data } = packed;
  const rank = data.length / 4 / (m + n);
  if (!Number.isInteger(rank) || !isWorthFactors([m, n], rank))
    return `has ${data.length} bytes, which cannot be two factors`;
  const factors = new Float32Array(rank * (m + n));
  unpackFloat32({ data }, factors);
  for (let i = 0; i < m; i++) {
    for (let j = 0; j < n; j++) {
      let sum = 0;
      for (let k = 0; k < rank; k++) {
        sum += (factors[i * rank + k] as number) * (factors[(m + j) * rank + k] as number);
      }
      into[i * n + j] = sum;
    }
  }
  return undefined;
}

/**
 * Error feedback: keeps what compression left out of a change, and adds it to the next one.
 */
export class ErrorFeedback {
  /** As long as the changes; absent while nothing was left out, because only some strategies send changes. */
  #residual: Float32Array | undefined;

  /** The change to send: this one plus the error of the last one. */
  add(change: Float32Array): Float32Array {
    const residual = this.#residual;
    return residual === undefined ? change : change.map((x, i) => x + (residual[i] as number));
  }

  /** Keeps the error. @param sent `wanted` as the receiver decodes it */
  keep(wanted: Float32Array, sent: Float32Array): void {
    this.#residual ??= new Float32Array(wanted.length);
    for (let i = 0; i < wanted.length; i++) this.#residual[i] = (wanted[i] as number) - (sent[i] as number);
  }

  clear(): void {
    this.#residual = undefined;
  }
}

/** NaN if a value is. */
function maxAbs(values: Float32Array): number {
  let max = 0;
  const { length } = values;
  for (let i = 0; i < length; i++) {
    const magnitude = Math.abs(values[i] as number);
    if (!(magnitude <= max)) max = Math.max(max, magnitude);
  }
  return max;
}

/** Positions of the `count` values with the largest magnitude, in order; of equal ones the first. */
function topIndices(values: Float32Array, count: number): Uint32Array {
  if (count === 0) return new Uint32Array();
  const magnitudes = values.map(Math.abs).sort();
  const least = magnitudes[magnitudes.length - count] as number;
  let spare = count - magnitudes.reduce((above, magnitude) => above + (magnitude > least ? 1 : 0), 0);
  const kept = new Uint32Array(count);
  let found = 0;
  for (let i = 0; i < values.length && found < count; i++) {
    const magnitude = Math.abs(values[i] as number);
    if (magnitude > least || (magnitude === least && spare-- > 0)) kept[found++] = i;
  }
  return kept;
}

function writeVarint(bytes: number[], value: number): void {
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128);
  bytes.push(rest);
}

/** Undefined at the end of the data, and for numbers of more than 28 bits. */
function readVarint(reader: { readonly data: Uint8Array; at: number }): number | undefined {
  let value = 0;
  for (let shift = 0; shift < 28; shift += 7) {
    const byte = reader.data[reader.at++];
    if (byte === undefined) return undefined;
    value |= (byte & 127) << shift;
    if (byte < 128) return value;
  }
  return undefined;
}

/** Rows and columns: the last dimension, and all others together. */
function sidesOf(length: number, shape: readonly number[]): readonly [m: number, n: number] {
  const n = shape.length > 1 ? (shape.at(-1) ?? 1) : 1;
  return [n === 0 ? 0 : length / n, n];
}

function isWorthFactors([m, n]: readonly [number, number], rank: number): boolean {
  return rank >= 1 && rank <= Math.min(m, n, MAX_RANK) && 4 * rank * (m + n) < m * n;
}

/** into = A b for A of m x n, or A^T b where `isTransposed`; b and into have `rank` columns. */
function product(
  a: Float32Array,
  b: Float32Array,
  into: Float32Array,
  m: number,
  n: number,
  rank: number,
  isTransposed: boolean,
): void {
  into.fill(0);
  for (let i = 0; i < m; i++) {
    for (let j = 0; j < n; j++) {
      const value = a[i * n + j] as number;
      const [to, from] = isTransposed ? [j, i] : [i, j];
      for (let k = 0; k < rank; k++) {
        into[to * rank + k] = (into[to * rank + k] as number) + value * (b[from * rank + k] as number);
      }
    }
  }
}

/** Gram-Schmidt on the columns; a column that depends linearly on the others becomes zeros. */
function orthonormalise(p: Float32Array, m: number, rank: number): void {
  const dot = (a: number, b: number): number => {
    let sum = 0;
    for (let i = 0; i < m; i++) sum += (p[i * rank + a] as number) * (p[i * rank + b] as number);
    return sum;
  };
  for (let k = 0; k < rank; k++) {
    const before = Math.sqrt(dot(k, k));
    // The second pass removes rounding errors.
    for (let again = 0; again < 2; again++) {
      for (let other = 0; other < k; other++) {
        const along = dot(k, other);
        for (let i = 0; i < m; i++) {
          p[i * rank + k] = (p[i * rank + k] as number) - along * (p[i * rank + other] as number);
        }
      }
    }
    const length = Math.sqrt(dot(k, k));
    const factor = length > 1e-6 * before ? 1 / length : 0;
    for (let i = 0; i < m; i++) p[i * rank + k] = (p[i * rank + k] as number) * factor;
  }
}
