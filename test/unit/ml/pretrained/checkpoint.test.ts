import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Executor, GraphBuilder } from '../../../../src/ml/graph/index.ts';
import { loadSession } from '../../../../src/ml/pretrained/checkpoint/index.ts';
import {
  encodeSafetensors,
  memoryFor,
  openCheckpoint,
  readSafetensorsHeader,
} from '../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../graph/executors.ts';
import { type Edits, editedCheckpoint, tensorsOf } from './edited-checkpoint.ts';

const scratch = scratchFolder();
const MALFORMED = { reason: 'PretrainedMalformed' };
const valid = encodeSafetensors([
  { name: 'a', shape: [2], data: Float32Array.of(1, 2) },
  { name: 'b', shape: [1, 1], data: Float32Array.of(3) },
]);

function withHeader(header: unknown, dataBytes: number): Buffer {
  const json = Buffer.from(JSON.stringify(header));
  const length = Buffer.alloc(8);
  length.writeBigUInt64LE(BigInt(json.length));
  return Buffer.concat([length, json, Buffer.alloc(dataBytes)]);
}

function read(bytes: Uint8Array) {
  const file = join(scratch, 'some.safetensors');
  writeFileSync(file, bytes);
  return readSafetensorsHeader(file);
}

describe('safetensors', () => {
  const entry = (from: number, to: number, shape = [(to - from) / 4], dtype = 'F32') => ({
    dtype,
    shape,
    data_offsets: [from, to],
  });

  it('reads what it has written', async () => {
    const folder = editedCheckpoint(scratch, 'bert-regression', {});
    const shapes = fc.array(fc.array(fc.nat(3), { maxLength: 3 }), { maxLength: 4 });
    await fc.assert(
      fc.asyncProperty(shapes, fc.constantFrom('a', 'größe', '"'), async (all, name) => {
        const tensors = all.map((shape, at) => ({
          name: `${name}.${at}`,
          shape,
          data: Float32Array.from({ length: shape.reduce((a, b) => a * b, 1) }, (_, i) => at - i / 2),
        }));
        writeFileSync(join(folder, 'model.safetensors'), encodeSafetensors(tensors));
        expect(await tensorsOf(folder)).toEqual(tensors);
      }),
      { numRuns: 30 },
    );
  });

  it.each([
    ['claims a header', Buffer.alloc(16, 0xff)],
    ['not a JSON object', withHeader([], 0)],
    ['no valid dtype', withHeader({ a: entry(0, 4, [1], 'F31') }, 4)],
    ['do not fit its shape', withHeader({ a: entry(0, 4, [2 ** 40, 2 ** 40]) }, 4)],
    ['overlap', withHeader({ a: entry(0, 8), b: entry(4, 8) }, 8)],
    ['gaps', withHeader({ a: entry(4, 8) }, 8)],
    ['its header describes', withHeader({ a: entry(0, 4) }, 8)],
  ])('refuses a file that lies: %s', async (text, bytes) => {
    await expect(read(bytes)).rejects.toMatchObject({ ...MALFORMED, message: expect.stringContaining(text) });
  });

  it('refuses a file that ends early', async () => {
    for (let length = 0; length < valid.length; length += 7)
      await expect(read(valid.subarray(0, length))).rejects.toMatchObject(MALFORMED);
  });

  it('refuses a damaged file, or lists only tensors inside it', async () => {
    const byte = fc.oneof(fc.nat(255), fc.integer({ min: 0x30, max: 0x39 }));
    await fc.assert(
      fc.asyncProperty(fc.nat(valid.length - 1), byte, (at, value) =>
        read(Uint8Array.from(valid).with(at, value)).then(
          (entries) => entries.every(({ offset, bytes }) => offset >= 8 && offset + bytes <= valid.length),
          (error) => error.reason === MALFORMED.reason,
        ),
      ),
    );
  });
});

describe('a checkpoint', () => {
  const sharded = (files: Record<string, string>): Edits => ({
    'model.safetensors': null,
    'model.safetensors.index.json': JSON.stringify({ weight_map: files }),
    'one.safetensors': valid,
    'two.safetensors': valid,
  });

  it.each<[string, Edits]>([
    ['has no config.json', { 'config.json': null }],
    ['not valid JSON', { 'config.json': '{' }],
    ['invalid model_type', { 'config.json': '{}' }],
    ['has no model.safetensors', { 'model.safetensors': null }],
    ['has no three.safetensors', sharded({ a: 'three.safetensors' })],
    ['invalid weight_map', sharded({ a: '../one.safetensors' })],
    ['Two files have the tensor', sharded({ a: 'one.safetensors', b: 'two.safetensors' })],
  ])('is refused: %s', async (text, edits) => {
    await expect(openCheckpoint(editedCheckpoint(scratch, 'bert-regression', edits))).rejects.toMatchObject({
      name: 'PretrainedError',
      message: expect.stringContaining(text),
    });
  });

  it('does not take a folder for a file', async () => {
    const folder = editedCheckpoint(scratch, 'bert-regression', { 'model.safetensors': null });
    mkdirSync(join(folder, 'model.safetensors'));
    await expect(openCheckpoint(folder)).rejects.toThrow('has no model.safetensors');
  });
});

it('packs weights only if the memory limit has room for a second copy', async () => {
  const packed: unknown[] = [];
  const executor: Executor = {
    name: 'onnxruntime',
    weightBytes: () => 1000,
    async load(_graph, { isPacked }) {
      packed.push(isPacked);
      return { run: () => ({}), dispose: () => undefined };
    },
  };
  for (const room of [999, 1000]) {
    const options = { executor, cache: '', isPacked: true, memoryLimit: memoryFor(1000) + room };
    await loadSession(new GraphBuilder().build({}), options);
  }
  expect(packed).toEqual([false, true]);
});
