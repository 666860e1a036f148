import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { CHECKSUM_BYTES, inBlocks } from '../../../../src/lib/disk/index.ts';
import {
  convertedBytes,
  type FloatType,
  GraphBuilder,
  type LoadOptions,
  loadOnnxRuntime,
  readFloats,
  type StoredTensor,
} from '../../../../src/ml/graph/index.ts';
import { asInt4, asInt8 } from '../../../../src/ml/graph/onnxruntime/converted-weights.ts';
import { formatOf } from '../../../../src/ml/graph/onnxruntime/matrix-format.ts';
import { writeHadamardInt8, writeInt4, writeInt8 } from '../../../../src/ml/graph/onnxruntime/quantize-matrix.ts';
import { WeightCache } from '../../../../src/ml/graph/onnxruntime/weight-cache.ts';
import { scratchFolder } from './executors.ts';

const cache = scratchFolder();
let files = 0;

/** @param change gets a number between -1 and 1, its row and its column */
function matrix(
  rows: number,
  columns: number,
  dtype: FloatType = 'bfloat16',
  change = (value: number, _row: number, _column: number) => value,
): StoredTensor {
  const random = seeded(rows);
  const data = new Float32Array(rows * columns).map((_, at) =>
    change(random() - random(), Math.floor(at / columns), at % columns),
  );
  const file = join(cache, `matrix-${files++}`);
  if (dtype === 'bfloat16')
    writeFileSync(file, new Uint16Array(new Uint32Array(data.buffer).map((bits) => bits >>> 16)));
  else writeFileSync(file, new Uint8Array(dtype === 'float32' ? data.buffer : new Float16Array(data).buffer));
  return { name: 'w', dtype, shape: [rows, columns], file, offset: 0 };
}

/** The distance of a quantized product from the exact one, as a share of its length. */
async function errorOf(
  x: StoredTensor,
  weights: StoredTensor,
  transB: boolean,
  options: Partial<LoadOptions>,
): Promise<number> {
  const g = new GraphBuilder();
  const outputs = weights.shape[transB ? 0 : 1]!;
  const bias = g.constant({ shape: [outputs], data: new Float32Array(outputs).fill(0.5) });
  const graph = g.build({ y: g.gemm(g.input('x', 'float32', x.shape), g.weight(weights), { transB, bias }) });
  const run = async (more: Partial<LoadOptions>): Promise<Float32Array> => {
    const session = await loadOnnxRuntime(1).load(graph, { cache, ...more });
    const { y } = session.run({ x: { shape: x.shape, data: readFloats(x) } });
    session.dispose();
    return y!.data;
  };
  const [exact, rounded] = [await run({}), await run(options)];
  return Math.hypot(...exact.map((value, at) => value - rounded[at]!)) / Math.hypot(...exact);
}

describe('int4', () => {
  const int4 = { quantize: 'int4' } as const;

  it.each([
    ['bfloat16', true],
    ['bfloat16', false],
    ['float16', true],
    ['float32', true],
    ['float32', false],
  ] as const)('multiplies %s with transB %s, with odd numbers of outputs and blocks', async (dtype, transB) => {
    const error = await errorOf(matrix(5, 96), transB ? matrix(131, 96, dtype) : matrix(96, 131, dtype), transB, int4);
    expect(error).toBeGreaterThan(0.03);
    expect(error).toBeLessThan(0.085);
  });

  it('keeps a column of small weights that meets large inputs', async () => {
    const scaled = (factor: number) => (value: number, _: number, column: number) =>
      column === 7 ? value * factor : value;
    const [x, weights] = [matrix(5, 64, 'float32', scaled(100)), matrix(64, 64, 'float32', scaled(0.06))];
    expect(await errorOf(x, weights, true, int4)).toBeLessThan(0.1);
  });

  it.each([0, 0.25, -3])('multiplies a matrix whose weights are all %d', async (value) => {
    const weights = matrix(32, 32, 'float32', () => value);
    expect(await errorOf(matrix(5, 32), weights, true, int4)).toBeLessThan(0.02);
  });

  it.each([
    [32, '98a4ed84f4374816'],
    [128, '08df8a430d0306d3'],
  ])('gives the same file in every release and on every processor, with blocks of %d', async (blockSize, digest) => {
    const file = readFileSync(await asInt4(matrix(40, 384), new WeightCache({ cache }), false, blockSize)).subarray(
      0,
      -CHECKSUM_BYTES,
    );
    expect(createHash('sha256').update(file).digest('hex').slice(0, 16)).toBe(digest);
  });

  it('takes the disk space that is reserved for it', async () => {
    const [weights, folder] = [matrix(512, 96), join(cache, 'reserved')];
    await errorOf(matrix(1, 96), weights, true, { ...int4, cache: folder });
    const sizes = readdirSync(folder).map((name) => inBlocks(statSync(join(folder, name)).size));
    expect(sizes).toEqual([convertedBytes(weights, { int4: true })]);
  });

  it.each([
    ['model.layers.9.mlp.up_proj.weight', [1536, 576], 4, 32],
    ['model.layers.9.mlp.down_proj.weight', [576, 1536], 8, 64],
    ['model.layers.9.self_attn.q_proj.weight', [2048, 2048], 4, 64],
    ['model.layers.9.self_attn.v_proj.weight', [1024, 4096], 8, 64],
    ['model.layers.1.mlp.down_proj.weight', [4096, 14_336], 8, 64],
    ['model.layers.11.mlp.down_proj.weight', [4096, 14_336], 4, 128],
    ['lm_head.weight', [128_256, 4096], 8, 64],
  ])('gives %s of %j %d bits in blocks of %d', (name, shape, bits, blockSize) => {
    expect(formatOf({ name, shape }, false, 'int4')).toMatchObject({ bits, blockSize });
  });

  it('leaves a matrix in float32 if its inputs fill no blocks', async () => {
    expect(await errorOf(matrix(2, 48), matrix(64, 48), true, int4)).toBeLessThan(1e-6);
  });
});

describe('int8', () => {
  it.each(['bfloat16', 'float16'] as const)('rounds %s as release 0.3.0 did, also subnormal numbers', async (dtype) => {
    const tensor = matrix(70, 64, dtype, (value, row) => value * 2 ** -(row % 20));
    const values = readFloats(tensor);
    const largest = Array.from({ length: 70 }, (_, row) =>
      Math.max(...values.slice(64 * row, 64 * row + 64).map(Math.abs)),
    );
    const bytes = Uint8Array.from(values, (value, at) => (value * 127) / largest[at >> 6]! + 128.5);
    const scales = Buffer.from(Float32Array.from(largest, (value) => value / 127).buffer);
    expect(
      readFileSync(await asInt8(tensor, new WeightCache({ cache }), false, 64)).subarray(0, -CHECKSUM_BYTES),
    ).toEqual(Buffer.concat([bytes, scales]));
  });

  it.each([96, 128])('of a decoder multiplies %d inputs to an odd number of outputs', async (inputs) => {
    const options = { quantize: 'int8', isGenerating: true } as const;
    expect(await errorOf(matrix(5, inputs), matrix(71, inputs), true, options)).toBeLessThan(0.015);
  });

  it.each([1, -1])('of a decoder does not saturate when all mixed numbers are at their limit %d', async (sign) => {
    const impulse = (size: number) => (_value: number, _row: number, column: number) => (column === 0 ? size : 0);
    const [x, weights] = [matrix(3, 64, 'float32', impulse(9)), matrix(32, 64, 'float32', impulse(sign))];
    expect(await errorOf(x, weights, true, { quantize: 'int8', isGenerating: true })).toBeLessThan(0.015);
  });
});

it.each(Object.entries({ writeInt4, writeInt8, writeHadamardInt8 }))(
  '%s gives the same file in strips',
  async (_, convert) => {
    const conversion = { tensor: matrix(96, 167), isTransposed: true, blockSize: 32 };
    const fileOf = async (stripBytes: number): Promise<string> => {
      const file = Buffer.alloc(2 * 96 * 167);
      await convert({ ...conversion, stripBytes }, ({ buffer, byteOffset, byteLength }, position) =>
        file.set(new Uint8Array(buffer, byteOffset, byteLength), position),
      );
      return file.toString('hex');
    };
    expect(await fileOf(64 * 96)).toBe(await fileOf(2 ** 20));
  },
);
