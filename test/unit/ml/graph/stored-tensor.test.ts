import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readPieces } from '../../../../src/ml/graph/stored-tensor.ts';

const VALUES = [1, 2, 3, 4, 5];

it.each([
  ['float32', Float32Array.from(VALUES)],
  ['float16', Float16Array.from(VALUES)],
  ['bfloat16', Uint16Array.from(new Uint32Array(Float32Array.from(VALUES).buffer), (bits) => bits >>> 16)],
] as const)('reads an unaligned tensor of %s in pieces, of which the last is shorter', (dtype, stored) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tensor-'));
  const file = join(folder.path, 'weights');
  writeFileSync(file, Buffer.concat([Buffer.of(0), Buffer.from(stored.buffer)]));
  const pieces = readPieces({ name: 'w', dtype, shape: [5], file, offset: 1 }, 2);
  expect(Array.from(pieces, (piece) => [...piece])).toEqual([[1, 2], [3, 4], [5]]);
});
